// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/avro_schema.h"

#include <utility>

#include "protocol/base/text.h"
#include "server/registry/avro/compatibility.h"
#include "server/registry/avro/parser.h"
#include "server/registry/avro/payload.h"
#include "server/registry/avro/printer.h"

namespace gneiss::registry {
namespace {

class AvroSchema final : public Schema {
 public:
  AvroSchema(std::unique_ptr<const avro::TypeGraph> graph, std::string canonical)
      : graph_(std::move(graph)), canonical_(std::move(canonical)) {}

  SchemaType type() const override { return SchemaType::kAvro; }
  std::string CanonicalText() const override { return canonical_; }
  std::string NormalizedText() const override { return Print(avro::Form::kNormalized); }

  std::string FormattedText(std::string_view format) const override {
    return LowerCase(format) == "resolved" ? Print(avro::Form::kResolved) : canonical_;
  }

  bool IsEquivalentTo(const Schema& other) const override {
    const auto& that = static_cast<const AvroSchema&>(other);
    return canonical_.size() == that.canonical_.size() &&
           Print(avro::Form::kUnordered) == that.Print(avro::Form::kUnordered);
  }

  std::string RecordName(std::string_view /*payload*/) const override {
    return root().kind == avro::Kind::kRecord ? root().name : "";
  }

  std::vector<Incompatibility> CheckReads(const Schema& writer,
                                          const CompatibilityOptions& options) const override {
    return avro::FindIncompatibilities(root(), static_cast<const AvroSchema&>(writer).root(),
                                       options);
  }

  Result<std::string> PayloadToJson(std::string_view payload) const override {
    return avro::DecodePayload(root(), payload);
  }

  Result<std::string> ValueToPayload(const Json& value,
                                     const PayloadOptions& options) const override {
    return avro::EncodePayload(root(), value, options);
  }

 private:
  const avro::Type& root() const { return *graph_->root; }

  // Only the resolved form can nest too deeply where the canonical one does not.
  std::string Print(avro::Form form) const {
    return avro::PrintSchema(*graph_, form).value_or(canonical_);
  }

  std::unique_ptr<const avro::TypeGraph> graph_;
  std::string canonical_;
};

// Printing moves each definition to its first use. There it may nest too deeply, or hide a name
// that has no namespace. Such a schema would be unusable once stored.
Status CheckReadsBack(const SchemaSource& canonical) {
  const auto graph = avro::ParseTypes(canonical);
  if (!graph) return Fail(graph.error().code, "in canonical form: " + graph.error().detail);
  GNEISS_ASSIGN_OR_RETURN(const std::string again,
                          avro::PrintSchema(**graph, avro::Form::kCanonical));
  if (again == canonical.text) return {};
  return Fail(Errc::kInvalidArgument, "in canonical form: a name without a namespace is ambiguous");
}

}  // namespace

Result<SchemaPtr> ParseAvroSchema(const SchemaSource& source) {
  GNEISS_ASSIGN_OR_RETURN(auto graph, avro::ParseTypes(source));
  GNEISS_ASSIGN_OR_RETURN(std::string canonical, avro::PrintSchema(*graph, avro::Form::kCanonical));
  if (!source.stored && canonical != source.text) {
    GNEISS_RETURN_IF_ERROR(
        CheckReadsBack({.text = canonical, .references = source.references, .stored = true}));
  }
  return std::make_shared<const AvroSchema>(std::move(graph), std::move(canonical));
}

}  // namespace gneiss::registry
