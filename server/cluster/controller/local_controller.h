// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/metadata_log.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/metadata_snapshots.h"
#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_fold.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server {

struct PlanInput;

// LocalController is the controller of a single node: it turns admin requests into Kafka's metadata
// records and keeps them in the local metadata log.
//
// One thread of its own takes all requests that have come in, plans them one upon the other, writes
// their records in one fsynced append, publishes the new image, runs the subscribers and answers.
// So requests that meet share an fsync, and an answered request is durable and seen by everyone.
// Its queue holds at most one request per connection, which Kafka's order of requests ensures.
// Threads: any, except Open, Subscribe, Stop and the destructor.
class LocalController final : public MetadataSource, public Controller {
 public:
  // Replays the log; an empty one begins with the records of a new cluster of one broker. `log` and
  // `config` outlive the controller. Errors are sentences for an operator: another node.id than the
  // directory's, records of a newer version, a damaged log.
  static Result<std::unique_ptr<LocalController>> Open(engine::MetadataLog& log,
                                                       const BrokerConfig& config);
  ~LocalController() override;

  // Finishes what is queued; what comes later is refused with NOT_CONTROLLER.
  void Stop();

  const std::string& cluster_id() const { return cluster_id_; }
  // Whether the removal of this topic is on record.
  bool IsRemoved(const Uuid& topic_id) const { return snapshots_.IsRemoved(topic_id); }
  // Until when it must be (see MetadataSnapshots). `may_hold` is not called after Stop.
  void SetMayHold(MetadataSnapshots::MayHold may_hold) {
    snapshots_.SetMayHold(std::move(may_hold));
  }

  MetadataImagePtr image() const override;
  void Subscribe(Subscriber subscriber) override;

  // Makes the partitions of a topic that begins as a clone: durable when it returns, and without
  // effect when the topic's records are not written afterwards. Set before the first change;
  // without it clones are refused. Errors with kInvalidArgument, kOutOfRange and kNotFound carry a
  // sentence for the client.
  using Cloner = std::function<Status(const TopicClone&)>;
  void SetCloner(Cloner cloner) { cloner_ = std::move(cloner); }

  // Runs `work` on the thread of the subscribers, unless the controller has stopped.
  void Post(Worker::Task work) { worker_.Start(std::move(work)); }

  // Takes settings of this node back that were made while it ran. Before the first change.
  Status ForgetOwnSettings(std::span<const char* const> names);

  // Binds what a change of `listeners` asks for, before it is written, and reads the key stores
  // that its settings name; what it returns is dropped afterwards. `settings` are all of the
  // broker's own. An error is a sentence for the client, and refuses the change. Set before the
  // first change; without it no socket is bound.
  using ListenerBinder = std::function<Result<std::shared_ptr<void>>(
      const std::vector<ListenerConfig>& listeners, const ConfigMap& settings)>;
  void SetListenerBinder(ListenerBinder binder) { listener_binder_ = std::move(binder); }

  void Serve(ControllerCall call, Resume done) override;
  boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override;

 private:
  struct Planned {
    std::vector<MetadataRecord> records;
    std::shared_ptr<void> held{};  // what must live until they are written
  };
  // One request in the queue. `respond` is called once; with success only after `plan`.
  struct Change {
    std::move_only_function<Planned(const MetadataImage&)> plan;
    std::move_only_function<void(const Status&)> respond;
  };

  LocalController(engine::MetadataLog& log, const BrokerConfig& config);

  Status LoadClusterId();
  Status Replay();  // the partitions are led in leader_epoch_ then
  // Checks that the log is this node's, and registers the node when it is new or has changed.
  Status Register();
  Status WriteAtStart(const std::vector<MetadataRecord>& records);
  PlanInput InputOf(const MetadataImage& image, const ControllerRequest& who) const;
  Planned PlanCall(const MetadataImage& image, const ControllerCall& call) const;

  void Enqueue(Change change) EXCLUDES(queue_mutex_);
  std::vector<Change> TakeGroup() EXCLUDES(queue_mutex_);
  void Commit(std::vector<Change> group);
  // Writes, publishes, runs the subscribers. `fold` holds what the records lead to, which remove
  // these topics.
  Status Write(const std::vector<std::string>& records, MetadataFold& fold,
               std::span<const Uuid> removed);

  engine::MetadataLog& log_;
  const BrokerConfig& config_;
  std::string cluster_id_;
  LeaderEpoch leader_epoch_{0};  // of all partitions, until the next start
  Uuid directory_id_;
  MetadataSnapshots snapshots_;
  Cloner cloner_;                        // as subscribers_
  ListenerBinder listener_binder_;       // as subscribers_
  std::vector<Subscriber> subscribers_;  // complete before the first change

  mutable Mutex image_mutex_;
  MetadataImagePtr image_ GUARDED_BY(image_mutex_);

  Mutex queue_mutex_;
  std::vector<Change> queue_ GUARDED_BY(queue_mutex_);  // the next group; one task commits it
  Worker worker_{"controller"};
};

}  // namespace gneiss::server
