// SPDX-License-Identifier: Apache-2.0
// Answers the cases of run_avro.py, one JSON object a line, as ApacheAvro.java does.

#include <iostream>
#include <set>

#include "protocol/base/text.h"
#include "server/registry/avro/avro_schema.h"
#include "server/registry/schema/json.h"

namespace gneiss::registry {
namespace {

Json ErrorTypes(const Schema& reader, const Schema& writer) {
  std::set<std::string> types;
  for (const Incompatibility& found : reader.CheckReads(writer, {})) types.insert(found.type);
  return Json::String(Join(types, " "));
}

// Takes Java's two encodings of a value and converts each into the other.
void AddValue(const Schema& schema, const Json& question, Json& answer) {
  std::string payload;
  for (const Json& byte : question.Find("binary")->items())
    payload += static_cast<char>(*byte.AsInt64());
  answer.Set("json", Json::String(schema.PayloadToJson(payload).value_or("\"refused\"")));
  Json binary = Json::Array();
  for (const char byte :
       schema.JsonToPayload(question.Find("json")->text(), "").value_or("refused")) {
    binary.Append(Json::Integer(static_cast<unsigned char>(byte)));
  }
  answer.Set("binary", std::move(binary));
}

Json Answer(const Json& question) {
  const ResolvedReference references[] = {{"reference", question.Find("reference")->text()}};
  const auto before = ParseAvroSchema({question.Find("old")->text(), references});
  const auto after = ParseAvroSchema({question.Find("new")->text(), references});
  Json answer = Json::Object();
  answer.Set("valid", Json::Bool(before && after));
  if (!before || !after) return answer;
  answer.Set("canonical", Json::String((*after)->CanonicalText()));
  answer.Set("resolved", Json::String((*after)->FormattedText("resolved")));
  answer.Set("backward", ErrorTypes(**after, **before));
  answer.Set("forward", ErrorTypes(**before, **after));
  if (question.Find("binary") != nullptr) AddValue(**before, question, answer);
  return answer;
}

}  // namespace
}  // namespace gneiss::registry

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    const auto question = gneiss::registry::ParseJson(line);
    if (!question) return 1;
    std::cout << WriteJson(gneiss::registry::Answer(*question)) << '\n';
  }
}
