// SPDX-License-Identifier: Apache-2.0
#include "engine/key_index/bulk_load.h"

#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <new>
#include <system_error>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/key_index/committed_scan.h"
#include "protocol/base/process_memory.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kBulkTablesMax = 3;
constexpr std::int64_t kBulkStepBytes = 512 << 10;
constexpr int kBulkStepsMax = 2048;  // so that a log of large records shows progress too
constexpr std::size_t kBulkKeysMax = 1 << 20;
constexpr std::size_t kBulkKeysPerStepMax = 1 << 17;

}  // namespace

format::KeyIndexCheckpoint NextCheckpoint(format::KeyIndexCheckpoint last, const PartitionLog& log,
                                          const LogOffsets& offsets, Offset end) {
  last.end = end;
  last.last_epoch = log.EpochAt(end - 1);
  last.log_start = offsets.log_start;
  last.clean_end = offsets.clean_end;
  last.rewind_id = offsets.rewind_id;
  return last;
}

BulkLoad::BulkLoad(Source source, const KeyStore& store, std::filesystem::path directory)
    : source_(std::move(source)),
      hasher_(store.hasher()),
      options_(store.table_options()),
      directory_(std::move(directory)) {
  std::promise<Result<Tables>> done;
  result_ = done.get_future();
  worker_.Start([this, done = std::move(done)]() mutable {
    try {
      done.set_value(Run());
    } catch (const std::bad_alloc&) {
      done.set_value(Fail(Errc::kResourceExhausted, "out of memory"));
    }
  });
}

BulkLoad::~BulkLoad() {
  worker_.Stop();
  RemoveTables();
}

std::optional<Result<BulkLoad::Tables>> BulkLoad::Take(std::chrono::milliseconds wait) {
  if (result_.wait_for(wait) != std::future_status::ready) return std::nullopt;
  return result_.get();
}

std::string BulkLoad::PathOf(std::size_t table) const {
  return directory_ / ("bulk-" + std::to_string(table));
}

void BulkLoad::RemoveTables() const {
  std::error_code ignored;
  for (std::size_t i = 0; i < kBulkTablesMax; ++i) std::filesystem::remove(PathOf(i), ignored);
}

Result<BulkLoad::Tables> BulkLoad::Run() {
  KeyEntries entries(hasher_);
  GNEISS_ASSIGN_OR_RETURN(const Offset end, Scan(entries));
  Tables tables{{}, NextCheckpoint(source_.first, *source_.log, source_.offsets, end)};
  entries.Sort();
  if (source_.first.use == KeyUse::kHistory) {
    GNEISS_RETURN_IF_ERROR(WriteTable(
        [&](const auto& sink) { entries.WriteHistory(source_.first.build_id, sink); }, tables));
  }
  GNEISS_RETURN_IF_ERROR(
      WriteTable([&](const auto& sink) { entries.WriteNewest(source_.partition, sink); }, tables));
  const auto checkpoint = [&](const KeyEntries::Sink& sink) {
    sink(format::kKeyIndexCheckpointPrefix + source_.partition, tables.checkpoint.Encode());
  };
  GNEISS_RETURN_IF_ERROR(WriteTable(checkpoint, tables));
  return tables;
}

// It keeps what it has read before an error.
Result<Offset> BulkLoad::Scan(KeyEntries& entries) const {
  const Offset begin = std::max(source_.offsets.log_start, source_.first.end);
  const Offset end = source_.offsets.last_stable;
  const std::size_t keys_max =
      std::min(kBulkKeysMax, ProcessMemory::Own().limit() / 32 / KeyEntries::kBytesEach);
  entries.Reserve(std::min(keys_max + kBulkKeysPerStepMax, static_cast<std::size_t>(end - begin)));
  Offset position = begin;
  for (int step = 0; step < kBulkStepsMax && position < end && entries.size() < keys_max; ++step) {
    if (worker_.is_stopping()) return Fail(Errc::kShuttingDown, "the bulk load was cancelled");
    ScanBudget budget{kBulkStepBytes};
    const Result<Offset> next = ScanCommitted(*source_.log, position, end, budget,
                                              std::bind_front(&KeyEntries::Add, &entries));
    if (!next && position == begin) return next;
    if (!next) break;
    position = *next;
  }
  entries.DropFrom(position);
  return position;
}

Status BulkLoad::WriteTable(const std::function<void(const KeyEntries::Sink&)>& fill,
                            Tables& tables) const {
  const std::string path = PathOf(tables.files.size());
  // After a crash it may be a second link to an SST of the store.
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return FromSystem(error, "remove " + path);
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options_, nullptr,
                                /*invalidate_page_cache=*/false);
  rocksdb::Status status = writer.Open(path);
  bool is_empty = true;
  fill([&](std::string_view key, std::string_view value) {
    is_empty = false;
    if (status.ok()) status = writer.Put(key, value);
  });
  if (status.ok() && !is_empty) status = writer.Finish();
  if (status.ok() && !is_empty) tables.files.push_back(path);
  return FromRocks(status, "write " + path);
}

}  // namespace gneiss::engine
