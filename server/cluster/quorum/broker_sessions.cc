// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/broker_sessions.h"

#include <algorithm>

#include "server/cluster/controller/features.h"

namespace gneiss::server {
namespace {

// A Gneiss broker that is alive replaces a closed connection within this time.
constexpr TickTime kReconnectGrace{300};
// What a backdated session has left at least, to find the new active controller.
constexpr TickTime kBackdatedSessionMin{3000};

bool IsGneissBroker(const BrokerImage& broker) {
  return std::ranges::any_of(
      broker.features, [](const auto& feature) { return feature.name == kUncleanRecoveryFeature; });
}

bool HasSameListeners(const BrokerImage& broker,
                      const protocol::BrokerRegistrationRequest& request) {
  return std::ranges::all_of(request.listeners, [&broker](const auto& listener) {
    const auto* const known = FindEndPoint(broker, listener.name);
    return known != nullptr && known->host == listener.host && known->port == listener.port;
  });
}

}  // namespace

BrokerSessions::BrokerSessions(const MetadataImage& image, TickTime timeout, TickTime now)
    : timeout_(timeout), now_(now) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced) sessions_[id] = {.broker_epoch = broker.epoch, .expires_at = now + timeout};
  }
}

void BrokerSessions::Backdate(BrokerId broker, TickTime silence) {
  const auto found = sessions_.find(broker);
  if (found == sessions_.end()) return;
  found->second.expires_at =
      now_ + std::max(timeout_ - silence, std::min(timeout_, kBackdatedSessionMin));
}

HeartbeatFacts BrokerSessions::FactsFor(const MetadataImage& image, BrokerId broker) const {
  HeartbeatFacts facts;
  for (const auto& [id, registration] : image.brokers()) {
    const Session* const session = Find(image, id);
    if (session == nullptr || registration.fenced) continue;
    if (id == broker) facts.controlled_shutdown_offset = session->controlled_shutdown_offset;
    if (session->controlled_shutdown_offset) continue;
    const Offset offset = session->metadata_offset;
    facts.lowest_active_offset = std::min(offset, facts.lowest_active_offset.value_or(offset));
  }
  return facts;
}

void BrokerSessions::OnHeartbeat(const ReceivedHeartbeat& heartbeat, BrokerState state,
                                 Offset last_offset) {
  const protocol::BrokerHeartbeatRequest& request = heartbeat.request;
  Session& session = sessions_[BrokerId(request.broker_id)];
  std::optional<Offset> shutdown_offset;
  if (state == BrokerState::kControlledShutdown) {
    if (session.broker_epoch == request.broker_epoch)
      shutdown_offset = session.controlled_shutdown_offset;
    if (!shutdown_offset) shutdown_offset = last_offset;
  }
  session = {.broker_epoch = request.broker_epoch,
             .expires_at = state == BrokerState::kShutdownNow ? now_ - kRaftTick : now_ + timeout_,
             .connection = heartbeat.connection,
             .metadata_offset = Offset(request.current_metadata_offset),
             .controlled_shutdown_offset = shutdown_offset};
}

bool BrokerSessions::BlocksRegistration(const MetadataImage& image,
                                        const protocol::BrokerRegistrationRequest& request) const {
  const BrokerId id(request.broker_id);
  const Session* const session = Find(image, id);
  if (session == nullptr || session->expires_at < now_) return false;
  if (session->connection && !session->connection->expired()) return true;
  // Only the last act of a clean shutdown records this epoch.
  if (request.previous_broker_epoch == session->broker_epoch) return false;
  // A probe cannot tell the registered process from a successor that has taken over its listeners.
  const BrokerImage& broker = *image.FindBroker(id);
  return !(StaysDisconnected(*session) && IsGneissBroker(broker) &&
           HasSameListeners(broker, request));
}

std::vector<BrokerId> BrokerSessions::Tick(const MetadataImage& image,
                                           std::span<const RaftNodeStatus> controllers,
                                           TickTime now) {
  now_ = now;
  std::erase_if(sessions_, [&](const auto& entry) { return Find(image, entry.first) == nullptr; });
  std::vector<BrokerId> disconnected;
  for (auto& [id, session] : sessions_) {
    const auto controller = std::ranges::find(controllers, id, &RaftNodeStatus::id);
    const bool is_closed = session.connection
                               ? session.connection->expired()
                               : controller != controllers.end() &&
                                     (controller->is_refusing || controller->has_closed);
    if (is_closed && !session.disconnected_at) session.disconnected_at = now;
    if (session.disconnected_at) disconnected.push_back(id);
  }
  return disconnected;
}

std::vector<BrokerSessions::Ended> BrokerSessions::FindEnded(const MetadataImage& image,
                                                             const BrokerProbes& probes) const {
  std::vector<Ended> ended;
  for (const auto& [id, broker] : image.brokers()) {
    const Session* const session = Find(image, id);
    if (session == nullptr) continue;
    if (session->expires_at < now_) {
      ended.push_back({id, Cause::kTimedOut});
    } else if (StaysDisconnected(*session) && probes.IsDown(broker, *session->disconnected_at)) {
      ended.push_back({id, Cause::kProcessEnded});
    }
  }
  std::ranges::sort(ended, {},
                    [this](const Ended& one) { return sessions_.at(one.broker).expires_at; });
  return ended;
}

const BrokerSessions::Session* BrokerSessions::Find(const MetadataImage& image,
                                                    BrokerId broker) const {
  const BrokerImage* const registration = image.FindBroker(broker);
  const auto found = sessions_.find(broker);
  if (registration == nullptr || found == sessions_.end()) return nullptr;
  return found->second.broker_epoch == registration->epoch ? &found->second : nullptr;
}

bool BrokerSessions::StaysDisconnected(const Session& session) const {
  return session.disconnected_at && now_ >= *session.disconnected_at + kReconnectGrace;
}

}  // namespace gneiss::server
