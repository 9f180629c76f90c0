// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include "server/seed/format/document.h"
#include "server/seed/format/seed.h"

namespace gneiss::seed {

enum class Format : std::uint8_t { kYaml, kJsonLines };

// Writes a seed as a stream. Keys and values read back byte for byte. Threads: one.
// REQUIRES: each topic is followed by its records, and the offsets come last.
class SeedWriter {
 public:
  SeedWriter(std::ostream& out, Format format) : out_(out), format_(format) {}

  void Write(const Topic& topic);
  void Write(const Record& record);  // with its schemas if they are chosen by id
  void Write(const CommittedOffset& offset);

  // Whether a broker would refuse the output for its size.
  bool exceeds_limits() const;

 private:
  void WriteEntry(const Node& entry, std::string_view heading, std::size_t indent);

  std::ostream& out_;
  const Format format_;
  bool topic_has_records_ = false;
  bool has_offsets_ = false;
  std::size_t entries_ = 0;
  std::size_t bytes_ = 0;
  std::size_t lines_ = 0;
};

}  // namespace gneiss::seed
