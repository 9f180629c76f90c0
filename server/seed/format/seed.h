// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"

// The contents of seed files; docs/seeds.md describes the format.
namespace gneiss::seed {

// A seed is held in memory while it is applied.
inline constexpr std::size_t kSeedBytesMax = std::size_t{256} << 20;
inline constexpr std::size_t kSeedEntriesMax = 1'000'000;

// "FILE:LINE: FIELD: problem". `field` may be empty.
std::unexpected<Error> ErrorAt(std::string_view file, int line, std::string_view field,
                               std::string_view problem);

// Where an entry was written, for errors that only the broker can find.
struct Source {
  std::shared_ptr<const std::string> file{};
  int line = 0;
  std::vector<std::pair<std::string, int>> field_lines{};  // of the fields on other lines

  std::unexpected<Error> Refuse(std::string_view field, std::string_view problem) const;
};

struct Topic {
  Source source{};
  std::string name{};
  std::string_view name_field = "topic";  // or "name", as the file has it
  std::optional<std::int32_t> partitions{};
  std::vector<std::pair<std::string, std::string>> configs{};
  bool restore = false;  // its records were stored before, so the checks for new ones do not apply
};

struct SchemaReference {
  std::string name{};
  std::string subject{};
  std::optional<std::int32_t> version{};  // none: the latest
};

// The next version of a subject.
struct Schema {
  Source source{};
  std::string subject{};
  std::string type{};
  std::string text{};
  std::string file{};  // in place of the text; relative to the seed file
  std::vector<SchemaReference> references{};
  std::string compatibility{};  // empty: unchanged
};

// key_schema or value_schema.
struct SchemaChoice {
  std::string subject{};                  // empty: the topic's
  std::optional<std::int32_t> version{};  // none: the latest
  std::optional<std::int32_t> id{};       // in place of the version
  std::string message{};                  // of Protobuf; empty: the first
};

// What it takes to serialize a key or value with a schema.
struct Serialization {
  enum class Form : std::uint8_t { kBytes, kUnquoted, kString, kCollection };  // as written

  Form form = Form::kBytes;
  std::string spellings{};                       // see PlainSpellings()
  std::shared_ptr<const SchemaChoice> schema{};  // null: the topic's subject, if the seed has it
};

using NullableBytes = std::optional<std::string>;
using Headers = std::vector<std::pair<std::string, NullableBytes>>;

struct Record {
  Source source{};
  std::string topic{};
  std::optional<std::int32_t> partition{};
  std::optional<std::int64_t> timestamp{};
  NullableBytes key{};
  NullableBytes value{};
  Headers headers{};
  Serialization key_serialization{};
  Serialization value_serialization{};
};

struct CommittedOffset {
  static constexpr std::int64_t kLatest = -1;
  static constexpr std::int64_t kEarliest = -2;

  Source source{};
  std::string group{};
  std::string topic{};
  std::optional<std::int32_t> partition{};  // none: all partitions
  std::int64_t offset = 0;
  std::string metadata{};
};

struct Seed {
  std::vector<Topic> topics;
  std::vector<Schema> schemas;
  std::vector<Record> records;
  std::vector<CommittedOffset> offsets;
  std::vector<std::string> warnings;
  std::size_t alias_bytes = 0;  // what YAML aliases have expanded to, over all files
};

}  // namespace gneiss::seed
