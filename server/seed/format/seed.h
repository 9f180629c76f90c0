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
  std::vector<Record> records;
  std::vector<CommittedOffset> offsets;
  std::vector<std::string> warnings;
  std::size_t alias_bytes = 0;  // what YAML aliases have expanded to, over all files
};

}  // namespace gneiss::seed
