// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/upstream.h"

#include <functional>
#include <utility>

#include "server/config/topic_defaults.h"
#include "server/net/dispatch/broker.h"
#include "server/replica/partitions/cache_limit.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/copy_reads.h"
#include "server/upstream/forward/forwarder.h"
#include "server/upstream/led_links.h"
#include "server/upstream/mirror/mirror.h"
#include "server/upstream/proxy/proxy.h"
#include "server/upstream/topics/linked_topics.h"

namespace gneiss::server {

Upstream::Upstream(UpstreamConfig config, Broker& broker, OffsetsClient& offsets, PeerCalls* peers)
    : client_(std::make_unique<UpstreamClient>(std::move(config), broker.cluster_id())) {
  mirror_ = std::make_unique<Mirror>(
      *client_, offsets, broker.metadata(), broker.engine(),
      CacheBytesMax(broker.config(), broker.engine()),
      [this](const std::string& topic, const Uuid& id) { topics_->ReplaceCache(topic, id); });
  const auto progress_of = [this](const Partition& partition) {
    const CopyStatus status = mirror_->StatusOf(partition);
    return CopyProgress{status.is_stopped, status.upstream_end, status.behind_since};
  };
  const auto matches_upstream = [this](const Partition& partition) {
    const CopyStatus status = mirror_->StatusOf(partition);
    return status.is_verified && !status.is_stopped;
  };
  proxy_ = std::make_unique<Proxy>(ProxyParts{.client = *client_,
                                              .offsets = offsets,
                                              .partitions = broker.partitions(),
                                              .progress_of = progress_of});
  copies_ = std::make_unique<CopyReads>(*client_, *mirror_, proxy_->lookups());
  const auto hold_writes = [this](const Partition& partition, std::chrono::milliseconds time) {
    return proxy_->writes().promotions().Hold(partition, Clock::System().Now() + time);
  };
  topics_ = std::make_unique<LinkedTopics>(LinkedTopicParts{
      .client = *client_,
      .controller = broker.controller(),
      .metadata = broker.metadata(),
      .partitions = broker.partitions(),
      .self = broker.config().node_id,
      .peers = peers,
      .copy_positions = std::bind_front(&PositionCopier::CopyTopic, &proxy_->positions()),
      .matches_upstream = matches_upstream,
      .hold_writes = hold_writes,
      .replication_factor = TopicDefaults::Of(broker.config()).replication_factor});
  forwarder_ = std::make_unique<Forwarder>(*client_, offsets, broker.metadata());
  led_ = std::make_unique<LedLinks>(broker.metadata(), broker.partitions());
}

Upstream::~Upstream() { Stop(); }

CopySource& Upstream::copies() const { return *copies_; }

void Upstream::Start() {
  is_running_ = true;
  client_->Start();
  led_->Start([this](const std::vector<PartitionPtr>& led) {
    forwarder_->SetLedPartitions(led);
    mirror_->SetLedPartitions(led);
    proxy_->SetLedPartitions(led);
  });
  proxy_->Start();
  topics_->Start();
}

void Upstream::Stop() {
  if (!std::exchange(is_running_, false)) return;
  led_->Stop();
  client_->Stop();
  forwarder_->Stop();
  mirror_->Stop();
  copies_->Stop();
  proxy_->Stop();
  topics_->Stop();
}

}  // namespace gneiss::server
