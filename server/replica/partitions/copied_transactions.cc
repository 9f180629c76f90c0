// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/copied_transactions.h"

#include <algorithm>

#include <glog/logging.h>

#include "engine/api/producer_list.h"
#include "server/base/random_producer_id.h"
#include "server/metadata/topic_config.h"
#include "server/replica/partitions/transaction_markers.h"

namespace gneiss::server {

void AbortCopiedTransactions(const Partition& partition, const Partition* before) {
  const TopicLink& link = partition.config->link;
  if (!partition.leads || !link.IsOrWasCopy() || link.IsCopy()) return;
  // Local producers have random ids. So may upstream's, but no local one has written to a copy.
  const bool all_are_copied = before != nullptr && before->config->link.IsCopy();
  for (const engine::ActiveProducer& producer : engine::CachedProducers(*partition.log)) {
    if (producer.current_txn_start_offset == kNoOffset) continue;
    if (!all_are_copied && producer.producer_id >= kRandomProducerIdMin) continue;
    const TransactionMarker marker{.producer_id = producer.producer_id,
                                   .producer_epoch = producer.producer_epoch,
                                   .coordinator_epoch = std::max(0, producer.coordinator_epoch)};
    partition.log->Append(
        MakeMarkerBatch(marker, *partition.config, Clock::System().WallMs()),
        {.as = partition.leader_epoch},
        [tp = partition.tp, id = producer.producer_id](const Result<engine::AppendResult>& done) {
          if (done) {
            LOG(WARNING) << "upstream: aborted a copied transaction partition=" << tp
                         << " producer_id=" << id;
          } else {
            LOG(ERROR) << "upstream: cannot abort a copied transaction; use kafka-transactions"
                       << " partition=" << tp << " producer_id=" << id
                       << " error=" << done.error().detail;
          }
        });
  }
}

}  // namespace gneiss::server
