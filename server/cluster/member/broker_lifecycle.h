// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"
#include "protocol/error_codes.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "server/config/broker_config.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// BrokerLifecycle is this broker's part in how the controllers see it: it registers, lives as long
// as heartbeats come, is fenced (nobody is sent to it, and it leads nothing) until it asks to
// serve, and says when it wants to go, so that leadership moves away first.
//
// Heartbeats come from a thread of their own, for nothing may hold them up. When no controller is
// to be reached the broker goes on as it was: nobody can be elected in its place meanwhile.
// Threads: any, except Register and Start, which come first, one after the other.
class BrokerLifecycle {
 public:
  // What heartbeats tell besides.
  struct Report {
    Offset metadata;  // up to where the metadata log is applied
    std::vector<Uuid> cordoned_log_dirs;
    std::vector<Uuid> failed_log_dirs{};  // leadership of what lies there is to move away
    std::optional<std::int64_t> registered_epoch = -1;  // by the metadata; none: unregistered
  };

  // `quorum` and what `report` uses outlive it.
  BrokerLifecycle(ActiveController& quorum, const PeerOptions& options, const QuorumConfig& config,
                  protocol::BrokerRegistrationRequest registration, std::function<Report()> report);
  ~BrokerLifecycle();  // as Stop
  BrokerLifecycle(const BrokerLifecycle&) = delete;
  BrokerLifecycle& operator=(const BrokerLifecycle&) = delete;

  // Blocks until the controllers have taken the broker, or for registration_timeout, as long as
  // another one with its id lives: the last run of this one may have ended without a word. If it is
  // certain to have died the controllers hear so, and nobody waits for the end of its session.
  // Errors are sentences for an operator.
  enum class LastRun : std::uint8_t { kMayLive, kHasDied };
  Status Register(LastRun last_run = LastRun::kMayLive) EXCLUDES(mutex_);
  protocol::ErrorCode refusal() const { return refusal_; }  // with which Register has failed
  void Start();  // heartbeats begin; the broker stays fenced

  // Asks to serve, or not to.
  void Serve() EXCLUDES(mutex_) { Wish(Wanted::kServing); }
  void Fence() EXCLUDES(mutex_) { Wish(Wanted::kFenced); }
  void HeartbeatNow() EXCLUDES(mutex_);
  // False: `time_max` is over.
  bool WaitUntilServing(std::chrono::milliseconds time_max) EXCLUDES(mutex_);
  // Blocks until the controllers have moved all leadership away, or for `time_max`. The broker is
  // fenced for good then.
  void Leave(std::chrono::milliseconds time_max) EXCLUDES(mutex_);
  void BeginStop() EXCLUDES(mutex_);  // does not wait
  void Stop() EXCLUDES(mutex_);

  std::int64_t epoch() const EXCLUDES(mutex_);  // of the registration; -1: there is none yet
  bool is_serving() const EXCLUDES(mutex_);
  bool is_heard() const EXCLUDES(mutex_);            // a controller takes its heartbeats
  bool reaches_controller() const EXCLUDES(mutex_);  // or at least refuses them

 private:
  enum class Wanted : std::uint8_t { kFenced, kServing, kGone };

  void Wish(Wanted wanted) EXCLUDES(mutex_);
  void ReportDeath();  // of the last run
  Result<protocol::ErrorCode> TryToRegister(std::chrono::milliseconds time_max) EXCLUDES(mutex_);
  std::string WhyRefused(protocol::ErrorCode code) const;
  void Run();
  bool WaitForHeartbeat() EXCLUDES(mutex_);  // until one is due; false: there are no more
  protocol::BrokerHeartbeatRequest MakeHeartbeat() EXCLUDES(mutex_);
  void Note(const protocol::BrokerHeartbeatResponse& response) EXCLUDES(mutex_);
  void NoteRefusal(protocol::ErrorCode code) EXCLUDES(mutex_);
  void ExplainStaleEpoch() EXCLUDES(mutex_);
  void NoteSilence(const Error& error) EXCLUDES(mutex_);
  void SetFenced(bool fenced) REQUIRES(mutex_);

  const ActiveController& quorum_;
  const QuorumConfig config_;
  const protocol::BrokerRegistrationRequest registration_;
  const std::function<Report()> report_;
  ControllerChannel channel_;

  mutable Mutex mutex_;
  CondVar changed_;
  std::int64_t epoch_ GUARDED_BY(mutex_) = -1;
  Wanted wanted_ GUARDED_BY(mutex_) = Wanted::kFenced;
  bool fenced_ GUARDED_BY(mutex_) = true;
  bool may_go_ GUARDED_BY(mutex_) = false;
  bool is_heard_ GUARDED_BY(mutex_) = true;     // by a controller, as far as we know
  bool is_refused_ GUARDED_BY(mutex_) = false;  // the latest heartbeat that failed
  TimePoint next_heartbeat_ GUARDED_BY(mutex_);
  protocol::ErrorCode refusal_ = protocol::ErrorCode::kNone;
  std::string stale_epoch_cause_;  // as last logged by `worker_`
  Worker worker_{"heartbeats"};
};

}  // namespace gneiss::server
