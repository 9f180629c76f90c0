// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/offsets/offset_store.h"

#include <algorithm>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "server/coordinator/runtime/state_memory.h"

namespace gneiss::server {
namespace {

bool IsExpired(const CommittedOffset& offset, const OffsetExpiryRule& rule,
               std::chrono::milliseconds retention, TimestampMs now) {
  if (offset.expire_time != kNoTimestamp) return now >= offset.expire_time;
  const bool by_commit = rule.base == OffsetExpiryRule::Base::kCommitTime;
  return now - (by_commit ? offset.commit_time : rule.empty_since) >= retention.count();
}

// What malloc and a map's node add to an object.
constexpr std::size_t kOffsetNodeBytes = 64;

}  // namespace

// The offsets of one topic. A broker holds millions, so each takes 40 bytes of a sorted vector.
class OffsetStore::Topic {
 public:
  struct Pending {
    CommittedOffset offset;
    Offset written_at;
    StateCharge<StateKind::kGroups> charge{};
  };
  struct InFlight {
    int writes = 0;
    std::map<ProducerId, Pending> pending;
  };

  explicit Topic(std::string_view name) {
    charge_.Set(sizeof(Topic) + 2 * kOffsetNodeBytes + name.size());
  }

  std::map<PartitionId, InFlight>& in_flight() { return in_flight_; }
  const InFlight* FindInFlight(PartitionId partition) const {
    const auto found = in_flight_.find(partition);
    return found == in_flight_.end() ? nullptr : &found->second;
  }
  bool empty() const { return committed_ == 0 && in_flight_.empty(); }
  std::size_t size() const {
    std::size_t count = committed_;
    for (const auto& [partition, unused] : in_flight_) count += IsCommitted(partition) ? 0U : 1U;
    return count;
  }
  bool IsCommitted(PartitionId partition) const { return FindSlot(partition) != nullptr; }
  bool IsWrittenAfter(PartitionId partition, Offset position) const {
    const Slot* const slot = FindSlot(partition);
    return slot != nullptr && slot->written_at > position;
  }
  std::optional<CommittedOffset> Find(PartitionId partition) const {
    const Slot* const slot = FindSlot(partition);
    return slot != nullptr ? std::optional(slot->Unpack()) : std::nullopt;
  }
  template <class Visit>
  void ForEach(Visit visit) const {
    for (const Slot& slot : slots_) {
      if (slot.details != nullptr) visit(slot.partition, slot.Unpack());
    }
  }
  void AddPartitions(const std::string& name, std::vector<TopicPartition>& out) const {
    const std::ptrdiff_t first = std::ssize(out);
    for (const Slot& slot : slots_) {
      if (slot.details != nullptr) out.push_back({name, slot.partition});
    }
    for (const auto& [partition, unused] : in_flight_) {
      if (!IsCommitted(partition)) out.push_back({name, partition});
    }
    if (!in_flight_.empty()) std::sort(out.begin() + first, out.end());
  }

  void Set(PartitionId partition, CommittedOffset offset, Offset written_at) {
    const std::size_t index = IndexOf(partition);
    if (index == slots_.size() || slots_[index].partition != partition) Insert(index);
    if (slots_[index].details == nullptr) ++committed_;
    if (latest_ == nullptr || !latest_->Matches(offset)) latest_.reset(new Details(offset));
    charge_.Set(charge_.bytes() - MetadataBytes(slots_[index].details.get()) +
                MetadataBytes(latest_.get()));
    slots_[index] = {partition,          offset.leader_epoch, offset.offset,
                     offset.commit_time, written_at,          latest_};
  }
  // The slot stays, or erasing all of them would take quadratic time.
  void Erase(PartitionId partition) {
    if (!IsCommitted(partition)) return;
    auto& details = slots_[IndexOf(partition)].details;
    charge_.Set(charge_.bytes() - MetadataBytes(details.get()));
    details.reset();
    --committed_;
  }

 private:
  // The fields that the offsets of one commit usually have in common.
  struct Details : boost::intrusive_ref_counter<Details, boost::thread_unsafe_counter> {
    explicit Details(CommittedOffset& from)
        : is_copied(from.is_copied),
          metadata(std::move(from.metadata)),
          expire_time(from.expire_time),
          topic_id(from.topic_id) {
      if (metadata.empty()) charge.Set(sizeof(Details));
    }
    bool Matches(const CommittedOffset& other) const {
      return is_copied == other.is_copied && metadata == other.metadata &&
             expire_time == other.expire_time && topic_id == other.topic_id;
    }

    bool is_copied;
    std::string metadata;
    TimestampMs expire_time;
    Uuid topic_id;
    StateCharge<StateKind::kGroups> charge;
  };
  struct Slot {
    CommittedOffset Unpack() const {
      return {.offset = offset,
              .leader_epoch = leader_epoch,
              .metadata = details->metadata,
              .commit_time = commit_time,
              .expire_time = details->expire_time,
              .topic_id = details->topic_id,
              .is_copied = details->is_copied};
    }

    PartitionId partition;
    LeaderEpoch leader_epoch;
    Offset offset;
    TimestampMs commit_time = kNoTimestamp;
    Offset written_at;
    boost::intrusive_ptr<const Details> details;  // null: erased
  };

  // Counted for each offset even if it is shared: the next commit may end the sharing.
  static std::size_t MetadataBytes(const Details* details) {
    if (details == nullptr || details->metadata.empty()) return 0;
    return sizeof(Details) + details->metadata.capacity();
  }
  std::size_t IndexOf(PartitionId partition) const {
    return static_cast<std::size_t>(
        std::ranges::lower_bound(slots_, partition, {}, &Slot::partition) - slots_.begin());
  }
  const Slot* FindSlot(PartitionId partition) const {
    const std::size_t index = IndexOf(partition);
    if (index == slots_.size() || slots_[index].partition != partition) return nullptr;
    return slots_[index].details != nullptr ? &slots_[index] : nullptr;
  }
  // Grows by a quarter: doubling would waste a third of the memory.
  void Insert(std::size_t index) {
    if (const std::size_t count = slots_.size(); count == slots_.capacity()) {
      slots_.reserve(count + std::max(count / 4, std::clamp<std::size_t>(count, 1, 4)));
      charge_.Set(charge_.bytes() + (slots_.capacity() - count) * sizeof(Slot));
    }
    slots_.emplace(slots_.begin() + static_cast<std::ptrdiff_t>(index));
  }

  std::vector<Slot> slots_;
  std::size_t committed_ = 0;
  boost::intrusive_ptr<const Details> latest_;
  std::map<PartitionId, InFlight> in_flight_;
  StateCharge<StateKind::kGroups> charge_;
};

OffsetStore::OffsetStore() = default;
OffsetStore::OffsetStore(OffsetStore&&) noexcept = default;
OffsetStore& OffsetStore::operator=(OffsetStore&&) noexcept = default;
OffsetStore::~OffsetStore() = default;

void OffsetStore::BeginWrite(const TopicPartition& tp) {
  ++TopicOf(tp.topic).in_flight()[tp.partition].writes;
}

void OffsetStore::EndWrite(const TopicPartition& tp) {
  --TopicOf(tp.topic).in_flight()[tp.partition].writes;
  DropIfUnused(tp);
}

void OffsetStore::Set(const TopicPartition& tp, CommittedOffset offset, Offset written_at) {
  TopicOf(tp.topic).Set(tp.partition, std::move(offset), written_at);
}

void OffsetStore::Erase(const TopicPartition& tp) {
  Topic& topic = TopicOf(tp.topic);
  topic.Erase(tp.partition);
  for (const auto& [producer, pending] :
       std::exchange(topic.in_flight()[tp.partition].pending, {})) {
    const auto transaction = transactions_.find(producer);
    transaction->second.erase(tp);
    if (transaction->second.empty()) transactions_.erase(transaction);
  }
  DropIfUnused(tp);
}

void OffsetStore::SetPending(const TopicPartition& tp, ProducerId producer, CommittedOffset offset,
                             Offset written_at) {
  Topic::Pending& pending = TopicOf(tp.topic).in_flight()[tp.partition].pending[producer];
  pending.charge.Set(sizeof pending + 4 * kOffsetNodeBytes + tp.topic.size() +
                     offset.metadata.size());
  pending.offset = std::move(offset);
  pending.written_at = written_at;
  transactions_[producer].insert(tp);
}

// Log compaction leaves only the last record of a partition, whatever its marker says. So the order
// of the records decides here, too, and not that of the markers.
void OffsetStore::CommitTransaction(ProducerId producer) {
  const auto transaction = transactions_.extract(producer);
  if (transaction.empty()) return;
  for (const TopicPartition& tp : transaction.mapped()) {
    Topic& topic = TopicOf(tp.topic);
    Topic::Pending pending =
        std::move(topic.in_flight()[tp.partition].pending.extract(producer).mapped());
    if (!topic.IsWrittenAfter(tp.partition, pending.written_at)) {
      topic.Set(tp.partition, std::move(pending.offset), pending.written_at);
    }
    DropIfUnused(tp);
  }
}

void OffsetStore::AbortTransaction(ProducerId producer) {
  const auto transaction = transactions_.extract(producer);
  if (transaction.empty()) return;
  for (const TopicPartition& tp : transaction.mapped()) {
    TopicOf(tp.topic).in_flight()[tp.partition].pending.erase(producer);
    DropIfUnused(tp);
  }
}

bool OffsetStore::HasPending(const TopicPartition& tp) const {
  const Topic* const topic = FindTopic(tp.topic);
  const auto* const in_flight = topic != nullptr ? topic->FindInFlight(tp.partition) : nullptr;
  return in_flight != nullptr && !in_flight->pending.empty();
}

std::vector<ProducerId> OffsetStore::OpenTransactions() const {
  std::vector<ProducerId> producers;
  for (const auto& [producer, partitions] : transactions_) producers.push_back(producer);
  return producers;
}

std::optional<CommittedOffset> OffsetStore::Find(std::string_view topic,
                                                 PartitionId partition) const {
  const Topic* const found = FindTopic(topic);
  return found != nullptr ? found->Find(partition) : std::nullopt;
}

void OffsetStore::ForEach(const std::function<void(const std::string&, PartitionId,
                                                   const CommittedOffset&)>& visit) const {
  for (const auto& [name, topic] : topics_) {
    topic->ForEach([&](PartitionId partition, const CommittedOffset& offset) {
      visit(name, partition, offset);
    });
  }
}

std::vector<TopicPartition> OffsetStore::Partitions() const {
  std::vector<TopicPartition> partitions;
  for (const auto& [name, topic] : topics_) topic->AddPartitions(name, partitions);
  return partitions;
}

std::vector<TopicPartition> OffsetStore::PartitionsOf(const TopicNameSet& topics) const {
  std::vector<TopicPartition> partitions;
  // Through the shorter of the two: thousands of topics may be deleted, of which a group reads one.
  if (topics.size() <= topics_.size()) {
    for (const std::string& name : topics) {
      if (const Topic* const topic = FindTopic(name)) topic->AddPartitions(name, partitions);
    }
  } else {
    for (const auto& [name, topic] : topics_) {
      if (topics.contains(name)) topic->AddPartitions(name, partitions);
    }
  }
  return partitions;
}

bool OffsetStore::Has(const TopicPartition& tp) const {
  const Topic* const topic = FindTopic(tp.topic);
  return topic != nullptr &&
         (topic->IsCommitted(tp.partition) || topic->FindInFlight(tp.partition) != nullptr);
}

bool OffsetStore::HasAnyOf(const TopicNameSet& topics) const {
  if (topics.size() <= topics_.size()) {
    return std::ranges::any_of(
        topics, [this](const std::string& topic) { return topics_.contains(topic); });
  }
  return std::ranges::any_of(topics_,
                             [&topics](const auto& slots) { return topics.contains(slots.first); });
}

bool OffsetStore::IsBeingWritten(const TopicPartition& tp) const {
  const Topic* const topic = FindTopic(tp.topic);
  const auto* const in_flight = topic != nullptr ? topic->FindInFlight(tp.partition) : nullptr;
  return in_flight != nullptr && in_flight->writes > 0;
}

std::size_t OffsetStore::size() const {
  std::size_t count = 0;
  for (const auto& [name, topic] : topics_) count += topic->size();
  return count;
}

std::vector<TopicPartition> OffsetStore::Expired(const OffsetExpiryRule& rule,
                                                 std::chrono::milliseconds retention,
                                                 TimestampMs now) const {
  std::vector<TopicPartition> expired;
  if (rule.base == OffsetExpiryRule::Base::kNever) return expired;
  for (const auto& [name, topic] : topics_) {
    if (rule.kept_topics.contains(name)) continue;
    topic->ForEach([&](PartitionId partition, const CommittedOffset& offset) {
      if (topic->FindInFlight(partition) == nullptr && IsExpired(offset, rule, retention, now)) {
        expired.push_back({name, partition});
      }
    });
  }
  return expired;
}

OffsetStore::Topic& OffsetStore::TopicOf(const std::string& name) {
  const auto found = topics_.find(name);
  if (found != topics_.end()) return *found->second;
  return *topics_.emplace(name, std::make_unique<Topic>(name)).first->second;
}

const OffsetStore::Topic* OffsetStore::FindTopic(std::string_view name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : found->second.get();
}

void OffsetStore::DropIfUnused(const TopicPartition& tp) {
  Topic& topic = TopicOf(tp.topic);
  const Topic::InFlight& in_flight = topic.in_flight()[tp.partition];
  if (in_flight.writes > 0 || !in_flight.pending.empty()) return;
  topic.in_flight().erase(tp.partition);
  if (topic.empty()) topics_.erase(tp.topic);
}

}  // namespace gneiss::server
