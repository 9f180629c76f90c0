// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server::testing {

// FakeMetadata is a cluster's metadata as a test wants them.
//   FakeMetadata metadata;
//   metadata.AddBroker(2, node.port());
//   metadata.AddTopic("orders", {1, 2});  // partition 0 is led by broker 1, and 1 by broker 2
// Threads: image() any; the rest the test's.
class FakeMetadata final : public MetadataSource {
 public:
  MetadataImagePtr image() const override {
    const MutexLock lock(mutex_);
    return image_;
  }
  void Subscribe(Subscriber subscriber) override { subscribers_.push_back(std::move(subscriber)); }

  // Applies records that follow one another, and tells the subscribers.
  void Apply(const std::vector<MetadataRecord>& records) {
    for (const MetadataRecord& record : records) {
      const Status applied = fold_.Apply(next_, record);
      CHECK(applied.has_value()) << applied.error().detail;
      ++next_;
    }
    const MetadataImagePtr before = image();
    const MetadataImagePtr after = fold_.Publish();
    {
      const MutexLock lock(mutex_);
      image_ = after;
    }
    for (const Subscriber& subscriber : subscribers_) subscriber(*before, *after);
  }

  // An unfenced broker that is found on this machine, by the listener PLAINTEXT.
  void AddBroker(std::int32_t id, std::uint16_t port) {
    protocol::RegisterBrokerRecord broker;
    broker.broker_id = id;
    broker.broker_epoch = next_.value();
    broker.fenced = false;
    auto& end_point = broker.end_points.emplace_back();
    end_point.name = "PLAINTEXT";
    end_point.host = "127.0.0.1";
    end_point.port = port;
    Apply({broker});
  }

  // An unfenced broker with one log directory, whose new id is returned.
  Uuid RegisterWithNewDisk(std::int32_t id) {
    protocol::RegisterBrokerRecord broker;
    broker.broker_id = id;
    broker.broker_epoch = next_.value();
    broker.fenced = false;
    broker.log_dirs = {Uuid::Random()};
    Apply({broker});
    return broker.log_dirs.front();
  }

  // `leaders`: of its partitions, which have no other replica.
  void AddTopic(const std::string& name, const std::vector<std::int32_t>& leaders) {
    protocol::TopicRecord topic;
    topic.name = name;
    topic.topic_id = Uuid::Random();
    std::vector<MetadataRecord> records{topic};
    for (const std::int32_t leader : leaders) {
      protocol::PartitionRecord partition;
      partition.topic_id = topic.topic_id;
      partition.partition_id = static_cast<std::int32_t>(records.size() - 1);
      partition.replicas = partition.isr = {leader};
      partition.leader = leader;
      partition.leader_epoch = partition.partition_epoch = 0;
      records.emplace_back(partition);
    }
    Apply(records);
  }

 private:
  MetadataFold fold_;
  Offset next_{0};
  std::vector<Subscriber> subscribers_;
  mutable Mutex mutex_;
  MetadataImagePtr image_ GUARDED_BY(mutex_) = std::make_shared<const MetadataImage>();
};

}  // namespace gneiss::server::testing
