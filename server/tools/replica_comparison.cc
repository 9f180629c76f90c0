// SPDX-License-Identifier: Apache-2.0
#include "server/tools/replica_comparison.h"

#include <algorithm>
#include <optional>
#include <random>
#include <set>
#include <unordered_map>

#include "protocol/error_codes.h"
#include "protocol/records/varint.h"
#include "protocol/replica_checks.h"

namespace gneiss::tools {
namespace {

constexpr int kComparisonsMax = 5;
// A faulty replica may have the last copy of a batch. Finding one difference reads a range 20
// times.
constexpr int kWitnessSearchesMax = 100;
constexpr std::size_t kProducersPerRangeMax = 100'000;

std::string AtOffset(std::int64_t offset) { return " at offset " + std::to_string(offset); }

ReplicaFinding FindingOfError(protocol::ErrorCode code,
                              const protocol::CheckReplicaRequest& asked) {
  using enum protocol::ErrorCode;
  using enum ReplicaFinding::Kind;
  switch (code) {
    case kCorruptMessage:
      return {kDamaged, "its log is unreadable" + (asked.to > 0 ? AtOffset(asked.from) : "")};
    case kUnsupportedVersion:
      return {kRefused, "the broker is not Gneiss 0.5.0 or later"};
    case kTopicAuthorizationFailed:
      return {kRefused, "you lack Read on the topic"};
    case kOffsetNotAvailable:
      return {kUnavailable, "the replica is behind"};
    case kNetworkException:
      return {kUnavailable, "the broker does not respond"};
    default:
      return {kUnavailable, "of " + std::string(ToString(code))};
  }
}

// One reading of the replicas. They change meanwhile, so a finding needs a second one to confirm
// it.
class ReplicaComparison {
 public:
  ReplicaComparison(const std::vector<std::int32_t>& brokers, const CheckCall& call,
                    std::size_t keys_max)
      : call_(call), keys_max_(keys_max) {
    for (const std::int32_t id : brokers) replicas_.push_back({id, replicas_.size()});
  }

  ReplicaFindings Run() && {
    for (Replica* const one : Responding()) end_ = std::max(end_, Offsets(*one).high_watermark);
    for (Replica* const one : Responding()) Ask(*one, Step::kOffsets, 0, end_);
    for (std::int64_t from = start_; from < end_;) from = CompareRange(from);
    for (Replica* const one : Responding()) CheckLastStableOffset(*one);
    for (Replica* const one : Responding()) CheckStoredProducers(*one);
    CompareLiveKeys();
    return std::move(findings_);
  }

 private:
  using Step = protocol::ReplicaCheck;
  using Response = protocol::CheckReplicaResponse;
  using OpenTransactions = std::vector<protocol::CheckReplicaRequest::OpenBefore>;
  using Kind = ReplicaFinding::Kind;

  struct Replica {
    std::int32_t broker;
    std::size_t index;
    bool has_failed = false;
    OpenTransactions open{};
  };
  // What a replica has of a range, an offset or a key.
  struct Content {
    std::int64_t offset = -1;
    std::int64_t hash = 0;
    bool operator==(const Content&) const = default;
  };
  using Contents = std::vector<Content>;  // by Replica::index
  struct ProducerVotes {
    bool is_known = false;
    std::set<std::int32_t> lacking{};
  };

  std::vector<Replica*> Responding() {
    std::vector<Replica*> responding;
    for (Replica& one : replicas_) {
      if (!one.has_failed) responding.push_back(&one);
    }
    return responding;
  }

  // Proof that a replica is wrong replaces a dispute.
  void Note(std::int32_t broker, const ReplicaFinding& finding) {
    ReplicaFinding& first = findings_.try_emplace(broker, finding).first->second;
    if (first.kind == Kind::kDisputed && finding.kind == Kind::kWrong) first = finding;
  }

  // After an error the replica is not asked again, and the response is empty and ends any loop.
  Response Ask(Replica& replica, Step step, std::int64_t from, std::int64_t to,
               const OpenTransactions& open = {}) {
    Response none;
    none.next = step == Step::kProducers ? -1 : to;
    if (replica.has_failed) return none;
    const protocol::CheckReplicaRequest request{
        {}, 0, static_cast<std::int8_t>(step), seed_, from, to, open};
    Response response = call_(replica.broker, request);
    if (response.error_code != 0) {
      replica.has_failed = true;
      Note(replica.broker,
           FindingOfError(protocol::ErrorCodeFromWire(response.error_code), request));
      return none;
    }
    if (!response.contradiction.empty())
      Note(replica.broker, {Kind::kWrong, response.contradiction});
    start_ = std::max(start_, response.local_start_offset);
    compacted_end_ = std::max(compacted_end_, response.compacted_end);
    cleaned_end_ = std::max(cleaned_end_, response.cleaned_end);
    return response;
  }
  Response Offsets(Replica& replica) { return Ask(replica, Step::kOffsets, 0, 0); }

  // The next step through the log, which follows its transactions.
  Response Advance(Replica& replica, std::int64_t from, std::int64_t to) {
    Response response = Ask(replica, Step::kBatches, from, to, replica.open);
    replica.open.clear();
    for (const auto& one : response.open_transactions)
      replica.open.push_back({one.producer_id, one.first_offset});
    return response;
  }

  // Among the replicas against which nothing has been found yet.
  bool Disagree(const Contents& contents) const {
    const Content* first = nullptr;
    for (const Replica& one : replicas_) {
      if (findings_.contains(one.broker)) continue;
      if (first == nullptr) first = &contents[one.index];
      if (*first != contents[one.index]) return true;
    }
    return false;
  }

  // Also if a faulty replica has batches that another one may lack.
  bool MayLackBatches(const Contents& digests) {
    for (const Replica* const witness : Holders(digests)) {
      const auto differs = [&](const Replica& one) {
        return !findings_.contains(one.broker) && digests[one.index] != digests[witness->index];
      };
      if (searches_ < kWitnessSearchesMax && std::ranges::any_of(replicas_, differs)) return true;
    }
    return Disagree(digests);
  }

  void Vote(const std::vector<Replica*>& voters, const Contents& contents,
            const std::string& what) {
    const auto is_in_majority = [&](const Replica* one) {
      const auto agrees = [&](auto* other) {
        return contents[other->index] == contents[one->index];
      };
      return 2 * std::ranges::count_if(voters, agrees) > std::ssize(voters);
    };
    const Kind kind = std::ranges::any_of(voters, is_in_majority) ? Kind::kWrong : Kind::kDisputed;
    for (const Replica* const one : voters) {
      if (!is_in_majority(one)) Note(one->broker, {kind, what + " differs", true});
    }
  }
  std::vector<Replica*> Holders(const Contents& contents) {
    std::vector<Replica*> holders = Responding();
    std::erase_if(holders, [&](const Replica* one) { return contents[one->index] == Content(); });
    return holders;
  }

  // As much as the first replica reads in one step. Returns where that ends.
  std::int64_t CompareRange(std::int64_t from) {
    std::optional<std::int64_t> to;
    Contents digests(replicas_.size());
    std::map<std::int64_t, ProducerVotes> producers;
    for (Replica* const one : Responding()) {
      for (std::int64_t at = from; at < to.value_or(end_);) {
        const Response response = Advance(*one, at, to.value_or(end_));
        at = response.next;
        if (!to && !one->has_failed) to = std::min(at, end_);
        digests[one->index].hash = records::AddWrapping(digests[one->index].hash, response.digest);
        CountProducers(one->broker, response, producers);
      }
    }
    if (!to) return end_;
    if (start_ > from) {  // retention has overtaken us
      for (Replica& one : replicas_) one.open.clear();
      return start_;
    }
    for (const auto& [id, votes] : producers) {
      if (!votes.is_known) continue;
      for (const std::int32_t broker : votes.lacking)
        Note(broker, {Kind::kWrong, "it has lost the state of producer " + std::to_string(id)});
    }
    if (MayLackBatches(digests)) FindDifferingBatches(from, *to);
    if (Disagree(digests)) FindSuspectKeys(from, std::min(*to, compacted_end_));
    return *to;
  }

  static void CountProducers(std::int32_t broker, const Response& response,
                             std::map<std::int64_t, ProducerVotes>& producers) {
    for (const auto& [id, has_state] : response.producers) {
      if (producers.size() >= kProducersPerRangeMax && !producers.contains(id)) continue;
      producers[id].is_known |= has_state;
      if (!has_state) producers[id].lacking.insert(broker);
    }
  }

  Contents Digests(std::int64_t from, std::int64_t to) {
    Contents digests(replicas_.size());
    for (Replica* const one : Responding()) {
      for (std::int64_t at = from; at < to;) {
        const Response response = Ask(*one, Step::kBatches, at, to);
        at = response.next;
        digests[one->index].hash = records::AddWrapping(digests[one->index].hash, response.digest);
      }
    }
    return digests;
  }

  // By bisection, in the part that no replica has compacted.
  void FindDifferingBatches(std::int64_t from, std::int64_t to) {
    for (;; ++from, ++searches_) {
      from = std::max({from, start_, compacted_end_});
      if (!MayLackBatches(Digests(from, to))) return;
      for (std::int64_t high = to; high - from > 1;) {
        const std::int64_t middle = from + (high - from) / 2;
        (MayLackBatches(Digests(from, middle)) ? high : from) = middle;
      }
      const Contents batch = Digests(from, from + 1);
      if (from < std::max(start_, compacted_end_) || !MayLackBatches(batch)) continue;
      // No majority outvotes the last copy of a batch.
      for (const Replica* const one : Responding()) {
        if (batch[one->index] == Content())
          Note(one->broker, {Kind::kWrong, "it lacks the batch" + AtOffset(from)});
      }
      if (Disagree(batch)) Vote(Holders(batch), batch, "the batch" + AtOffset(from));
    }
  }

  // Only a key with a record that some replicas lack can end up with different values.
  void FindSuspectKeys(std::int64_t from, std::int64_t end) {
    while (from < end) {
      std::int64_t to = end;
      std::map<std::int64_t, std::pair<std::int64_t, Contents>> by_offset;
      for (Replica* const one : Responding()) {
        const Response response = Ask(*one, Step::kRecords, from, to);
        to = std::min(to, response.next);
        for (const auto& record : response.records) {
          auto& [key, contents] = by_offset[record.offset];
          key = record.key_hash;
          contents.resize(replicas_.size());
          contents[one->index] = {record.offset, record.is_tombstone ? ~record.hash : record.hash};
        }
      }
      for (const auto& [offset, record] : by_offset) {
        const auto& [key, contents] = record;
        if (offset >= to || !Disagree(contents)) continue;
        Vote(Holders(contents), contents, "the record" + AtOffset(offset));
        suspects_.try_emplace(key, replicas_.size());
        if (suspects_.size() >= keys_max_) CompareLiveKeys();
      }
      from = to;
    }
  }

  template <class Visit>
  void VisitRecords(Replica& replica, std::int64_t from, std::int64_t to, Visit visit) {
    while (from < to && !suspects_.empty()) {
      const Response response = Ask(replica, Step::kRecords, from, to);
      std::ranges::for_each(response.records, visit);
      from = response.next;
    }
  }

  void ReadLiveRecords(Replica& replica, std::int64_t end) {
    VisitRecords(replica, start_, end, [&](const Response::KeyedRecord& record) {
      const auto found = suspects_.find(record.key_hash);
      if (found == suspects_.end()) return;
      found->second[replica.index] =
          record.is_tombstone ? Content() : Content{record.offset, record.hash};
      if (!record.is_tombstone || findings_.contains(replica.broker)) return;
      tombstones_[record.key_hash] = std::max(tombstones_[record.key_hash], record.offset);
    });
  }

  void CompareLiveKeys() {
    if (suspects_.empty()) return;
    std::int64_t stable = end_;
    for (Replica* const one : Responding()) {
      const std::int64_t own = Offsets(*one).last_stable_offset;
      if (!findings_.contains(one->broker)) stable = std::min(stable, own);
    }
    for (Replica* const one : Responding()) ReadLiveRecords(*one, stable);
    for (auto& [key, live] : suspects_)
      std::ranges::replace_if(
          live, [&](const Content& one) { return one.offset < start_; }, Content());
    std::erase_if(suspects_, [&](const auto& one) { return !Disagree(one.second); });
    // Compaction may have removed a record for a newer one beyond the common offset.
    for (Replica* const one : Responding()) {
      VisitRecords(*one, stable, Offsets(*one).last_stable_offset,
                   [&](const Response::KeyedRecord& record) { suspects_.erase(record.key_hash); });
    }
    std::vector<Replica*> witnesses = Responding();
    std::erase_if(witnesses, [&](const Replica* one) { return findings_.contains(one->broker); });
    std::map<std::int64_t, std::int64_t> by_offset;  // so that each reading names the same key
    for (const auto& [key, live] : suspects_) {
      std::int64_t newest = -1;
      for (const Replica* const one : witnesses) newest = std::max(newest, live[one->index].offset);
      if (newest >= 0) by_offset[newest] = key;
    }
    for (const auto& [offset, key] : by_offset) JudgeKey(witnesses, key, offset);
    suspects_.clear();
    tombstones_.clear();
  }

  // Only a vote decides between a lost record and a lost tombstone that has expired elsewhere.
  void JudgeKey(const std::vector<Replica*>& witnesses, std::int64_t key, std::int64_t newest) {
    const Contents& live = suspects_.at(key);
    const std::string what = "the live value of the key" + AtOffset(newest);
    const bool is_deleted = tombstones_[key] > newest;
    for (const Replica* const one : witnesses) {
      const std::int64_t own = live[one->index].offset;
      if (is_deleted ? own >= 0 : own < newest && (own >= 0 || newest >= cleaned_end_))
        Note(one->broker, {Kind::kWrong, what + " differs"});
    }
    if (Disagree(live)) Vote(Responding(), live, what);
  }

  // It must be where the first transaction without a marker begins.
  void CheckLastStableOffset(Replica& replica) {
    const Response before = Offsets(replica);
    const auto is_served = [&](const auto& open) {
      return open.first_offset >= start_ && open.first_offset < before.last_stable_offset;
    };
    const std::int64_t stable = before.last_stable_offset;
    const auto explains = [&](const auto& open) { return open.first_offset <= stable; };
    const bool may_begin_earlier = start_ > 0 && stable <= start_;
    if (stable < end_ && !may_begin_earlier && std::ranges::none_of(replica.open, explains))
      Note(replica.broker,
           {Kind::kWrong, "read_committed stops for no transaction" + AtOffset(stable)});
    for (std::int64_t at = end_;
         at < before.high_watermark && std::ranges::any_of(replica.open, is_served);)
      at = Advance(replica, at, before.high_watermark).next;
    if (const auto open = std::ranges::find_if(replica.open, is_served); open != replica.open.end())
      Note(replica.broker,
           {Kind::kWrong, "it serves the unfinished transaction" + AtOffset(open->first_offset)});
  }

  void CheckStoredProducers(Replica& replica) {
    for (std::int64_t id = 0; id >= 0;) id = Ask(replica, Step::kProducers, id, 0).next;
  }

  const CheckCall& call_;
  const std::size_t keys_max_;
  const std::int64_t seed_ = std::random_device()();
  std::vector<Replica> replicas_;
  std::int64_t start_ = 0;          // the highest local log start that was seen
  std::int64_t compacted_end_ = 0;  // likewise
  std::int64_t cleaned_end_ = 0;    // likewise
  int searches_ = 0;
  std::unordered_map<std::int64_t, std::int64_t> tombstones_;  // the last offset, by key hash
  std::int64_t end_ = 0;  // the highest high watermark at the beginning
  std::unordered_map<std::int64_t, Contents> suspects_;  // the live records, by key hash
  ReplicaFindings findings_;
};

}  // namespace

ReplicaFindings CompareReplicas(const std::vector<std::int32_t>& brokers, const CheckCall& call,
                                std::size_t keys_max) {
  ReplicaFindings earlier;
  for (int attempt = 1;; ++attempt) {
    const ReplicaFindings found = ReplicaComparison(brokers, call, keys_max).Run();
    ReplicaFindings confirmed = found;
    for (auto& [broker, finding] : confirmed) {
      if (finding.differs() && !(earlier.contains(broker) && earlier.at(broker) == finding))
        finding = {ReplicaFinding::Kind::kUnavailable, "each reading found another difference"};
    }
    if (confirmed == found || attempt == kComparisonsMax) return confirmed;
    earlier = found;
  }
}

}  // namespace gneiss::tools
