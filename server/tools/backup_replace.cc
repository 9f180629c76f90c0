// SPDX-License-Identifier: Apache-2.0
#include "server/tools/backup_replace.h"

#include <algorithm>
#include <iostream>
#include <map>

#include "protocol/records/murmur2.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/remote_configs.h"
#include "server/tools/config_calls.h"
#include "server/tools/group_calls.h"
#include "server/tools/key_hashes.h"
#include "server/tools/record_calls.h"

namespace gneiss::tools {
namespace {

constexpr int kUploadAttemptsMax = 20;

using Offsets = std::map<TopicPartition, std::int64_t>;

Offsets OffsetsOfTopic(Cluster& cluster, const std::string& topic, std::int64_t time) {
  std::vector<TopicPartition> partitions;
  for (const Topic& described : DescribeTopics(cluster, {topic})) {
    for (const Partition& one : described.partitions) partitions.push_back({topic, one.index});
  }
  return AllOf(ListOffsets(cluster, partitions, time));
}

bool HasOpenTransaction(Cluster& cluster, const std::string& topic) {
  return std::ranges::any_of(OffsetsOfTopic(cluster, topic, kLatest), [&](const auto& one) {
    const auto& [partition, end] = one;
    const client::Fetch call{{{partition.ForCall(), Offset(end)}}, server::kReadCommitted, 1};
    return cluster.Retry([&] {
      const auto data = cluster.Call(call, cluster.LeaderOf(partition.ForCall())).partitions[0];
      Check(data.error_code);
      return data.last_stable_offset < data.high_watermark;
    });
  });
}

// By the last records of each partition. Without any keys there, Java's and librdkafka's
// partitioners cannot be told apart, and no order of a key is at stake yet.
KeyHash KeyHashOfTopic(Cluster& cluster, const std::string& topic) {
  constexpr std::int64_t kSample = 100;
  const Offsets starts = OffsetsOfTopic(cluster, topic, kEarliest);
  std::vector<std::pair<std::string, std::size_t>> keys;
  for (const auto& [partition, end] : OffsetsOfTopic(cluster, topic, kLatest)) {
    FetchedRecords sample =
        FetchRecords(cluster, partition, std::max(starts.at(partition), end - kSample));
    for (auto& [offset, record] : sample.by_offset) {
      if (record.key) keys.emplace_back(std::move(*record.key), partition.partition);
    }
  }
  return FindKeyHash(keys, starts.size());
}

std::vector<GroupMember> ConsumersOf(Cluster& cluster, const std::string& group) {
  try {
    return DescribeGroup(cluster, group).members;
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kGroupIdNotFound) throw;
    return {};  // it has ended, or is of another type
  }
}

}  // namespace

std::string DeleteNewerTopic(Cluster& cluster, BackupCalls& calls, const std::string& name) {
  std::string id = DescribeTopics(cluster, {name}).front().id.ToString();
  AlterConfig(cluster, ConfigKind::kTopic, name,
              {ConfigToSet(server::kRemoteBackupConfig, "true"),
               ConfigToSet("gneiss.remote.delete.delay.ms", "86400000"),  // it may be 0
               ConfigToSet(server::kRemoteReplacingConfig, id)});
  try {
    const auto await_upload = [&](const auto& is_done) {
      for (int attempt = 1;; ++attempt) {  // each uploads all that it can
        const auto report = calls.OnAll(protocol::BackupAction::kUpload, {name});
        const auto pending = std::ranges::find_if_not(report.partitions, is_done);
        if (pending == report.partitions.end()) return;
        if (attempt == kUploadAttemptsMax)
          throw CommandFailed(
              "The newer topic stays, since the bucket lacks records of partition " +
              std::to_string(pending->partition) + ". See gneiss backup status.");
        calls.Pause("Uploading the newer topic");
      }
    };
    // A broker that reports a backup has seen the configs.
    const auto has_backup = [](const auto& one) {
      return one.use != "none" && one.use != "unknown";
    };
    await_upload(has_backup);
    while (HasOpenTransaction(cluster, name))
      calls.Pause("Waiting for transactions in the newer topic");
    await_upload([&](const auto& one) {
      return has_backup(one) && one.gaps.empty() && one.end_offset >= one.log_end_offset;
    });
    std::cout << "Replacing the newer topic " << name << ", which the bucket keeps as " << id << "."
              << std::endl;
    DeleteTopics(cluster, {name});
    return id;
  } catch (...) {
    AlterTopicConfigs(cluster, {{name, {ConfigToDelete(server::kRemoteReplacingConfig)}}});
    throw;
  }
}

KeyHash FindKeyHash(std::span<const std::pair<std::string, std::size_t>> keys,
                    std::size_t partitions) {
  for (const KeyHash hash : {records::Murmur2, Crc32, Fnv1a}) {
    if (std::ranges::all_of(
            keys, [&](const auto& one) { return hash(one.first) % partitions == one.second; }))
      return hash;
  }
  return nullptr;
}

std::size_t AppendTopic(Cluster& cluster, const std::string& from, const std::string& to) {
  const Offsets starts = OffsetsOfTopic(cluster, from, kEarliest);
  const std::size_t count = DescribeTopics(cluster, {to}).front().partitions.size();
  const KeyHash hash = starts.size() == count ? nullptr : KeyHashOfTopic(cluster, to);
  std::size_t appended = 0, unplaced = 0;
  for (const auto& [partition, end] : OffsetsOfTopic(cluster, from, kLatest)) {
    for (std::int64_t next = starts.at(partition); next < end;) {
      FetchedRecords fetched = FetchRecords(cluster, partition, next, server::kReadCommitted);
      if (fetched.end <= next)
        throw CommandFailed(partition.ToString() + " cannot be read at offset " +
                            std::to_string(next) + ".");
      next = fetched.end;
      std::map<std::size_t, std::vector<OwnedRecord>> batches;
      for (auto& [offset, record] : fetched.by_offset) {
        const bool is_hashed = hash != nullptr && record.key;
        if (record.key && !is_hashed && starts.size() != count) ++unplaced;
        const std::size_t index =
            is_hashed ? hash(*record.key) : static_cast<std::size_t>(partition.partition);
        batches[index % count].push_back(std::move(record));
      }
      for (const auto& [index, batch] : batches)
        ProduceRecords(cluster, {to, static_cast<std::int32_t>(index)}, batch);
      appended += fetched.by_offset.size();
    }
  }
  if (unplaced > 0)
    std::cout << "The keys of " << to << " follow no known partitioner, so " << unplaced
              << " records keep the numbers of their partitions.\n";
  return appended;
}

void RejoinReaders(Cluster& cluster, const std::string& group, const std::string& topic) {
  std::vector<GroupMember> readers = ConsumersOf(cluster, group);
  std::erase_if(readers, [&](const GroupMember& member) {
    return std::ranges::count(member.assignment, topic, &TopicPartition::topic) == 0;
  });
  if (!readers.empty()) RemoveMembers(cluster, group, readers);
}

void ForgetPositions(Cluster& cluster, const std::string& group, const std::string& topic) {
  RejoinReaders(cluster, group, topic);
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, committed] : CommittedOffsets(cluster, group)) {
    if (partition.topic == topic) partitions.push_back(partition);
  }
  if (partitions.empty()) return;
  const auto has_rejoined = [](protocol::ErrorCode code) {
    return code == protocol::ErrorCode::kGroupSubscribedToTopic;
  };
  cluster.Retry({.timeout = cluster.call_time(), .is_retriable = has_rejoined}, [&] {
    if (const auto members = ConsumersOf(cluster, group); !members.empty())
      RemoveMembers(cluster, group, members);
    for (const auto& [partition, code] : DeleteOffsets(cluster, group, partitions)) Check(code);
  });
}

}  // namespace gneiss::tools
