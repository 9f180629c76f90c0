// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/records/group_replay.h"

#include <utility>

#include <glog/logging.h>

#include "protocol/wire/reader.h"

namespace gneiss::server {
namespace {

// Folds the records of one group, in the order of the log. What a compacted log still tells of a
// member that is gone is left aside when the group is restored.
class ConsumerGroupFold {
 public:
  explicit ConsumerGroupFold(std::optional<ConsumerGroupSnapshot>& group) : group_(group) {}

  void operator()(StoredConsumerEpoch record) {
    if (record.value) {
      Group().epoch = *record.value;
    } else {
      group_.reset();
    }
  }
  void operator()(const StoredConsumerPartitionMetadata&) {}
  void operator()(StoredConsumerTargetEpoch record) {
    if (record.value) {
      Group().target_epoch = *record.value;
    } else if (group_) {
      group_->target_epoch = ConsumerGroupSnapshot().target_epoch;
    }
  }
  void operator()(StoredConsumerMember record) {
    Set(&ConsumerGroupSnapshot::members, record.member, std::move(record.value));
  }
  void operator()(StoredConsumerMemberTarget record) {
    Set(&ConsumerGroupSnapshot::targets, record.member, std::move(record.value));
  }
  void operator()(StoredConsumerMemberAssignment record) {
    Set(&ConsumerGroupSnapshot::assignments, record.member, std::move(record.value));
  }
  void operator()(StoredConsumerRegex record) {
    Set(&ConsumerGroupSnapshot::regexes, record.regex, std::move(record.value));
  }

 private:
  ConsumerGroupSnapshot& Group() { return group_ ? *group_ : group_.emplace(); }

  template <class Value>
  void Set(std::map<std::string, Value> ConsumerGroupSnapshot::* facts, const std::string& name,
           std::optional<Value> value) {
    if (value) {
      (Group().*facts).insert_or_assign(name, std::move(*value));
    } else if (group_) {
      ((*group_).*facts).erase(name);
    }
  }

  std::optional<ConsumerGroupSnapshot>& group_;
};

void LogSkippedGroupRecord(Offset offset, const Error& error) {
  LOG(WARNING) << "skipping unreadable __consumer_offsets record offset=" << offset
               << " error=" << error.detail;
}

bool IsGone(const ReplayedGroup& group) {
  return !group.snapshot && !group.consumer && group.raw_records.empty() && group.offsets.empty();
}

// Until it is compacted, the log may name many more groups than ever existed at one time.
void ForgetIfGone(ReplayedGroups& groups, const std::string& name) {
  if (IsGone(groups.at(name))) groups.erase(name);
}

}  // namespace

Status GroupReplay::Add(const records::RecordBatchView& batch) {
  if (batch.header().is_control()) {
    GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(batch));
    if (marker) EndTransaction(batch.header().producer_id, *marker);
    return {};
  }
  GNEISS_ASSIGN_OR_RETURN(records::RecordIterator iterator, records::RecordIterator::Open(batch));
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const std::optional<records::RecordView> record, iterator.Next());
    if (!record) return {};
    if (!record->key) continue;
    std::optional<std::span<const std::byte>> value;
    if (record->value) value = AsBytes(*record->value);
    Result<StoredRecord> parsed = ParseRecord(AsBytes(*record->key), value);
    if (!parsed.has_value()) {
      LogSkippedGroupRecord(record->offset, parsed.error());
      continue;
    }
    const Position position{.batch = batch.header(), .record = *record};
    std::visit([&](auto& stored) { Apply(std::move(stored), position); }, *parsed);
  }
}

ReplayedGroups GroupReplay::Take() {
  std::erase_if(groups_, [](const auto& entry) { return IsGone(entry.second); });
  return std::exchange(groups_, {});
}

// A group is of the kind that was written last: tombstones of the other one may have been refused.
void GroupReplay::Apply(StoredGroup record, const Position&) {
  ReplayedGroup& group = groups_[record.group];
  if (record.snapshot) {
    group.consumer.reset();
    group.raw_records.clear();
  }
  group.snapshot = std::move(record.snapshot);
  ForgetIfGone(groups_, record.group);
}

void GroupReplay::Apply(StoredConsumerRecord record, const Position&) {
  const auto* const epoch = std::get_if<StoredConsumerEpoch>(&record);
  if (epoch != nullptr && epoch->value) {
    ReplayedGroup& group = groups_[epoch->group];
    group.snapshot.reset();
    group.raw_records.clear();
  }
  std::visit(
      [this](auto& stored) {
        const std::string name = stored.group;
        ConsumerGroupFold fold(groups_[name].consumer);
        fold(std::move(stored));
        ForgetIfGone(groups_, name);
      },
      record);
}

// Every key in __consumer_offsets starts with the record type and the group id.
void GroupReplay::Apply(ForeignRecord record, const Position& position) {
  if (!raw_types_.contains(record.type)) return;
  const std::string key(*position.record.key);
  wire::Reader in(AsBytes(key).subspan(sizeof record.type));
  const std::string name = in.ReadString(wire::Form::kClassic);
  if (const Status read = in.status(); !read.has_value()) {
    return LogSkippedGroupRecord(position.record.offset, read.error());
  }
  ReplayedGroup& group = groups_[name];
  if (position.record.value) {
    group.raw_records[key] = *position.record.value;
    group.snapshot.reset();
    group.consumer.reset();
  } else {
    group.raw_records.erase(key);
    ForgetIfGone(groups_, name);
  }
}

void GroupReplay::Apply(StoredOffset record, const Position& position) {
  OffsetStore& offsets = groups_[record.group].offsets;
  if (!record.offset) {
    offsets.Erase(record.tp);
    ForgetIfGone(groups_, record.group);
  } else if (position.batch.is_transactional()) {
    const ProducerId producer = position.batch.producer_id;
    offsets.SetPending(record.tp, producer, std::move(*record.offset), position.record.offset);
    transactions_[producer].insert(std::move(record.group));
  } else {
    offsets.Set(record.tp, std::move(*record.offset), position.record.offset);
  }
}

void GroupReplay::EndTransaction(ProducerId producer, const records::TransactionMarker& marker) {
  const auto groups = transactions_.extract(producer);
  if (groups.empty()) return;
  for (const std::string& group : groups.mapped()) {
    OffsetStore& offsets = groups_[group].offsets;
    if (marker.type == records::ControlType::kCommit) {
      offsets.CommitTransaction(producer);
    } else {
      offsets.AbortTransaction(producer);
      ForgetIfGone(groups_, group);
    }
  }
}

}  // namespace gneiss::server
