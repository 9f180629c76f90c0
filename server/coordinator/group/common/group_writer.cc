// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_writer.h"

#include <atomic>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/runtime/coordinator_log.h"

namespace gneiss::server {
namespace {

ErrorCode ToError(const std::string& group, const Result<Offset>& written) {
  if (written.has_value()) return ErrorCode::kNone;
  LOG_EVERY_T(WARNING, 10) << "failed to write group metadata group=" << group
                           << " error=" << written.error().detail;
  return CoordinatorWriteError(written.error().code);
}

}  // namespace

void GroupWriter::Note(const std::string& group, GroupFacts facts) {
  if (!closed_) backlogs_[group].Note(std::move(facts));
}

void GroupWriter::TellWhenDurable(const std::string& group, Done done, Deliveries& out) {
  const auto backlog = backlogs_.find(group);
  if (backlog != backlogs_.end() && backlog->second.Wait(done)) return WriteNoted(group);
  out.push_back([done = std::move(done)]() mutable { done(ErrorCode::kNone); });
}

GroupFacts GroupWriter::Unwritten(const std::string& group) const {
  const auto backlog = backlogs_.find(group);
  return backlog == backlogs_.end() ? GroupFacts() : backlog->second.Unwritten();
}

void GroupWriter::Close(ErrorCode error, Deliveries& out) {
  closed_ = true;
  for (auto& [group, backlog] : backlogs_) {
    for (Done& done : backlog.TakeWaiting()) {
      out.push_back([done = std::move(done), error]() mutable { done(error); });
    }
  }
  backlogs_.clear();
}

// --- what was noted: one write at a time ---

void GroupWriter::WriteNoted(const std::string& group) {
  const auto backlog = backlogs_.find(group);
  if (backlog == backlogs_.end()) return;
  GroupBacklog::WritePtr write = backlog->second.Begin();
  if (write == nullptr) return;
  WriteOffsetsAgain(group, std::exchange(write->facts.offsets, {}));
  EncodedChanges encoded = shard_.encode(group, write->facts);
  write->is_whole = encoded.is_whole;
  auto batched = std::make_shared<BatchedWrite>();
  batched->group = group;
  batched->write = std::move(write);
  batched->batches = CutIntoBatches(std::move(encoded.records), journal_.batch_bytes_max());
  WriteNextBatch(std::move(batched));
}

// At once, all of them: a commit that comes next must stay behind.
void GroupWriter::WriteOffsetsAgain(const std::string& group, std::set<TopicPartition> partitions) {
  if (partitions.empty()) return;
  std::vector<CoordinatorRecord> records = shard_.encode(group, {.offsets = partitions}).records;
  Append(group, std::move(records),
         [this, under_mutex = shard_.under_mutex(), group,
          partitions = std::move(partitions)](ErrorCode error) mutable {
           if (error == ErrorCode::kNone) return;
           under_mutex([this, group, partitions = std::move(partitions)](Deliveries&) mutable {
             Note(group, {.offsets = std::move(partitions)});
           });
         });
}

void GroupWriter::WriteNextBatch(std::shared_ptr<BatchedWrite> write) {
  std::vector<CoordinatorRecord> records = std::move(write->batches.front());
  write->batches.pop_front();
  journal_.Enqueue(std::move(records), [this, under_mutex = shard_.under_mutex(),
                                        write = std::move(write)](const Result<Offset>& written) {
    under_mutex([this, write, error = ToError(write->group, written)](Deliveries& out) {
      EndBatch(write, error, out);
    });
  });
}

void GroupWriter::EndBatch(const std::shared_ptr<BatchedWrite>& write, ErrorCode error,
                           Deliveries& out) {
  if (!IsOnItsWay(write->group, write->write)) return;
  if (error == ErrorCode::kNone && !write->batches.empty()) {
    WriteNextBatch(write);
  } else {
    EndWrite(write->group, write->write, error, out);
  }
}

// Else somebody wrote all of it at once meanwhile, or the shard was closed.
bool GroupWriter::IsOnItsWay(const std::string& group, const GroupBacklog::WritePtr& write) const {
  const auto backlog = backlogs_.find(group);
  return backlog != backlogs_.end() && backlog->second.IsOnItsWay(write);
}

// Tells whoever waits for the write, and begins the next. REQUIRES: is on its way.
void GroupWriter::EndWrite(const std::string& group, const GroupBacklog::WritePtr& write,
                           ErrorCode error, Deliveries& out) {
  GroupBacklog& backlog = backlogs_.at(group);
  backlog.End(write, error);
  const bool is_stored = error != ErrorCode::kNone || write->is_whole;
  for (Done& done : std::exchange(write->waiting, {})) {
    out.push_back(
        [done = std::move(done),
         told = is_stored ? error : ErrorCode::kCoordinatorNotAvailable]() mutable { done(told); });
  }
  if (backlog.is_awaited()) WriteNoted(group);
  if (backlog.IsIdle()) backlogs_.erase(group);
}

// --- at once ---

void GroupWriter::WriteCommit(const std::string& group, std::vector<CoordinatorRecord> offsets,
                              const JournalOptions& options, GroupJournal::Done done) {
  WriteNoted(group);
  journal_.Enqueue(std::move(offsets), std::move(done), options);
}

void GroupWriter::Append(const std::string& group, std::vector<CoordinatorRecord> records,
                         Done done) {
  struct Ending {
    std::atomic<std::size_t> left;
    std::atomic<ErrorCode> error;
    Done done;
  };
  auto batches = CutIntoBatches(std::move(records), journal_.batch_bytes_max());
  auto ending = std::make_shared<Ending>(batches.size(), ErrorCode::kNone, std::move(done));
  for (std::vector<CoordinatorRecord>& batch : batches) {
    journal_.Enqueue(std::move(batch), [group, ending](const Result<Offset>& written) {
      const ErrorCode error = ToError(group, written);
      if (error != ErrorCode::kNone) ending->error = error;
      if (--ending->left == 0) ending->done(ending->error);
    });
  }
}

// In front of it comes what was noted: the tombstones of the other kind of group that it was
// before.
void GroupWriter::WriteSnapshot(const std::string& group, const GroupRecordKey& key,
                                CoordinatorRecord snapshot,
                                std::move_only_function<void(ErrorCode, Deliveries&)> ended) {
  const GroupBacklog::WritePtr write = backlogs_[group].BeginAtOnce();
  GroupFacts& facts = write->facts;
  WriteOffsetsAgain(group, std::exchange(facts.offsets, {}));
  facts.records.erase(key);  // it comes at the end
  std::vector<CoordinatorRecord> records = shard_.encode(group, facts).records;
  records.push_back(std::move(snapshot));
  facts.records.insert(key);
  Append(group, std::move(records),
         [this, under_mutex = shard_.under_mutex(), group, write,
          ended = std::move(ended)](ErrorCode error) mutable {
           under_mutex(
               [this, &group, &write, error, ended = std::move(ended)](Deliveries& out) mutable {
                 if (IsOnItsWay(group, write)) EndWrite(group, write, error, out);
                 ended(error, out);
               });
         });
}

void GroupWriter::WriteRemoval(const std::string& group, Done done,
                               std::move_only_function<void(ErrorCode, bool is_last)> ended) {
  const GroupBacklog::WritePtr write = backlogs_[group].BeginAtOnce();
  write->waiting.push_back(std::move(done));
  Append(group, shard_.encode(group, write->facts).records,
         [this, under_mutex = shard_.under_mutex(), group, write,
          ended = std::move(ended)](ErrorCode error) mutable {
           under_mutex(
               [this, &group, &write, error, ended = std::move(ended)](Deliveries& out) mutable {
                 const bool is_last = IsOnItsWay(group, write);
                 ended(error, is_last);
                 if (is_last) EndWrite(group, write, error, out);
               });
         });
}

}  // namespace gneiss::server
