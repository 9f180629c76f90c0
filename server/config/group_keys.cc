// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

using enum ConfigType;

// Kafka 4.4's settings of groups, sorted by name. Their bounds, which are settings of the broker,
// are in group_config.cc.
constexpr ConfigKey kGroupKeys[] = {
    {"consumer.assignment.interval.ms", kInt, "1000", "0..", kDynamic,
     "group.consumer.assignment.interval.ms", "Minimum interval between assignments"},
    {"consumer.heartbeat.interval.ms", kInt, "5000", "1..", kDynamic,
     "group.consumer.heartbeat.interval.ms", "Heartbeat interval of members"},
    {"consumer.session.timeout.ms", kInt, "45000", "1..", kDynamic,
     "group.consumer.session.timeout.ms", "Time without heartbeats before a member is removed"},
    {"errors.deadletterqueue.copy.record.enable", kBoolean, "false", "", kDynamic,
     "errors.deadletterqueue.copy.record.enable", "Whether the dead-letter topic gets the record"},
    {"errors.deadletterqueue.topic.name", kString, "", "", kDynamic,
     "errors.deadletterqueue.topic.name",
     "The dead-letter topic of a share group; empty: an internal one for each topic"},
    {"share.assignment.interval.ms", kInt, "1000", "0..", kDynamic,
     "group.share.assignment.interval.ms", "Minimum interval between assignments"},
    {"share.auto.offset.reset", kString, "latest", "", kDynamic, "share.auto.offset.reset",
     "Initial offset: latest, earliest or by_duration:PnDTnHnMn.nS"},
    {"share.delivery.count.limit", kInt, "5", "2..", kDynamic, "group.share.delivery.count.limit",
     "How often a record is delivered at most"},
    {"share.heartbeat.interval.ms", kInt, "5000", "1..", kDynamic,
     "group.share.heartbeat.interval.ms", "Heartbeat interval of members"},
    {"share.isolation.level", kString, "read_committed", "read_committed|read_uncommitted",
     kDynamic, "share.isolation.level",
     "Whether records of open and aborted transactions are delivered"},
    {"share.partition.max.record.locks", kInt, "2000", "100..", kDynamic,
     "group.share.partition.max.record.locks", "Maximum in-flight records per partition"},
    {"share.record.lock.duration.ms", kInt, "30000", "1000..", kDynamic,
     "group.share.record.lock.duration.ms", "Duration of a record's acquisition lock"},
    {"share.renew.acknowledge.enable", kBoolean, "true", "", kDynamic,
     "share.renew.acknowledge.enable", "Whether members may renew acquisition locks"},
    {"share.session.timeout.ms", kInt, "45000", "1..", kDynamic, "group.share.session.timeout.ms",
     "Time without heartbeats before a member is removed"},
    {"streams.assignment.interval.ms", kInt, "1000", "0..", kDynamic,
     "group.streams.assignment.interval.ms", "Minimum interval between assignments"},
    {"streams.assignor.name", kString, "sticky", "sticky", kDynamic, "group.streams.assignors",
     "Task assignor"},
    {"streams.heartbeat.interval.ms", kInt, "5000", "1..", kDynamic,
     "group.streams.heartbeat.interval.ms", "Heartbeat interval of members"},
    {"streams.initial.rebalance.delay.ms", kInt, "3000", "0..", kDynamic,
     "group.streams.initial.rebalance.delay.ms", "How long the first assignment waits for members"},
    {"streams.num.standby.replicas", kInt, "0", "0..", kDynamic,
     "group.streams.num.standby.replicas", "Standby tasks for each task"},
    {"streams.rack.aware.assignment.tags", kList, "", "", kDynamic,
     "group.streams.rack.aware.assignment.tags",
     "Client tags that members should have; no effect on placement"},
    {"streams.session.timeout.ms", kInt, "45000", "1..", kDynamic,
     "group.streams.session.timeout.ms", "Time without heartbeats before a member is removed"},
};

constexpr ConfigKey kInternalGroupKeys[] = {
    {"consumer.assignor.offload.enable", kBoolean, "true", "", kDynamic,
     "group.consumer.assignor.offload.enable"},
    {"share.assignor.offload.enable", kBoolean, "true", "", kDynamic,
     "group.share.assignor.offload.enable"},
    {"streams.acceptable.recovery.lag", kLong, "10000", "0..", kDynamic,
     "group.streams.acceptable.recovery.lag"},
    {"streams.assignor.offload.enable", kBoolean, "true", "", kDynamic,
     "group.streams.assignor.offload.enable"},
    {"streams.num.warmup.replicas", kInt, "2", "0..", kDynamic,
     "group.streams.num.warmup.replicas"},
    {"streams.task.offset.interval.ms", kInt, "60000", "1..", kDynamic,
     "group.streams.task.offset.interval.ms"},
};

}  // namespace

std::span<const ConfigKey> GroupKeys() { return kGroupKeys; }
std::span<const ConfigKey> InternalGroupKeys() { return kInternalGroupKeys; }

}  // namespace gneiss::server
