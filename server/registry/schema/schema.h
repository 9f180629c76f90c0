// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::registry {

class Json;

enum class SchemaType { kAvro, kProtobuf, kJson };

std::string_view SchemaTypeName(SchemaType type);  // AVRO, PROTOBUF or JSON
std::optional<SchemaType> ParseSchemaType(std::string_view name);

// One reason why a reader's schema cannot read what a writer's schema wrote.
struct Incompatibility {
  std::string type;         // Confluent's errorType, such as TYPE_MISMATCH
  std::string description;  // names the field
  std::string additional_info{};
};

// The form in which the REST API reports it: {errorType:'...', description:'...'}.
std::string IncompatibilityText(const Incompatibility& incompatibility);
// The verdict of a check that exceeded its WorkBudget.
Incompatibility TooComplexToCompare();

struct CompatibilityOptions {
  // What descriptions call the two schemas; a forward check swaps them.
  std::string_view reader = "new";
  std::string_view writer = "old";
  bool lenient = false;  // compatibilityPolicy=LENIENT
};

struct PayloadOptions {
  std::string_view message{};  // the full name of a Protobuf message, "" for the first
  // A string for an Avro decimal holds its bytes even if it reads as a number, as in Avro's JSON.
  bool decimal_strings_are_bytes = false;
};

// A parsed and valid schema, which keeps alive what it refers to. The detail of each error is
// written for the user. A payload is what follows the schema id in a record; Protobuf's begins with
// the message indexes.
// Threads: any; immutable.
class Schema {
 public:
  virtual ~Schema() = default;

  virtual SchemaType type() const = 0;
  // What is stored, compared and returned. Parsing either text yields that text again.
  virtual std::string CanonicalText() const = 0;
  virtual std::string NormalizedText() const = 0;
  // The text for the `format` parameter; the canonical one for a format that the type lacks.
  virtual std::string FormattedText(std::string_view /*format*/) const { return CanonicalText(); }
  // Whether a look-up in a subject takes `other` for this schema although their canonical texts
  // differ. `other` has the same type.
  virtual bool IsEquivalentTo(const Schema& /*other*/) const { return false; }

  // The name for the record name strategies, or "". Protobuf takes the message that `payload`
  // selects, the first one if it is empty.
  virtual std::string RecordName(std::string_view payload) const = 0;

  // Empty if this schema reads all that `writer` wrote. `writer` has the same type.
  virtual std::vector<Incompatibility> CheckReads(const Schema& writer,
                                                  const CompatibilityOptions& options) const = 0;

  // Between a payload and JSON as people write it: decimals are numbers, times are ISO 8601.
  virtual Result<std::string> PayloadToJson(std::string_view payload) const = 0;
  virtual Result<std::string> ValueToPayload(const Json& value,
                                             const PayloadOptions& options) const = 0;
  // `message` as in PayloadOptions.
  Result<std::string> JsonToPayload(std::string_view json, std::string_view message) const;
};

using SchemaPtr = std::shared_ptr<const Schema>;

struct ResolvedReference {
  std::string name;  // the full name (Avro), the import's path (Protobuf) or the $ref (JSON)
  std::string text;
};

// What each format parses. The result borrows nothing from it.
struct SchemaSource {
  std::string_view text;
  // Direct and indirect references, each name once, each after those that it refers to.
  std::span<const ResolvedReference> references{};
  // The schema is registered already: checks that only new schemas must pass are skipped.
  bool stored = false;
};

}  // namespace gneiss::registry
