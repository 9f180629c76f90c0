// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/upstream.h"

#include <utility>

#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/forward/forwarder.h"
#include "server/upstream/led_links.h"
#include "server/upstream/topics/linked_topics.h"

namespace gneiss::server {

Upstream::Upstream(UpstreamConfig config, Broker& broker, OffsetsClient& offsets, PeerCalls* peers)
    : client_(std::make_unique<UpstreamClient>(std::move(config), broker.cluster_id())) {
  topics_ = std::make_unique<LinkedTopics>(LinkedTopicParts{.client = *client_,
                                                            .controller = broker.controller(),
                                                            .metadata = broker.metadata(),
                                                            .partitions = broker.partitions(),
                                                            .self = broker.config().node_id,
                                                            .peers = peers});
  forwarder_ = std::make_unique<Forwarder>(*client_, offsets, broker.metadata());
  led_ = std::make_unique<LedLinks>(broker.metadata(), broker.partitions());
}

Upstream::~Upstream() { Stop(); }

void Upstream::Start() {
  is_running_ = true;
  client_->Start();
  led_->Start([this](const std::vector<PartitionPtr>& led) { forwarder_->SetLedPartitions(led); });
  topics_->Start();
}

void Upstream::Stop() {
  if (!std::exchange(is_running_, false)) return;
  led_->Stop();
  client_->Stop();
  forwarder_->Stop();
  topics_->Stop();
}

}  // namespace gneiss::server
