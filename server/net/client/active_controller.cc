// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/active_controller.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/error_codes.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kPause{50};  // an election takes some hundred
constexpr std::size_t kUnreachableMax = 16;
constexpr std::size_t kContactsMax = 64;
// By then the others have elected a successor to a controller that has died.
constexpr std::chrono::milliseconds kQuickConnectPeriod{2500};

// A server that does not answer must not keep us from the others.
constexpr std::chrono::milliseconds kPatience{2000};

PeerOptions Impatient(PeerOptions options) {
  options.timeout = std::min(options.timeout, kPatience);
  return options;
}

bool HasAddress(const std::vector<HostPort>& addresses, const HostPort& address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

Status CheckView(const QuorumView& view) {
  if (view.is_foreign) return Fail(Errc::kInvalidArgument, "it belongs to another cluster");
  if (!view.is_denied) return {};
  return Fail(
      Errc::kInvalidArgument,
      "CLUSTER_AUTHORIZATION_FAILED: this broker's user needs ClusterAction on the cluster");
}

// A sole voter that is still standalone takes a fetch from offset 0 as a request to join. A later
// offset tells it that it has lost its log.
Status CheckRunsQuorum(PeerConnection& connection, const std::string& cluster_id) {
  const auto serves = [&](protocol::ApiKey key) {
    return std::ranges::any_of(connection.versions().api_keys, [key](const auto& api) {
      return api.api_key == std::to_underlying(key);
    });
  };
  if (serves(protocol::ApiKey::kBrokerRegistration) || serves(protocol::ApiKey::kMetadata))
    return {};
  protocol::FetchRequest request = MetadataFetch(cluster_id);
  request.topics.front().partitions.front().fetch_offset = 1;
  const auto response = connection.Call<protocol::FetchResponse>(request);
  if (response && response->error_code == ToWire(protocol::ErrorCode::kInconsistentClusterId))
    return {};  // reported as any foreign controller
  return Fail(Errc::kInvalidArgument,
              "it is a standalone broker without this cluster's metadata log; check that its data "
              "directory is mounted");
}

}  // namespace

Result<ActiveController::Found> ActiveController::Find(TimePoint deadline) {
  while (!is_stopped()) {
    Result<Found> answer = Fail(Errc::kTimedOut, "");
    for (const HostPort& server : servers()) {
      if (const std::optional<Found> present = known()) return *present;
      answer = Ask(server);
      if (answer) {
        const MutexLock lock(mutex_);
        found_ = *answer;
        changed_.NotifyAll();
        return answer;
      }
      answer.error().detail =
          HostAndPort(server.host, server.port) + ": " + std::move(answer.error().detail);
      if (!is_stopped() && Clock::System().Now() < deadline) continue;
      const MutexLock lock(mutex_);
      PutLast(server);  // or a slow one would use up the time of every search
      break;
    }
    if (!Pause(deadline) && !is_stopped()) {
      return Fail(Errc::kTimedOut,
                  "no active controller was found (" + std::move(answer.error().detail) + ")");
    }
  }
  return Fail(Errc::kShuttingDown, "the broker is shutting down");
}

Result<ActiveController::Found> ActiveController::Ask(const HostPort& server) {
  const auto connection = Connect(server, Impatient(options_));
  Result<QuorumView> view = std::unexpected(connection ? Error() : connection.error());
  if (connection) view = View(**connection);
  {
    const std::string address = HostAndPort(server.host, server.port);
    const MutexLock lock(mutex_);
    if (!view || !view->is_foreign) {
      foreign_.erase(address);
    } else if (foreign_.emplace(address, view->cluster_id).second) {
      LOG(WARNING) << "ignoring a controller of another cluster address=" << address
                   << " cluster_id=" << Quotable(view->cluster_id);
    }
    if (!view || view->is_foreign) PutLast(server);  // whoever asks next need not wait for it, too
  }
  GNEISS_RETURN_IF_ERROR(view);
  GNEISS_RETURN_IF_ERROR(CheckView(*view));
  GNEISS_ASSIGN_OR_RETURN(Found found, TakeIn(std::move(*view)));
  if (found.address == server || !IsUnreachable(found.address)) return found;
  // Behind a port mapping a controller may advertise an address that brokers cannot reach.
  if (IsQuorumLeader(**connection, cluster_id())) return Found{found.id, server};
  const MutexLock lock(mutex_);
  PutLast(server);  // the next search asks another
  return found;
}

Result<QuorumView> ActiveController::View(PeerConnection& connection) {
  if (requires_quorum_) GNEISS_RETURN_IF_ERROR(CheckRunsQuorum(connection, cluster_id()));
  if (may_describe_) {
    Result<QuorumView> view = DescribeControllers(connection, cluster_id());
    if (!view || !view->is_denied) return view;
  }
  Result<QuorumView> view = FetchQuorumLeader(connection, cluster_id());
  if (view && CheckView(*view)) may_describe_ = false;  // or the controllers log each denial
  return view;
}

std::optional<std::string> ActiveController::FindForeignServer() {
  for (const HostPort& server : bootstrap_) static_cast<void>(Ask(server));
  const MutexLock lock(mutex_);
  return foreign_.empty() ? std::nullopt : std::optional(foreign_.begin()->first);
}

Result<std::unique_ptr<PeerConnection>> ActiveController::Connect(const HostPort& address,
                                                                  PeerOptions options) {
  {
    const MutexLock lock(mutex_);
    const Contact& contact = ContactOf(address);
    if (contact.lost_at && Clock::System().Now() < *contact.lost_at + kQuickConnectPeriod) {
      options.quick_connect_to = contact.numeric_address;
    }
  }
  Result<std::unique_ptr<PeerConnection>> opened = PeerConnection::Open(address, options);
  const MutexLock lock(mutex_);
  Contact& contact = ContactOf(address);
  if (opened) contact = {.server = address, .numeric_address = (*opened)->PeerAddress()};
  contact.has_failed = !opened;
  return opened;
}

ActiveController::Contact& ActiveController::ContactOf(const HostPort& server) {
  const auto found = std::ranges::find(contacts_, server, &Contact::server);
  if (found != contacts_.end()) return *found;
  if (contacts_.size() == kContactsMax) contacts_.erase(contacts_.begin());
  return contacts_.emplace_back(Contact{.server = server});
}

bool ActiveController::HasLostMajority() const {
  const MutexLock lock(mutex_);
  const auto failed = std::ranges::count_if(contacts_, [this](const Contact& contact) {
    return contact.has_failed && HasAddress(bootstrap_, contact.server);
  });
  return !found_ && failed > 1 && 2 * failed > std::ssize(bootstrap_);
}

Status ActiveController::Verify(PeerConnection& connection) {
  GNEISS_ASSIGN_OR_RETURN(const QuorumView view, View(connection));
  return CheckView(view);
}

Result<ActiveController::Found> ActiveController::TakeIn(QuorumView view) {
  for (const auto& [id, address] : voters_) view.addresses[id] = address;
  const MutexLock lock(mutex_);
  if (cluster_id_.empty()) cluster_id_ = view.cluster_id;
  std::optional<Found> found;
  std::vector<HostPort> named = bootstrap_;
  for (const auto& [id, address] : view.addresses) {
    if (!HasAddress(servers_, address)) servers_.push_back(address);
    named.push_back(address);
    ids_.insert(id);
    if (id == view.leader) found = {id, address};
  }
  if (!found) return Fail(Errc::kNotFound, "it knows of no active controller");
  if (may_describe_) {
    std::erase_if(servers_, [&named](const HostPort& known) { return !HasAddress(named, known); });
  }
  // The others name one that has died until they have missed it for a while.
  if (found->id == forgotten_ && Clock::System().Now() < forgotten_at_ + kPause) {
    return Fail(Errc::kNotFound, "the active controller that it reports has not responded");
  }
  return *found;
}

void ActiveController::PutLast(const HostPort& server) {
  const auto place = std::ranges::find(servers_, server);
  if (place != servers_.end()) std::rotate(place, place + 1, servers_.end());
}

bool ActiveController::Pause(TimePoint deadline) {
  const TimePoint end = std::min(deadline, Clock::System().Now() + kPause);
  const MutexLock lock(mutex_);
  while (!stopped_ && !found_) {
    const auto left = end - Clock::System().Now();
    if (left.count() <= 0) break;
    changed_.WaitFor(mutex_, left);
  }
  return !stopped_ && (found_ || Clock::System().Now() < deadline);
}

bool ActiveController::is_stopped() const {
  const MutexLock lock(mutex_);
  return stopped_;
}

std::optional<ActiveController::Found> ActiveController::known() const {
  const MutexLock lock(mutex_);
  return stopped_ ? std::nullopt : found_;
}

void ActiveController::Note(const Found& found) {
  const MutexLock lock(mutex_);
  const auto voter = voters_.find(found.id);
  found_ = {found.id, voter == voters_.end() ? found.address : voter->second};
  changed_.NotifyAll();
}

void ActiveController::Forget(BrokerId id) {
  const MutexLock lock(mutex_);
  if (!found_ || found_->id != id) return;
  PutLast(found_->address);
  Contact& contact = ContactOf(found_->address);
  if (!contact.lost_at) contact.lost_at = Clock::System().Now();
  found_.reset();
  forgotten_ = id;
  forgotten_at_ = Clock::System().Now();
}

void ActiveController::NoteUnreachable(const Found& found) {
  Forget(found.id);
  const MutexLock lock(mutex_);
  if (HasAddress(unreachable_, found.address)) return;
  if (unreachable_.size() == kUnreachableMax) unreachable_.erase(unreachable_.begin());
  unreachable_.push_back(found.address);
}

void ActiveController::NoteReachable(const Found& found) {
  const MutexLock lock(mutex_);
  std::erase(unreachable_, found.address);
}

bool ActiveController::IsUnreachable(const HostPort& address) const {
  const MutexLock lock(mutex_);
  return HasAddress(unreachable_, address);
}

bool ActiveController::LeadsAnother(BrokerId id) const {
  const MutexLock lock(mutex_);
  return found_ && found_->id != id;
}

bool ActiveController::IsController(BrokerId id) const {
  const MutexLock lock(mutex_);
  return ids_.contains(id);
}

std::string ActiveController::cluster_id() const {
  const MutexLock lock(mutex_);
  return cluster_id_;
}

void ActiveController::set_cluster_id(std::string id) {
  const MutexLock lock(mutex_);
  cluster_id_ = std::move(id);
}

std::optional<std::string> ActiveController::foreign_cluster() const {
  const MutexLock lock(mutex_);
  if (foreign_.size() < servers_.size()) return std::nullopt;
  return foreign_.begin()->second;
}

std::vector<HostPort> ActiveController::servers() const {
  const MutexLock lock(mutex_);
  return servers_;
}

void ActiveController::Stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  changed_.NotifyAll();
}

}  // namespace gneiss::server
