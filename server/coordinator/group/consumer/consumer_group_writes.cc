// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/consumer_group_writes.h"

#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "server/coordinator/group/protocol/consumer_protocol.h"

namespace gneiss::server {
namespace {

using Kind = ConsumerGroupKey::Kind;

// Of what is gone. Kafka's brokers refuse a log in which a member's record goes before the rest of
// it, or a group's before its members.
constexpr std::array kTombstoneOrder = {Kind::kAssignment, Kind::kTarget,      Kind::kMember,
                                        Kind::kRegex,      Kind::kTargetEpoch, Kind::kEpoch};

bool IsGone(const ConsumerGroup* state, const ConsumerGroupKey& key) {
  if (state == nullptr) return true;
  switch (key.kind) {
    case Kind::kMember:
    case Kind::kTarget:
    case Kind::kAssignment:
      return state->members().Find(key.name) == nullptr;
    case Kind::kRegex:
      return !state->regexes().contains(key.name);
    case Kind::kEpoch:
    case Kind::kTargetEpoch:
      return false;
  }
  return false;
}

Result<CoordinatorRecord> Tombstone(const std::string& group, const ConsumerGroupKey& key) {
  switch (key.kind) {
    case Kind::kMember:
      return ConsumerMemberTombstone(group, key.name);
    case Kind::kTarget:
      return ConsumerMemberTargetTombstone(group, key.name);
    case Kind::kAssignment:
      return ConsumerMemberAssignmentTombstone(group, key.name);
    case Kind::kRegex:
      return ConsumerRegexTombstone(group, key.name);
    case Kind::kEpoch:
      return ConsumerEpochTombstone(group);
    case Kind::kTargetEpoch:
      return ConsumerTargetEpochTombstone(group);
  }
  return Fail(Errc::kInternal, "no such record");
}

Result<CoordinatorRecord> Value(const std::string& group, const ConsumerGroup& state,
                                const ConsumerGroupKey& key) {
  const ConsumerGroupMember* member = state.members().Find(key.name);
  switch (key.kind) {
    case Kind::kMember:
      return ConsumerMemberRecord(group, key.name, member->about);
    case Kind::kTarget:
      return ConsumerMemberTargetRecord(group, key.name, member->target);
    case Kind::kAssignment:
      return ConsumerMemberAssignmentRecord(group, key.name, member->current);
    case Kind::kRegex:
      return ConsumerRegexRecord(group, key.name, state.regexes().at(key.name));
    case Kind::kEpoch:
      return ConsumerEpochRecord(group, state.epoch());
    case Kind::kTargetEpoch:
      return ConsumerTargetEpochRecord(group, state.target_epoch());
  }
  return Fail(Errc::kInternal, "no such record");
}

// Collects records. A tombstone whose key no record can hold is for something that was never
// written.
class Encoder {
 public:
  explicit Encoder(std::size_t record_bytes_max) : record_bytes_max_(record_bytes_max) {}

  void AddTombstone(Result<CoordinatorRecord> record) {
    if (record.has_value()) encoded_.records.push_back(std::move(*record));
  }
  void AddValue(Result<CoordinatorRecord> record) {
    if (record.has_value() && record->size() <= record_bytes_max_) {
      encoded_.records.push_back(std::move(*record));
    } else {
      encoded_.is_whole = false;
    }
  }
  EncodedChanges Take() { return std::move(encoded_); }

 private:
  const std::size_t record_bytes_max_;
  EncodedChanges encoded_;
};

void AddTombstones(const std::string& group, const ConsumerGroup* state,
                   const ConsumerGroupKeys& changes, Encoder& out) {
  for (const Kind kind : kTombstoneOrder) {
    const auto first = changes.lower_bound({kind});
    for (auto key = first; key != changes.end() && key->kind == kind; ++key) {
      if (!IsGone(state, *key)) continue;
      if (kind == Kind::kEpoch) out.AddTombstone(ConsumerPartitionMetadataTombstone(group));
      out.AddTombstone(Tombstone(group, *key));
    }
  }
}

bool Fits(const Result<CoordinatorRecord>& record, std::size_t record_bytes_max) {
  return record.has_value() && record->size() <= record_bytes_max;
}

}  // namespace

GroupRecordKeys ToRecordKeys(const ConsumerGroupKeys& keys) {
  GroupRecordKeys converted;
  for (const ConsumerGroupKey& key : keys) {
    converted.insert(converted.end(),
                     GroupRecordKey{kConsumerGroupType, std::to_underlying(key.kind), key.name});
  }
  return converted;
}

ConsumerGroupKeys ToConsumerKeys(const GroupRecordKeys& keys) {
  ConsumerGroupKeys converted;
  for (const GroupRecordKey& key : keys) {
    if (key.type != kConsumerGroupType) continue;
    converted.insert(converted.end(), ConsumerGroupKey{static_cast<Kind>(key.kind), key.name});
  }
  return converted;
}

EncodedChanges EncodeChanges(const std::string& group, const ConsumerGroup* state,
                             const ConsumerGroupKeys& changes, std::size_t record_bytes_max) {
  Encoder out(record_bytes_max);
  const ConsumerGroupKey epoch{Kind::kEpoch};
  const bool has_epoch = changes.contains(epoch) && !IsGone(state, epoch);
  if (has_epoch) out.AddValue(Value(group, *state, epoch));
  AddTombstones(group, state, changes, out);
  for (const ConsumerGroupKey& key : changes) {
    if (key.kind == Kind::kEpoch || IsGone(state, key)) continue;
    out.AddValue(Value(group, *state, key));
  }
  return out.Take();
}

ConsumerGroupKeys AllKeys(const ConsumerGroup& state) {
  ConsumerGroupKeys keys{{Kind::kEpoch}, {Kind::kTargetEpoch}};
  for (const auto& [id, member] : state.members().all()) {
    for (const Kind kind : {Kind::kMember, Kind::kTarget, Kind::kAssignment}) {
      keys.insert({kind, id});
    }
  }
  for (const auto& [regex, resolved] : state.regexes()) keys.insert({Kind::kRegex, regex});
  return keys;
}

bool FitsRecord(const std::string& group, const ConsumerGroup& state,
                const ConsumerHeartbeatRequest& request, std::size_t record_bytes_max) {
  const bool says_much = request.member_epoch == kJoinEpoch || request.topic_names ||
                         request.topic_regex || request.rack_id || request.server_assignor;
  if (!says_much) return true;
  const std::string& id = request.identity.member_id;
  const ConsumerGroupMember* known = state.members().Find(id);
  ConsumerMember about = known != nullptr ? known->about : ConsumerMember();
  if (request.identity.instance_id) about.instance_id = request.identity.instance_id;
  if (request.rack_id) about.rack_id = request.rack_id;
  if (request.server_assignor) about.server_assignor = request.server_assignor;
  if (request.topic_regex) about.topic_regex = *request.topic_regex;
  if (request.topic_names) about.topic_names = ToTopicNames(*request.topic_names);
  about.client_id = request.client_id;
  about.client_host = request.client_host;
  if (known != nullptr && about == known->about) return true;  // nothing is written
  return Fits(ConsumerMemberRecord(group, id, about), record_bytes_max) &&
         Fits(ConsumerRegexTombstone(group, about.topic_regex), record_bytes_max);
}

// The topics are kept beside the metadata that they were read from.
bool FitsRecord(const std::string& group, const JoinRequest& request,
                std::size_t record_bytes_max) {
  ConsumerMember about;
  about.instance_id = request.identity.instance_id;
  about.client_id = request.client_id;
  about.client_host = request.client_host;
  about.classic = ClassicMember{request.session_timeout, request.protocols};
  if (!request.protocols.empty()) {
    const Result<ConsumerSubscription> subscription =
        ParseConsumerSubscription(request.protocols.front().metadata);
    if (subscription.has_value()) about.topic_names = ToTopicNames(subscription->fields.topics);
  }
  return Fits(ConsumerMemberRecord(group, request.identity.member_id, about), record_bytes_max);
}

void KeepToRecords(const std::string& group, const ConsumerGroup& state, ResolvedRegexes& resolved,
                   std::size_t record_bytes_max) {
  for (auto& [regex, found] : resolved) {
    if (Fits(ConsumerRegexRecord(group, regex, found), record_bytes_max)) continue;
    LOG_EVERY_T(ERROR, 10)
        << "resolved regular expression exceeds max.message.bytes of __consumer_offsets group="
        << group << " regex=" << regex << " topics=" << found.topics.size();
    const auto known = state.regexes().find(regex);
    found.topics =
        known == state.regexes().end() ? std::vector<std::string>() : known->second.topics;
  }
}

}  // namespace gneiss::server
