// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace gneiss::engine {

enum class RecordDetail {
  kNone,     // a line per batch
  kRecords,  // and a line per record
};

// OutputDecoder turns what RocksDB's tools print in hex into words, line by line: the pairs and
// keys of `scan`, `dump`, `idump`, `dump_wal` and `manifest_dump`, those of sst_dump, and the file
// properties of ours. Whatever it does not know stays as it is, so that a change of RocksDB's
// output costs words and hides nothing. Threads: any.
class OutputDecoder {
 public:
  // `separator`, if given, stands between keys and values, whatever this release of RocksDB prints.
  explicit OutputDecoder(RecordDetail detail, std::string_view separator = {})
      : detail_(detail), separator_(separator) {}

  // `line` without its line break. With kRecords the answer may have several lines.
  std::string Decode(std::string_view line) const;

 private:
  const RecordDetail detail_;
  const std::string_view separator_;
};

}  // namespace gneiss::engine
