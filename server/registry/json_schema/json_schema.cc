// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/json_schema.h"

#include <utility>

#include "server/registry/json_schema/alternatives.h"
#include "server/registry/json_schema/comparison.h"
#include "server/registry/json_schema/decimal.h"
#include "server/registry/json_schema/loader.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry {
namespace {

void CanonicalizeNumbers(Json& value) {
  for (Json& item : value.items()) CanonicalizeNumbers(item);
  for (JsonMember& member : value.members()) CanonicalizeNumbers(member.value);
  if (value.is_number()) value = Json::Number(json_schema::BigDecimalText(value.text()));
}

Result<std::string> CompactJson(std::string_view text) {
  if (text.size() > kDecodedBytesMax) {
    return Fail(Errc::kMessageTooLarge,
                "the JSON has more than " + std::to_string(kDecodedBytesMax) + " bytes");
  }
  GNEISS_ASSIGN_OR_RETURN(const Json value, ParseJson(text));
  return WriteJson(value);
}

class JsonSchema final : public Schema {
 public:
  JsonSchema(Json document, json_schema::Graph graph)
      : canonical_(WriteJson(document)), graph_(std::move(graph)) {
    if (const Json* title = document.Find("title")) title_ = title->text();
    document.SortKeys();
    normalized_ = WriteJson(document);
  }

  SchemaType type() const override { return SchemaType::kJson; }
  std::string CanonicalText() const override { return canonical_; }
  std::string NormalizedText() const override { return normalized_; }
  std::string RecordName(std::string_view /*payload*/) const override { return title_; }

  std::vector<Incompatibility> CheckReads(const Schema& writer,
                                          const CompatibilityOptions& options) const override {
    return json_schema::Comparison(options).Run(
        *graph_.root, *static_cast<const JsonSchema&>(writer).graph_.root);
  }

  Result<std::string> PayloadToJson(std::string_view payload) const override {
    return CompactJson(payload);
  }
  Result<std::string> ValueToPayload(const Json& value,
                                     const PayloadOptions& /*options*/) const override {
    return WriteJson(json_schema::ChooseAlternatives(*graph_.root, value));
  }

 private:
  std::string canonical_;
  std::string normalized_;
  std::string title_;
  json_schema::Graph graph_;
};

}  // namespace

Result<SchemaPtr> ParseJsonSchema(const SchemaSource& source) {
  GNEISS_ASSIGN_OR_RETURN(Json document, ParseJson(source.text, {.trailing_text = true}));
  CanonicalizeNumbers(document);
  GNEISS_ASSIGN_OR_RETURN(json_schema::Graph graph, json_schema::LoadGraph(document, source));
  return std::make_shared<const JsonSchema>(std::move(document), std::move(graph));
}

}  // namespace gneiss::registry
