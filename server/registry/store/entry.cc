// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/entry.h"

#include <utility>

#include <openssl/md5.h>

#include "protocol/base/hex.h"
#include "server/base/text.h"
#include "server/registry/store/members.h"
#include "server/registry/store/metadata.h"

namespace gneiss::registry {
namespace {

std::unexpected<RegistryError> WrongType(const std::string& what, const char* type) {
  return Reject(RegistryErrc::kBadRequest, what + " must be " + type);
}

Outcome<std::vector<Reference>> ReadReferences(const Json& list) {
  if (!list.is_null() && !list.is_array()) return WrongType("references", "an array");
  std::vector<Reference> references;
  for (const Json& item : list.items()) {
    const auto name = CoerceToText(MemberOf(item, "name"));
    const auto subject = CoerceToText(MemberOf(item, "subject"));
    const auto version = CoerceToInt32(MemberOf(item, "version"));
    if (!name || !subject || !version) {
      return Reject(RegistryErrc::kInvalidSchema,
                    "Invalid schema: each reference needs a name, a subject and a version");
    }
    references.push_back({std::string(*name), std::string(*subject), *version});
  }
  return references;
}

Outcome<SchemaContent> ReadContent(const Json& object) {
  SchemaContent content;
  for (const auto& [key, field] :
       {std::pair("schemaType", &content.type), std::pair("schema", &content.text)}) {
    const Json& member = MemberOf(object, key);
    const auto text = CoerceToText(member);
    if (!text && !member.is_null()) return WrongType(key, "a string");
    if (text && !text->empty()) *field = *text;
  }
  auto references = ReadReferences(MemberOf(object, "references"));
  if (!references) return std::unexpected(references.error());
  content.references = std::move(*references);
  auto metadata = ReadMetadata(MemberOf(object, "metadata"));
  if (!metadata) return std::unexpected(metadata.error());
  content.metadata = std::move(*metadata);
  auto rule_set = ReadRuleSet(MemberOf(object, "ruleSet"));
  if (!rule_set) return std::unexpected(rule_set.error());
  content.rule_set = std::move(*rule_set);
  return content;
}

bool HasDashBefore(std::size_t byte) { return byte == 4 || byte == 6 || byte == 8 || byte == 10; }

}  // namespace

Outcome<SchemaRequest> ReadSchemaRequest(const Json& object) {
  if (!object.is_object()) return WrongType("The request", "a JSON object");
  auto content = ReadContent(object);
  if (!content) return std::unexpected(content.error());
  SchemaRequest request{.content = std::move(*content)};
  for (const auto& [key, field] :
       {std::pair("id", &request.id), std::pair("version", &request.version)}) {
    const Json& member = MemberOf(object, key);
    const auto number = CoerceToInt32(member);
    if (!number && !member.is_null()) return WrongType(key, "a 32-bit integer");
    if (number) *field = *number;
  }
  return request;
}

void SetContentMembers(const SchemaContent& content, Json& object) {
  object.Set("schemaType", Json::String(content.type));
  Json references = Json::Array();
  for (const Reference& reference : content.references) {
    references.Append(Json::Object()
                          .Set("name", Json::String(reference.name))
                          .Set("subject", Json::String(reference.subject))
                          .Set("version", Json::Integer(reference.version)));
  }
  if (!content.references.empty()) object.Set("references", std::move(references));
  if (!content.metadata.is_null()) object.Set("metadata", content.metadata);
  if (!content.rule_set.is_null()) object.Set("ruleSet", content.rule_set);
  object.Set("schema", Json::String(content.text));
}

Uuid GuidOf(const SchemaContent& content) {
  std::string input = content.text;
  for (const Reference& reference : content.references) {
    input.append(reference.name).append(reference.subject);
    for (const int shift : {24, 16, 8, 0}) input += static_cast<char>(reference.version >> shift);
  }
  input.append(GuidInput(content.metadata)).append(GuidInput(content.rule_set));
  Uuid guid;
  // The EVP interface would load OpenSSL's providers at startup, and has no MD5 in FIPS mode.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  MD5(reinterpret_cast<const unsigned char*>(input.data()), input.size(), guid.bytes.data());
#pragma GCC diagnostic pop
  return guid;
}

std::string GuidText(const Uuid& guid) { return JavaUuidText(guid); }

std::optional<Uuid> ParseGuid(std::string_view text) {
  Uuid guid;
  for (std::size_t i = 0; i < guid.bytes.size(); ++i) {
    if (HasDashBefore(i) && text.starts_with('-')) text.remove_prefix(1);
    const auto byte = server::ParseNumber<std::uint8_t>(text.substr(0, 2), 16);
    if (!byte || text.size() < 2) return std::nullopt;
    guid.bytes[i] = *byte;
    text.remove_prefix(2);
  }
  return text.empty() ? std::optional(guid) : std::nullopt;
}

}  // namespace gneiss::registry
