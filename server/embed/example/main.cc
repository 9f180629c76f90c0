// SPDX-License-Identifier: Apache-2.0
// readings DIRECTORY: appends two records to the topic "readings", and prints all that it has.
#include <cstdlib>
#include <iostream>

#include <gneiss/database.h>

namespace embed = gneiss::embed;

static void Require(const embed::Status& status) {
  if (status.ok()) return;
  std::cerr << status.message << '\n';
  std::_Exit(1);
}

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: readings DIRECTORY\n";
    return 2;
  }
  std::unique_ptr<embed::Database> database;
  Require(embed::Database::Open(argv[1], {}, &database));

  // Keep the newest record of each key, for 30 days.
  const embed::Status created = database->CreateTopic(
      "readings", 1, {{"cleanup.policy", "compact,delete"}, {"retention.ms", "2592000000"}});
  if (created.code != embed::Status::Code::kAlreadyExists) Require(created);

  std::unique_ptr<embed::Log> log;
  Require(database->OpenLog("readings", 0, &log));
  Require(log->Append({{"cellar", "11.5"}, {"attic", "23.0"}}));

  embed::OffsetRange offsets;
  Require(log->GetOffsets(&offsets));
  embed::ReadResult read;
  for (auto offset = offsets.start; offset < offsets.end; offset = read.next_offset) {
    Require(log->Read(offset, 1 << 20, &read));
    for (const embed::Record& record : read.records) {
      std::cout << record.offset << ' ' << *record.key << '=' << record.value.value_or("") << '\n';
    }
  }
  Require(database->Close());
}
