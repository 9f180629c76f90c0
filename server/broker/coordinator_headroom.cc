// SPDX-License-Identifier: Apache-2.0
#include "server/broker/coordinator_headroom.h"

#include "server/base/internal_topic_names.h"
#include "server/coordinator/transaction/state/transaction_records.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

engine::Headroom CoordinatorHeadroom(const MetadataSource& metadata,
                                     const engine::HeadroomRequest& append) {
  using engine::Headroom;
  const auto topic = metadata.image()->FindTopic(append.topic_id);
  if (topic == nullptr) return Headroom::kNone;
  if (append.is_marker) return Headroom::kUnblocking;
  if (topic->name == kTransactionTopic && (append.is_fetched || EndsTransaction(append.records)))
    return Headroom::kUnblocking;
  if (IsInternalTopic(topic->name))
    return append.is_fetched ? Headroom::kFetchedState : Headroom::kState;
  // To reach a marker, a follower takes all records before it.
  return append.is_fetched ? Headroom::kFetchedRecords : Headroom::kNone;
}

}  // namespace gneiss::server
