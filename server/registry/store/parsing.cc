// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/parsing.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/registry/formats/formats.h"
#include "server/registry/schema/limits.h"
#include "server/registry/store/queries.h"

namespace gneiss::registry {
namespace {

// Parses one schema with the texts of its direct and indirect references.
class ReferenceResolver {
 public:
  ReferenceResolver(const State& state, ParseOptions options) : state_(state), options_(options) {}

  Result<SchemaPtr> Parse(std::string_view subject, const SchemaContent& content) {
    const auto type = ParseSchemaType(content.type);
    if (!type) return Invalid("unknown schema type " + server::Quotable(content.type));
    if (Trim(content.text).empty()) return Invalid("it is empty");
    GNEISS_RETURN_IF_ERROR(Collect(subject, content.references, 1));
    const bool validate = *type == SchemaType::kAvro ? options_.validate_as_new : options_.validate;
    return ParseSchema(*type, {.text = content.text, .references = resolved_, .stored = !validate});
  }

  EntryPtr Find(const Reference& reference, std::string_view parent) const {
    return FindVersion(state_, QualifySubject(reference.subject, parent), reference.version,
                       options_.validate_as_new ? Deleted::kExclude : Deleted::kInclude);
  }

  std::size_t referenced_bytes() const { return bytes_; }

 private:
  static std::unexpected<Error> Invalid(std::string why) {
    return Fail(Errc::kInvalidArgument, std::move(why));
  }

  // Each name is visited once, which also ends cycles in another registry's topic.
  Status Collect(std::string_view parent, const std::vector<Reference>& references,
                 std::size_t depth) {
    for (const Reference& reference : references) {
      const EntryPtr entry = Find(reference, parent);
      if (entry == nullptr) {
        return Invalid("it has a reference to version " + std::to_string(reference.version) +
                       " of subject '" + server::Quotable(reference.subject) +
                       "', which does not exist");
      }
      if (!names_.insert(reference.name).second) continue;
      bytes_ += reference.name.size() + entry->content.text.size();
      GNEISS_RETURN_IF_ERROR(CheckLimits(depth));
      GNEISS_RETURN_IF_ERROR(Collect(entry->subject, entry->content.references, depth + 1));
      resolved_.push_back({reference.name, entry->content.text});
    }
    return {};
  }

  Status CheckLimits(std::size_t depth) const {
    const auto exceeded = [](std::size_t limit, const char* unit) {
      return Invalid("its references exceed the limit of " + std::to_string(limit) + unit);
    };
    if (depth > kReferenceDepthMax) return exceeded(kReferenceDepthMax, " levels");
    if (names_.size() > kReferencesMax) return exceeded(kReferencesMax, " schemas");
    if (bytes_ > kReferencedBytesMax) return exceeded(kReferencedBytesMax, " bytes");
    return {};
  }

  const State& state_;
  const ParseOptions options_;
  std::set<std::string_view> names_;
  std::vector<ResolvedReference> resolved_;
  std::size_t bytes_ = 0;
};

void NormalizeReferences(std::vector<Reference>& references) {
  std::sort(references.begin(), references.end(), [](const Reference& a, const Reference& b) {
    return std::tie(a.subject, a.version, a.name) < std::tie(b.subject, b.version, b.name);
  });
  references.erase(std::unique(references.begin(), references.end()), references.end());
}

}  // namespace

Outcome<SchemaPtr> ParseEntry(const State& state, const EntryPtr& entry) {
  if (SchemaPtr cached = state.cache().Find(entry)) return cached;
  ReferenceResolver resolver(state, {});
  const Result<SchemaPtr> schema = resolver.Parse(entry->subject, entry->content);
  if (!schema) {
    return Reject(RegistryErrc::kInvalidSchema,
                  "Invalid schema in version " + std::to_string(entry->version) + " of subject '" +
                      entry->subject + "': " + schema.error().detail);
  }
  state.cache().Insert(entry, *schema, entry->content.text.size() + resolver.referenced_bytes());
  return *schema;
}

Outcome<ParsedContent> ParseContent(const State& state, std::string_view subject,
                                    SchemaContent content, ParseOptions options) {
  if (content.text.size() > kSchemaBytesMax) {
    return Reject(RegistryErrc::kSchemaTooLarge, "The schema is too large: it has more than " +
                                                     std::to_string(kSchemaBytesMax) + " bytes");
  }
  ReferenceResolver resolver(state, options);
  Result<SchemaPtr> schema = resolver.Parse(subject, content);
  if (schema && options.normalize) {
    content.text = (*schema)->NormalizedText();
    schema = ReferenceResolver(state, {}).Parse(subject, content);
  } else if (schema) {
    content.text = (*schema)->CanonicalText();
  }
  if (!schema || !IsUtf8(content.text)) {
    return Reject(RegistryErrc::kInvalidSchema,
                  "Invalid schema: " + (schema ? "it is not UTF-8" : schema.error().detail));
  }
  content.type = SchemaTypeName((*schema)->type());
  for (Reference& reference : content.references) {
    reference.version = resolver.Find(reference, subject)->version;
  }
  if (options.normalize) NormalizeReferences(content.references);
  return ParsedContent{std::move(content), std::move(*schema)};
}

}  // namespace gneiss::registry
