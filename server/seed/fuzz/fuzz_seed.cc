// SPDX-License-Identifier: Apache-2.0
// Any bytes as a seed file, and as a record that must survive an export in both formats.

#include <cstdint>
#include <cstdlib>
#include <sstream>

#include "protocol/base/utf8.h"
#include "server/seed/format/reader.h"
#include "server/seed/format/writer.h"

namespace gneiss::seed {
namespace {

void Require(bool holds) {
  if (!holds) std::abort();
}

void RequireRoundTrip(const Record& record, Format format) {
  std::ostringstream out;
  SeedWriter writer(out, format);
  writer.Write(Topic{.name = record.topic});
  writer.Write(record);
  Seed again;
  Require(AddSeedFile("export", out.str(), again) && again.records.size() == 1);
  const Record& read = again.records[0];
  Require(read.topic == record.topic && read.key == record.key && read.value == record.value);
  Require(read.headers == record.headers && read.timestamp == record.timestamp);
}

void Run(const std::string& bytes) {
  Seed seed;
  const Status status = AddSeedFile("file", bytes, seed);
  Require(status || status.error().detail.starts_with("file:"));
  const std::string text = ReplaceInvalidUtf8(bytes.substr(0, 40));
  seed.records.push_back({.topic = "t", .key = text, .value = bytes, .headers = {{text, text}}});
  for (const Record& record : seed.records) {
    RequireRoundTrip(record, Format::kYaml);
    RequireRoundTrip(record, Format::kJsonLines);
  }
}

}  // namespace
}  // namespace gneiss::seed

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::seed::Run(std::string(data, data + size));
  return 0;
}
