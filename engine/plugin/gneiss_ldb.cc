// SPDX-License-Identifier: Apache-2.0
//
// RocksDB's ldb with our plugin inside, which prints batches and facts in words.
#include <rocksdb/utilities/ldb_cmd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "engine/plugin/decoded_run.h"
#include "engine/plugin/family_commands.h"
#include "engine/plugin/registration.h"
#include "engine/plugin/segment_dump.h"
#include "engine/plugin/segment_view.h"
#include "engine/plugin/tool_arguments.h"
#include "engine/plugin/tool_store.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

constexpr char kProgram[] = "gneiss-ldb";
constexpr char kHelp[] =
    "gneiss-ldb: RocksDB's ldb for the stores of Gneiss\n\n"
    "Besides what is below:\n"
    "  --db=DATA_DIR finds the store of --column_family\n"
    "  scan, get, dump, idump, dump_wal and manifest_dump decode batches and partition state\n"
    "  scan, get, dump and idump include the batches that are still in segments\n"
    "  --decode : print the records of batches, too\n"
    "  --raw : print what RocksDB's ldb prints; so do --hex, --key_hex and --value_hex\n"
    "  --partition=NAME scan : the state of a partition: producers, transactions, log start\n"
    "  --from, --to and the key of get may be an offset, or in the column family state the\n"
    "  name of a partition; get OFFSET prints the batch that holds it\n"
    "A file is described by gneiss-sst-dump.\n";

int Fail(const std::string& why) {
  std::fprintf(stderr, "%s: %s\n", kProgram, why.c_str());
  return 1;
}

// Commands that read keys from a database that they open read-only.
bool ReadsKeys(std::string_view command) {
  constexpr std::array<std::string_view, 7> kCommands{
      "dump", "get", "get_entity", "idump", "multi_get", "multi_get_entity", "scan"};
  return std::ranges::count(kCommands, command) > 0;
}

// What the command would miss, because it is in segments.
Result<std::vector<VirtualWrite>> WritesInSegments(const ToolCall& call,
                                                   const std::filesystem::path& database) {
  const std::vector<std::string>& arguments = call.arguments;
  const std::string_view family = FamilyIn(arguments);
  if (database.empty() || family.empty() || !ReadsKeys(CommandIn(arguments))) {
    return std::vector<VirtualWrite>();
  }
  if (family == format::kStateFamily) return StateInSegments(database, call.partition);
  return BatchesInSegments(database, family,
                           {.from = KeyIn(arguments, "--from"),
                            .to = KeyIn(arguments, "--to"),
                            .count = CountIn(arguments, "--max_keys")});
}

// For commands about the files of a whole store, of which RocksDB knows only its own.
int AddSegmentFiles(std::string_view command, const std::filesystem::path& database) {
  const bool is_copy = command == "checkpoint" || command == "backup";
  if (!is_copy && command != "dump_live_files") return 0;
  const Result<std::vector<SegmentFile>> files = ListSegments(database);
  if (!files) return Fail(files.error().detail);
  if (is_copy && !files->empty()) {
    std::fprintf(stderr, "%s: the copy lacks the records in segments/; gneiss snapshot has all\n",
                 kProgram);
    return 1;
  }
  int code = 0;
  for (const SegmentFile& file : *files) {
    const std::string path = database / format::kSegmentsDirectory / file.Name();
    std::printf("\nSegment %s\n------------------------------\n", path.c_str());
    code |= DumpOpenSegment({"--command=scan", "--file=" + path});
  }
  return code;
}

int RunLdb(const ToolCall& call, const std::filesystem::path& database) {
  std::vector<std::string> arguments = call.arguments;
  if (!call.partition.empty()) {
    const auto partition = FindPartition(database, call.partition);
    if (!partition) return Fail(partition.error().detail);
    for (std::string& bound : BoundsOf(format::PartitionPrefix(*partition))) {
      arguments.push_back(std::move(bound));
    }
  }
  auto writes = WritesInSegments(call, database);
  if (!writes) return Fail(writes.error().detail);
  std::unique_ptr<rocksdb::Env> env;
  ToolOptions tool = OptionsFor(database, CommandIn(arguments));
  if (!writes->empty()) {
    env = EnvWithVirtualWal(database, std::move(*writes));
    tool.options.env = env.get();
    // Else the torn end of a real write-ahead log would end the replay before the virtual one.
    tool.options.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  }
  rocksdb::LDBOptions ldb_options;
  ldb_options.print_help_header = kHelp;
  std::vector<const char*> argv{kProgram};
  for (const std::string& argument : arguments) argv.push_back(argument.c_str());
  const int code = rocksdb::LDBCommandRunner::RunCommand(static_cast<int>(argv.size()), argv.data(),
                                                         tool.options, ldb_options, &tool.families);
  return code != 0 ? code : AddSegmentFiles(CommandIn(arguments), database);
}

int RunCommand(const ToolCall& call, const std::filesystem::path& database) {
  const auto run = [&] { return RunLdb(call, database); };
  if (!call.decoded) return run();
  std::int64_t lines = 0;
  const std::string_view separator = CommandIn(call.arguments) == "scan" ? " : " : "";
  const int code = RunDecoded(OutputDecoder(call.detail, separator), run, &lines);
  if (code == 0 && call.must_find && lines == 0) return Fail("not found");
  return code;
}

int Main(std::vector<std::string> arguments) {
  register_gneiss(*rocksdb::ObjectLibrary::Default(), "");
  std::filesystem::path database(OptionIn(arguments, "--db"));
  if (!database.empty()) {
    const auto found = FindStore(database, FamilyIn(arguments));
    if (!found) return Fail(found.error().detail);
    database = *found;
    for (std::string& argument : arguments) {
      if (argument.starts_with("--db=")) argument = "--db=" + database.string();
    }
    const std::string command(CommandIn(arguments));
    const Status allowed = CheckCommand(database, command);
    if (!allowed) return Fail(allowed.error().detail);
    if (AwaitsJournalReplay(database)) {
      std::fprintf(stderr,
                   "%s: the broker has not shut down. After a power cut this tool may miss "
                   "batches that only the journal has: run gneiss flush, or start the broker "
                   "once\n",
                   kProgram);
    }
    if (ChangesFamilies(command)) {
      const Status changed = ChangeFamilies(database, command, SubjectIn(arguments));
      if (!changed) return Fail(changed.error().detail);
      std::puts("OK");
      return 0;
    }
    // Our own options, not those of another version or program in an OPTIONS file.
    if (OptionIn(arguments, "--try_load_options").empty()) {
      arguments.emplace_back("--try_load_options=false");
    }
  }
  const std::string family(FamilyIn(arguments));
  // Before it is opened: what is taken over meanwhile is then named here as well.
  const auto segments = database.empty() || ReadsKeys(CommandIn(arguments))
                            ? std::vector<std::filesystem::path>()
                            : SegmentsOfFamily(database, family);
  const int code = RunCommand(LdbCall(std::move(arguments)), database);
  if (!segments) return Fail(segments.error().detail);
  std::fputs(SegmentsNote(*segments, family).c_str(), stderr);
  return code;
}

}  // namespace
}  // namespace gneiss::engine

int main(int argc, char** argv) {
  return gneiss::engine::Main(std::vector<std::string>(argv + 1, argv + argc));
}
