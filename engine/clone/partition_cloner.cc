// SPDX-License-Identifier: Apache-2.0
#include "engine/clone/partition_cloner.h"

#include <glog/logging.h>
#include <rocksdb/utilities/checkpoint.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <limits>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "engine/database/file_cut.h"
#include "engine/store/pending_clones.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;
using format::FactKind;

constexpr Offset kEndless{std::numeric_limits<std::int64_t>::max()};

// How often, and how far apart, a clone is begun whose source changes meanwhile.
constexpr int kExportsMax = 20;
constexpr std::chrono::milliseconds kExportPause{10};

// What is read of the source is of one moment: RocksDB writes a batch and its facts as a whole.
class Moment {
 public:
  explicit Moment(rocksdb::DB& db) : db_(db), snapshot_(db.GetSnapshot()) {
    options_.snapshot = snapshot_;
  }
  ~Moment() { db_.ReleaseSnapshot(snapshot_); }
  Moment(const Moment&) = delete;
  Moment& operator=(const Moment&) = delete;

  std::unique_ptr<rocksdb::Iterator> Iterate(const Family& family) const {
    return std::unique_ptr<rocksdb::Iterator>(db_.NewIterator(options_, family.handle()));
  }

 private:
  rocksdb::DB& db_;
  const rocksdb::Snapshot* const snapshot_;
  rocksdb::ReadOptions options_;
};

// The source at that moment.
struct Source {
  struct Fact {
    std::string key;
    std::string value;
  };
  std::vector<Fact> facts;
  Offset log_start;
  Offset end;
  Offset last_stable;
  Offset transactions_end;  // no transaction that is known of has anything at or above it
  std::vector<std::pair<Offset, Offset>> aborted;  // last and first offset, ascending
  ProducerId producers_end{0};                     // above each producer id that the state has
};

Status TakeFact(const format::FactKey& key, std::string_view value, Source& source) {
  switch (key.kind) {
    case FactKind::kLogStart: {
      GNEISS_ASSIGN_OR_RETURN(const format::LogStart start, format::DecodeLogStart(value));
      source.log_start = start.offset;
      return {};
    }
    case FactKind::kProducer: {
      GNEISS_ASSIGN_OR_RETURN(const format::ProducerFact fact, format::DecodeProducer(value));
      GNEISS_ASSIGN_OR_RETURN(const ProducerId id, format::DecodeProducerKey(key.rest));
      const ProducerId next(std::min(id.value(), std::numeric_limits<std::int64_t>::max() - 1) + 1);
      source.producers_end = std::max(source.producers_end, next);
      if (fact.txn_first_offset != kNoOffset) {
        source.last_stable = std::min(source.last_stable, fact.txn_first_offset);
      }
      // It may have had any number of transactions, anywhere: only where they ended is on record,
      // and of those that were committed not even that.
      if (fact.txn_first_offset != kNoOffset || fact.coordinator_epoch >= 0) {
        source.transactions_end = kEndless;
      }
      return {};
    }
    case FactKind::kAbortedTransaction: {
      GNEISS_ASSIGN_OR_RETURN(const auto aborted, format::DecodeAbortedTxn(key.rest, value));
      source.transactions_end = std::max(source.transactions_end, aborted.last_offset + 1);
      source.aborted.emplace_back(aborted.last_offset, aborted.first_offset);
      return {};
    }
    case FactKind::kEarlierEpochs: {
      GNEISS_ASSIGN_OR_RETURN(const ProducerId from, format::DecodeEarlierEpochsKey(key.rest));
      source.producers_end = std::max(source.producers_end, from);
      return {};
    }
    case FactKind::kCheckpoint:
    case FactKind::kLeaderEpoch:
    case FactKind::kFirstDirty:
    case FactKind::kSegmented:
    case FactKind::kCut:
    case FactKind::kProducersAt:
    case FactKind::kHole:
    case FactKind::kEvents:
    case FactKind::kArrivals:
      return {};
    case FactKind::kTier:
      return Fail(Errc::kInvalidArgument, "A tiered topic cannot be cloned.");
  }
  return Fail(Errc::kUnsupportedVersion,
              "state entry kind " + std::to_string(static_cast<int>(key.kind)));
}

Result<Source> ReadSource(const Moment& moment, const Store& store, const Family& family,
                          const format::PartitionRef& ref) {
  Source source;
  source.last_stable = kEndless;
  const std::string prefix = format::PartitionPrefix(ref);
  const auto facts = moment.Iterate(store.state());
  for (facts->Seek(prefix); facts->Valid() && facts->key().starts_with(prefix); facts->Next()) {
    GNEISS_ASSIGN_OR_RETURN(const format::FactKey key, format::DecodeFactKey(ToText(facts->key())));
    GNEISS_RETURN_IF_ERROR(TakeFact(key, ToText(facts->value()), source));
    source.facts.push_back({facts->key().ToString(), facts->value().ToString()});
  }
  GNEISS_RETURN_IF_ERROR(
      FromRocks(facts->status(), "read the partition state of " + family.name()));
  const auto batches = moment.Iterate(family);
  batches->SeekToLast();
  GNEISS_RETURN_IF_ERROR(FromRocks(batches->status(), "find the end of " + family.name()));
  source.end = source.log_start;
  if (batches->Valid()) {
    GNEISS_ASSIGN_OR_RETURN(const Offset last, format::DecodeBatchKey(ToText(batches->key())));
    source.end = std::max(source.end, last + 1);
  }
  source.last_stable = std::min(source.last_stable, source.end);
  // Without its marker, the records of an aborted transaction would count as committed.
  for (const auto& [last, first] : source.aborted | std::views::reverse) {
    if (last >= source.last_stable)
      source.last_stable = std::min(source.last_stable, std::max(first, source.log_start));
  }
  return source;
}

// The point as an offset, not beyond the last stable one.
Result<Offset> Resolve(const ClonePoint& at, const Source& source, const PartitionLog& log) {
  Offset end = source.last_stable;
  switch (at.kind) {
    case ClonePoint::Kind::kLatest:
      break;
    case ClonePoint::Kind::kOffset:
      end = std::min(end, Offset(at.value));
      break;
    case ClonePoint::Kind::kTimestamp: {
      GNEISS_ASSIGN_OR_RETURN(const auto found, log.FindTimestamp(at.value, source.end));
      if (found) end = std::min(end, found->offset);
      break;
    }
  }
  if (end < source.log_start) {
    return Fail(Errc::kOutOfRange, log.topic_partition().ToString() + " begins at offset " +
                                       std::to_string(source.log_start.value()) + ".");
  }
  if (end < source.last_stable && end < source.transactions_end) {
    return Fail(Errc::kInvalidArgument, log.topic_partition().ToString() +
                                            " holds transactions, which an earlier point could "
                                            "split: only its latest state can be cloned.");
  }
  return end;
}

// The border between batches at or before `end`.
Result<Offset> BorderAt(const Moment& moment, const Family& family, Offset end) {
  const auto it = moment.Iterate(family);
  const format::BatchKey key = format::EncodeBatchKey(end);
  it->Seek(rocksdb::Slice(key.data(), key.size()));
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "find a batch boundary in " + family.name()));
  if (!it->Valid()) return end;
  GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(ToBytes(it->value())));
  return std::min(end, batch.header().base_offset);
}

// The key of the last batch in [from, end), if there is one.
Result<std::optional<format::BatchKey>> LastKeyBelow(const Moment& moment, const Family& family,
                                                     Offset from, Offset end) {
  if (end <= from) return std::nullopt;
  const auto it = moment.Iterate(family);
  const format::BatchKey key = format::EncodeBatchKey(end - 1);
  it->SeekForPrev(rocksdb::Slice(key.data(), key.size()));
  GNEISS_RETURN_IF_ERROR(FromRocks(it->status(), "find the last batch of " + family.name()));
  if (!it->Valid()) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(const Offset last, format::DecodeBatchKey(ToText(it->key())));
  return last < from ? std::nullopt : std::optional(format::EncodeBatchKey(last));
}

// The fact as the clone has it; nothing: it does not.
Result<std::optional<std::string>> FactAt(const format::FactKey& key, const std::string& value,
                                          Offset end) {
  switch (key.kind) {
    case FactKind::kLogStart:
    case FactKind::kArrivals:  // opening the clone truncates them
      return value;
    case FactKind::kCheckpoint:  // of a shutdown that the clone has not seen
    case FactKind::kSegmented:   // the clone is all RocksDB's
    case FactKind::kCut:
    case FactKind::kHole:
    case FactKind::kTier:
    case FactKind::kEvents:
    case FactKind::kProducersAt:  // the clone has no other copies
    case FactKind::kProducer:     // see inherited_producers.h
      return std::nullopt;
    case FactKind::kLeaderEpoch: {
      GNEISS_ASSIGN_OR_RETURN(const auto start, format::DecodeEpochStart(key.rest, value));
      return start.start_offset < end ? std::optional(value) : std::nullopt;
    }
    case FactKind::kAbortedTransaction: {
      GNEISS_ASSIGN_OR_RETURN(const auto aborted, format::DecodeAbortedTxn(key.rest, value));
      return aborted.last_offset < end ? std::optional(value) : std::nullopt;
    }
    case FactKind::kEarlierEpochs: {
      GNEISS_ASSIGN_OR_RETURN(auto earlier, format::DecodeEarlierEpochs(value));
      earlier.end = std::min(earlier.end, end);
      return format::EncodeEarlierEpochs(earlier);
    }
    case FactKind::kFirstDirty: {
      GNEISS_ASSIGN_OR_RETURN(const Offset first_dirty, format::DecodeFirstDirty(value));
      return format::EncodeFirstDirty(std::min(first_dirty, end));
    }
  }
  return Fail(Errc::kUnsupportedVersion,
              "state entry kind " + std::to_string(static_cast<int>(key.kind)));
}

Result<std::vector<format::StateFact>> FactsOfClone(const Source& source, Offset end,
                                                    const format::PartitionRef& target) {
  std::vector<format::StateFact> facts;
  const std::string prefix = format::PartitionPrefix(target);
  // The files are shared, so their batches get the inherited producer ids when they are read.
  const bool renames = source.producers_end > ProducerId(0) && end > source.log_start;
  if (renames) {
    facts.push_back(
        {format::EarlierEpochsKey(target, source.producers_end),
         format::EncodeEarlierEpochs({.end = end, .producers_from = source.producers_end})});
    facts.push_back({format::LeaderEpochKey(target, LeaderEpoch(0)),
                     format::EncodeEpochStart(source.log_start)});
  }
  for (const Source::Fact& fact : source.facts) {
    GNEISS_ASSIGN_OR_RETURN(const format::FactKey key, format::DecodeFactKey(fact.key));
    if (renames && (key.kind == FactKind::kLeaderEpoch || key.kind == FactKind::kEarlierEpochs))
      continue;
    GNEISS_ASSIGN_OR_RETURN(std::optional<std::string> value, FactAt(key, fact.value, end));
    if (value) facts.push_back({prefix + fact.key.substr(prefix.size()), std::move(value)});
  }
  return facts;
}

// The files of a family, linked into a directory beside it; gone with the object.
class ExportedFamily {
 public:
  static Result<std::unique_ptr<ExportedFamily>> Of(const Store& store, const Family& family) {
    std::unique_ptr<ExportedFamily> exported(new ExportedFamily(store.path() / kCloneDirectory));
    exported->Remove();  // what a killed process left
    rocksdb::Checkpoint* checkpoint = nullptr;
    GNEISS_RETURN_IF_ERROR(
        FromRocks(rocksdb::Checkpoint::Create(&store.db(), &checkpoint), "prepare a clone"));
    const std::unique_ptr<rocksdb::Checkpoint> owner(checkpoint);
    rocksdb::ExportImportFilesMetaData* files = nullptr;
    const rocksdb::Status status =
        checkpoint->ExportColumnFamily(family.handle(), exported->directory_.string(), &files);
    exported->files_.reset(files);
    GNEISS_RETURN_IF_ERROR(FromRocks(status, "link the files of " + family.name()));
    GNEISS_FAULT_POINT("clone.exported");
    return exported;
  }
  ~ExportedFamily() { Remove(); }
  ExportedFamily(const ExportedFamily&) = delete;
  ExportedFamily& operator=(const ExportedFamily&) = delete;

  const rocksdb::ExportImportFilesMetaData& files() const { return *files_; }

  // Leaves out the files that hold nothing below `key`.
  void LeaveOutFrom(const format::BatchKey& key) {
    const rocksdb::Slice from(key.data(), key.size());
    std::erase_if(files_->files, [&](const rocksdb::LiveFileMetaData& file) {
      return rocksdb::Slice(file.smallestkey).compare(from) >= 0;
    });
  }
  bool ReachesTo(const format::BatchKey& key) const {
    const rocksdb::Slice from(key.data(), key.size());
    return std::ranges::any_of(files_->files, [&](const rocksdb::LiveFileMetaData& file) {
      return rocksdb::Slice(file.largestkey).compare(from) >= 0;
    });
  }

 private:
  explicit ExportedFamily(fs::path directory) : directory_(std::move(directory)) {}

  void Remove() const {
    std::error_code error;
    fs::remove_all(directory_, error);
    LOG_IF(WARNING, error) << "cannot remove path=" << directory_.string()
                           << " error=" << error.message();
  }

  const fs::path directory_;
  std::unique_ptr<rocksdb::ExportImportFilesMetaData> files_;
};

// What becomes of a clone, as its source was at one moment.
struct ClonePlan {
  std::vector<format::StateFact> facts;
  Offset end{0};
  std::optional<format::BatchKey> last = {};  // of its last batch
};

Result<ClonePlan> PlanClone(const Store& store, const PartitionLog& source, const Family& family,
                            const PartitionToClone& clone) {
  const Moment moment(store.db());
  GNEISS_ASSIGN_OR_RETURN(const Source read, ReadSource(moment, store, family,
                                                        {clone.source_id, clone.source.partition}));
  GNEISS_ASSIGN_OR_RETURN(const Offset point, Resolve(clone.at, read, source));
  GNEISS_ASSIGN_OR_RETURN(Offset end, BorderAt(moment, family, point));
  end = std::max(end, read.log_start);
  ClonePlan plan{.facts = {}, .end = end};
  GNEISS_ASSIGN_OR_RETURN(plan.last, LastKeyBelow(moment, family, read.log_start, end));
  GNEISS_ASSIGN_OR_RETURN(plan.facts,
                          FactsOfClone(read, end, {clone.target_id, clone.target.partition}));
  return plan;
}

// The plan and the files that go with it. They are not of one moment, so between the two
// - records may go: a log start that has moved is looked at again;
// - files may be missing: before 10.4 RocksDB lists those of a moment ago, without what another
//   thread has just flushed.
Result<std::unique_ptr<ExportedFamily>> ExportAll(Store& store, const PartitionLog& source,
                                                  const Family& family,
                                                  const PartitionToClone& clone, ClonePlan& plan) {
  for (int tries = 0; tries < kExportsMax; ++tries) {
    if (tries > 0) std::this_thread::sleep_for(kExportPause);
    const Offset log_start = source.offsets().log_start;
    GNEISS_RETURN_IF_ERROR(CommitAndWait(store.committer(), Commit()));  // it is on record then
    GNEISS_ASSIGN_OR_RETURN(plan, PlanClone(store, source, family, clone));
    GNEISS_ASSIGN_OR_RETURN(auto exported, ExportedFamily::Of(store, family));
    const bool complete = !plan.last || exported->ReachesTo(*plan.last);
    if (complete && source.offsets().log_start == log_start) return exported;
  }
  return Fail(Errc::kResourceExhausted, clone.source.ToString() + " changes too fast.");
}

}  // namespace

Status ClonePartition(Store& store, const PartitionLog& source, const PartitionToClone& clone) {
  const format::PartitionRef to{clone.target_id, clone.target.partition};
  const std::shared_ptr<Family> family =
      store.FindFamily({clone.source_id, clone.source.partition});
  if (family == nullptr) return {};  // nothing was ever written to it
  GNEISS_ASSIGN_OR_RETURN(const auto whole, store.TakeSegmentsOver(family));
  ClonePlan plan;
  GNEISS_ASSIGN_OR_RETURN(const auto exported, ExportAll(store, source, *family, clone, plan));
  const format::BatchKey end = format::EncodeBatchKey(plan.end);
  exported->LeaveOutFrom(end);
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<Family> made,
                          store.ImportFamily(clone.target, clone.target_id, exported->files()));
  Commit commit;
  commit.facts = std::move(plan.facts);
  if (exported->ReachesTo(end)) commit.cut = Commit::Cut{.family = made, .from = end};
  const bool is_cut = commit.cut.has_value();
  commit.facts.push_back(Store::BindingFact(*made, to));
  commit.sync = true;
  GNEISS_RETURN_IF_ERROR(CommitAndWait(store.committer(), std::move(commit)));
  GNEISS_FAULT_POINT("clone.bound");
  if (!is_cut) return {};
  GNEISS_RETURN_IF_ERROR(RewriteAtCut(*made, plan.end));
  GNEISS_FAULT_POINT("clone.cut");
  return {};
}

}  // namespace gneiss::engine
