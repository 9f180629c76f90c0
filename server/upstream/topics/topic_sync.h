// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/messages/describe_configs.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/metadata_cache.h"
#include "server/upstream/topics/copy_plan.h"
#include "server/upstream/topics/linked_topic_parts.h"

namespace gneiss::server {

// TopicSync makes the local metadata follow upstream's. Every call blocks, logs its problems, and
// does no harm if another thread or broker makes it too. False: something is left to retry.
// Threads: any but event loops.
class TopicSync {
 public:
  using Topics = std::span<const client::TopicPtr>;

  explicit TopicSync(LinkedTopicParts parts) : parts_(std::move(parts)) {}

  // The mode of a new topic; kLocal for an illegal name.
  UpstreamMode ModeFor(const std::string& name) const;

  // Creates the copies that are missing: in `mode`, or else as the patterns say.
  bool CreateCopies(Topics topics, std::optional<UpstreamMode> mode = std::nullopt) const;
  bool AddPartitions(Topics topics) const;
  bool CopyConfigs(Topics topics) const;
  // If upstream has deleted the source of the cache with this local id: deletes the cache with its
  // groups' offsets, and creates it anew if `topic` exists. If upstream is another cluster, nothing
  // was deleted: the cache stays, and gets `topic` as its source.
  bool ReplaceCache(const Uuid& local_id, const client::TopicPtr& topic) const;
  // Gives their mode to the local topics that upstream.forward.topics matches.
  bool LinkForwardTopics() const;
  bool SetMode(const std::string& name, UpstreamMode mode) const;

 private:
  using ConfigsByTopic = std::map<std::string, ConfigMap>;

  // Null unless the local topic is a copy of `topic`.
  std::shared_ptr<const TopicImage> FindCopy(const client::TopicMetadata& topic) const;
  bool SetSource(const client::TopicMetadata& topic) const;
  // Leaves out the topics that upstream does not know yet.
  Result<ConfigsByTopic> ReadConfigs(Topics topics) const;
  ConfigMap ConfigsToCopy(
      const protocol::DescribeConfigsResponse::DescribeConfigsResult& described) const;
  bool CreateBatch(Topics topics, const ConfigsByTopic& configs,
                   std::optional<UpstreamMode> mode) const;
  bool AlterBatch(Topics topics, const ConfigsByTopic& configs) const;
  // The configs in `current` that were copied earlier, and that upstream no longer sets.
  std::vector<std::string> RemovedConfigs(const std::string& topic, const ConfigMap& current,
                                          const ConfigMap& wanted) const EXCLUDES(mutex_);
  // Reports or resolves a problem by the controller's response.
  bool Succeeded(const std::string& action, std::int16_t error_code,
                 const std::optional<std::string>& message) const;

  const LinkedTopicParts parts_;
  mutable Mutex mutex_;
  mutable std::map<std::string, CopiedValues> copied_configs_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
