// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/base/address_text.h"
#include "server/net/client/peer_connection.h"
#include "server/net/client/quorum_calls.h"

namespace gneiss::server {

// ActiveController knows which controller of the quorum leads it, for all who have calls for it.
// An address proves nothing, since another cluster may have it by now: every connection is checked
// against the cluster id.
// Threads: any.
class ActiveController {
 public:
  struct Found {
    BrokerId id{-1};
    HostPort address;
  };

  // `bootstrap`: controller.quorum.bootstrap.servers, or the voters' addresses; not empty.
  // `voters`: controller.quorum.voters, whose addresses win over the advertised ones.
  ActiveController(std::vector<HostPort> bootstrap, PeerOptions options,
                   std::map<BrokerId, HostPort> voters = {})
      : options_(std::move(options)),
        bootstrap_(std::move(bootstrap)),
        voters_(std::move(voters)),
        servers_(bootstrap_) {}

  // Asks the quorum unless it is known, again and again: kTimedOut at the deadline, with a sentence
  // that says what the last server answered. Blocks.
  Result<Found> Find(TimePoint deadline) EXCLUDES(mutex_);

  // Asks every bootstrap server once. The address of one that belongs to another cluster, if any.
  std::optional<std::string> FindForeignServer() EXCLUDES(mutex_);

  // Opens a connection. A controller that has just been forgotten is not waited for. Blocks.
  Result<std::unique_ptr<PeerConnection>> Connect(const HostPort& address, PeerOptions options)
      EXCLUDES(mutex_);
  // Whether no active controller is known, and most of several bootstrap servers cannot be reached.
  bool HasLostMajority() const EXCLUDES(mutex_);

  // Whether a new connection leads to a controller of this cluster. Blocks.
  Status Verify(PeerConnection& connection) EXCLUDES(mutex_);
  // As Forget; besides, other addresses of this controller are tried until NoteReachable.
  void NoteUnreachable(const Found& found) EXCLUDES(mutex_);
  void NoteReachable(const Found& found) EXCLUDES(mutex_);

  // Somebody was told who it is.
  void Note(const Found& found) EXCLUDES(mutex_);
  // This one does not lead any more, or does not answer.
  void Forget(BrokerId id) EXCLUDES(mutex_);
  // Whether another one is known to lead.
  bool LeadsAnother(BrokerId id) const EXCLUDES(mutex_);

  // The one that was set, else the first that a controller has reported; empty before.
  std::string cluster_id() const EXCLUDES(mutex_);
  void set_cluster_id(std::string id) EXCLUDES(mutex_);
  // This node has data of the cluster, so it must not make a standalone broker start a quorum.
  void RequireExistingQuorum() { requires_quorum_ = true; }
  // Set if every server belonged to another cluster when all were last asked: the id of one of
  // these, which is empty where it is not reported.
  std::optional<std::string> foreign_cluster() const EXCLUDES(mutex_);
  // All controllers that are known by now, those that did not answer lately last.
  std::vector<HostPort> servers() const EXCLUDES(mutex_);

  // Whether this is the id of a controller, as far as the quorum has told.
  bool IsController(BrokerId id) const EXCLUDES(mutex_);

  // Whoever asks from now on is told kShuttingDown.
  void Stop() EXCLUDES(mutex_);

 private:
  // The last connection attempts to one server.
  struct Contact {
    HostPort server;
    std::optional<HostPort> numeric_address{};
    std::optional<TimePoint> lost_at{};  // the first Forget since it was last reached
    bool has_failed = false;
  };

  Contact& ContactOf(const HostPort& server) REQUIRES(mutex_);
  bool is_stopped() const EXCLUDES(mutex_);
  std::optional<Found> known() const EXCLUDES(mutex_);
  Result<Found> Ask(const HostPort& server) EXCLUDES(mutex_);
  Result<QuorumView> View(PeerConnection& connection) EXCLUDES(mutex_);
  Result<Found> TakeIn(QuorumView view) EXCLUDES(mutex_);
  bool IsUnreachable(const HostPort& address) const EXCLUDES(mutex_);
  void PutLast(const HostPort& server) REQUIRES(mutex_);
  bool Pause(TimePoint deadline) EXCLUDES(mutex_);  // false: the time is up, or Stop was called

  const PeerOptions options_;
  const std::vector<HostPort> bootstrap_;
  const std::map<BrokerId, HostPort> voters_;
  std::atomic<bool> may_describe_ = true;  // until DescribeCluster has been denied
  std::atomic<bool> requires_quorum_ = false;
  mutable Mutex mutex_;
  CondVar changed_;
  std::optional<Found> found_ GUARDED_BY(mutex_);
  BrokerId forgotten_ GUARDED_BY(mutex_){-1};  // the last one
  TimePoint forgotten_at_ GUARDED_BY(mutex_);
  std::vector<HostPort> servers_ GUARDED_BY(mutex_);
  std::set<BrokerId> ids_ GUARDED_BY(mutex_);  // of all of them
  std::string cluster_id_ GUARDED_BY(mutex_);
  std::vector<HostPort> unreachable_ GUARDED_BY(mutex_);           // the last few
  std::map<std::string, std::string> foreign_ GUARDED_BY(mutex_);  // address -> cluster id
  std::vector<Contact> contacts_ GUARDED_BY(mutex_);               // the last few
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
