// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/late_request.h"

#include "server/base/internal_topic_names.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/coordinator/transaction/transaction_coordinator.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

bool MayBeLate(const RequestContext& ctx, ConnectionFences::Kind kind,
               const std::string& transactional_id, const ProducerIdentity& producer,
               const std::string& group) {
  const Broker& broker = ctx.broker();
  const bool is_of_group = kind == ConnectionFences::Kind::kOffsets;
  const std::optional<PartitionId> id = is_of_group
                                            ? broker.groups().PartitionOf(group)
                                            : broker.transactions().PartitionOf(transactional_id);
  const PartitionPtr led =
      id ? broker.partitions().Find(is_of_group ? kOffsetsTopic : kTransactionTopic, *id) : nullptr;
  if (led == nullptr || ctx.connection().number == 0) return false;
  // One producer may send the offsets of several groups, each to its own partition.
  const std::string key = is_of_group ? transactional_id + '\0' + group : transactional_id;
  return !broker.transactions().fences().Admit(
      {kind, key, producer, led->leader_epoch, ctx.connection().number, ConnectionNumbers().load()},
      broker.clock().Now());
}

}  // namespace gneiss::server
