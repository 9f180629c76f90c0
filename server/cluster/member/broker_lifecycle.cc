// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/broker_lifecycle.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/messages/unregister_broker.h"

namespace gneiss::server {
namespace {

using protocol::BrokerHeartbeatRequest;
using protocol::BrokerHeartbeatResponse;
using protocol::BrokerRegistrationResponse;
using protocol::ErrorCode;
using std::chrono::milliseconds;

constexpr milliseconds kRegistrationPause{200};
// Between heartbeats while a wish waits to be granted.
constexpr milliseconds kEagerPause{20};
// Controllers that are silent for longer are not about to elect one among them.
constexpr milliseconds kElectionMax{5000};
// A controller suspects a broker whose connection stays closed, and a new one has no session yet.
constexpr milliseconds kConnectionCheckInterval{100};

// A call that takes half a session leaves time for another.
PeerOptions WithinSession(PeerOptions options, const QuorumConfig& config) {
  options.timeout = std::min(options.timeout, config.session_timeout / 2);
  return options;
}

bool MayPass(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInconsistentClusterId:
    case ErrorCode::kUnsupportedVersion:
    case ErrorCode::kInvalidRegistration:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kSecurityDisabled:
    case ErrorCode::kPolicyViolation:
      return false;
    default:
      return true;
  }
}

// A heartbeat in the controller's version. Before Kafka 4.3 there are no cordons to report. Failed
// directories are never left out: the controllers would keep leadership on them.
struct HeartbeatCall {
  using Request = BrokerHeartbeatRequest;
  using Response = BrokerHeartbeatResponse;
  using Reply = Response;

  Request newest;

  std::int16_t version_max() const { return client::kAnyVersion; }
  Request Build(std::int16_t version) const {
    constexpr std::int16_t kFirstWithCordons = 2;
    Request request = newest;
    if (version < kFirstWithCordons) request.cordoned_log_dirs.reset();
    return request;
  }
  Reply Read(Response response, std::int16_t /*version*/) const { return response; }
};

}  // namespace

BrokerLifecycle::BrokerLifecycle(ActiveController& quorum, const PeerOptions& options,
                                 const QuorumConfig& config,
                                 protocol::BrokerRegistrationRequest registration,
                                 std::function<Report()> report)
    : quorum_(quorum),
      config_(config),
      registration_(std::move(registration)),
      report_(std::move(report)),
      channel_(quorum, WithinSession(options, config)) {}

BrokerLifecycle::~BrokerLifecycle() { Stop(); }

Status BrokerLifecycle::Register(LastRun last_run) {
  const TimePoint deadline = Clock::System().Now() + config_.registration_timeout;
  bool waits = false;
  while (true) {
    const auto left = std::chrono::duration_cast<milliseconds>(deadline - Clock::System().Now());
    GNEISS_ASSIGN_OR_RETURN(const ErrorCode code, TryToRegister(std::max(left, milliseconds(1))));
    if (code == ErrorCode::kNone) return {};
    if (code == ErrorCode::kDuplicateBrokerRegistration &&
        std::exchange(last_run, LastRun::kMayLive) == LastRun::kHasDied) {
      ReportDeath();
      continue;
    }
    if (!MayPass(code) || Clock::System().Now() + kRegistrationPause >= deadline) {
      refusal_ = code;
      return Fail(Errc::kInvalidArgument, WhyRefused(code));
    }
    if (!std::exchange(waits, true)) {
      LOG(INFO) << "cluster: waiting to be registered"
                << (code == ErrorCode::kDuplicateBrokerRegistration
                        ? ": this node.id has a session, of its last run or of another broker"
                        : "")
                << " answer=" << ToString(code);
    }
    if (!worker_.Sleep(kRegistrationPause))
      return Fail(Errc::kShuttingDown, "the broker is shutting down");
  }
}

// They would take it for alive, and elect nobody in its place. If this fails its session ends by
// itself.
void BrokerLifecycle::ReportDeath() {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = registration_.broker_id;
  const auto response = channel_.Call<protocol::UnregisterBrokerResponse>(
      request, config_.session_timeout / 2, ControllerChannel::Repeat::kNo);
  LOG_IF(INFO, response && response->error_code == 0)
      << "cluster: the session of this broker's previous run has been ended";
}

Result<ErrorCode> BrokerLifecycle::TryToRegister(milliseconds time_max) {
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          channel_.Call<BrokerRegistrationResponse>(registration_, time_max));
  const ErrorCode code = protocol::ErrorCodeFromWire(response.error_code);
  if (code == ErrorCode::kNone) {
    const MutexLock lock(mutex_);
    epoch_ = response.broker_epoch;
    LOG(INFO) << "cluster: registered node=" << registration_.broker_id << " epoch=" << epoch_;
  }
  return code;
}

std::string BrokerLifecycle::WhyRefused(ErrorCode code) const {
  const std::string node = "node.id=" + std::to_string(registration_.broker_id);
  switch (code) {
    case ErrorCode::kDuplicateBrokerRegistration:
      return node +
             ": another broker of this id is running in the cluster: give this one a unique id, or "
             "stop the other";
    case ErrorCode::kInconsistentClusterId:
      return "the controllers do not belong to cluster " + registration_.cluster_id +
             ": correct controller.quorum.bootstrap.servers";
    case ErrorCode::kUnsupportedVersion:
      return "the cluster uses a feature at a level that this broker does not have: run a newer "
             "version of it, or lower the feature with kafka-features downgrade";
    case ErrorCode::kClusterAuthorizationFailed:
      return "this broker is not authorized to register with the controllers: its user needs "
             "ClusterAction on the cluster, or must be one of their super.users";
    default:
      return "the controllers refuse the registration of " + node + " with " +
             std::string(ToString(code)) + ": see their log";
  }
}

void BrokerLifecycle::Start() {
  worker_.Start([this] { Run(); });
}

void BrokerLifecycle::Run() {
  while (WaitForHeartbeat()) {
    const auto response =
        channel_.Call(HeartbeatCall{MakeHeartbeat()}, config_.session_timeout / 2);
    if (!response) {
      NoteSilence(response.error());
    } else if (response->error_code == 0) {
      Note(*response);
    } else {
      NoteRefusal(protocol::ErrorCodeFromWire(response->error_code));
    }
  }
}

bool BrokerLifecycle::WaitForHeartbeat() {
  const MutexLock lock(mutex_);
  while (!worker_.is_stopping() && !may_go_) {
    const auto left = next_heartbeat_ - Clock::System().Now();
    if (left.count() <= 0) {
      next_heartbeat_ = Clock::System().Now() + config_.heartbeat_interval;
      return true;
    }
    changed_.WaitFor(mutex_, std::min<TimePoint::duration>(left, kConnectionCheckInterval));
    if (channel_.IsStale()) next_heartbeat_ = Clock::System().Now();
  }
  return false;
}

void BrokerLifecycle::HeartbeatNow() {
  const MutexLock lock(mutex_);
  next_heartbeat_ = Clock::System().Now();
  changed_.NotifyAll();
}

BrokerHeartbeatRequest BrokerLifecycle::MakeHeartbeat() {
  Report report = report_();
  BrokerHeartbeatRequest request;
  request.broker_id = registration_.broker_id;
  request.current_metadata_offset = report.metadata.value();
  const MutexLock lock(mutex_);
  CHECK(!may_go_) << "a heartbeat after the controlled shutdown";
  request.broker_epoch = epoch_;
  request.want_fence = wanted_ == Wanted::kFenced;
  request.want_shut_down = wanted_ == Wanted::kGone;
  // Metadata say which they are, and are applied by the time that the broker wants to serve.
  if (wanted_ != Wanted::kFenced) request.cordoned_log_dirs = std::move(report.cordoned_log_dirs);
  request.offline_log_dirs = std::move(report.failed_log_dirs);
  return request;
}

void BrokerLifecycle::Note(const BrokerHeartbeatResponse& response) {
  const MutexLock lock(mutex_);
  if (!is_heard_) LOG(INFO) << "cluster: heartbeats to the controller resumed";
  is_heard_ = true;
  SetFenced(response.is_fenced);
  if (wanted_ == Wanted::kGone && response.should_shut_down) {
    may_go_ = true;
    changed_.NotifyAll();
  }
  const bool waits = wanted_ == Wanted::kGone || (wanted_ == Wanted::kServing && fenced_);
  if (waits) next_heartbeat_ = Clock::System().Now() + kEagerPause;
}

void BrokerLifecycle::NoteRefusal(ErrorCode code) {
  if (code == ErrorCode::kBrokerIdNotRegistered) {
    LOG(WARNING) << "cluster: this broker is no longer registered; registering again";
    const auto registered = TryToRegister(config_.session_timeout / 2);
    if (!registered) NoteSilence(registered.error());
    const MutexLock lock(mutex_);
    SetFenced(true);
    if (registered && *registered == ErrorCode::kNone) next_heartbeat_ = Clock::System().Now();
    return;
  }
  if (code == ErrorCode::kStaleBrokerEpoch) ExplainStaleEpoch();
  const MutexLock lock(mutex_);
  is_refused_ = true;
  if (code == ErrorCode::kStaleBrokerEpoch) {
    SetFenced(true);
  } else if (is_heard_) {
    LOG(WARNING) << "cluster: the controllers refuse heartbeats answer=" << ToString(code);
  }
  is_heard_ = false;
}

void BrokerLifecycle::ExplainStaleEpoch() {
  const std::optional<std::int64_t> registered = report_().registered_epoch;
  if (registered == epoch()) return;  // the metadata will show the cause
  const std::string node = "node " + std::to_string(registration_.broker_id);
  const std::string cause =
      registered ? "another broker has registered as " + node +
                       "; this one is superseded: stop it, or give it another node.id"
                 : node + " was unregistered while it was running: restart it to register again";
  if (std::exchange(stale_epoch_cause_, cause) != cause) LOG(ERROR) << "cluster: " << cause;
}

void BrokerLifecycle::NoteSilence(const Error& error) {
  const MutexLock lock(mutex_);
  is_refused_ = false;
  if (is_heard_ && !worker_.is_stopping()) {
    LOG(WARNING) << "cluster: no controller is reachable; still serving clients error="
                 << error.detail;
  }
  is_heard_ = false;
  next_heartbeat_ = Clock::System().Now() + kEagerPause;
  changed_.NotifyAll();
}

void BrokerLifecycle::SetFenced(bool fenced) {
  if (fenced_ == fenced) return;
  fenced_ = fenced;
  LOG(INFO) << "cluster: " << (fenced ? "fenced" : "serving")
            << " node=" << registration_.broker_id;
  changed_.NotifyAll();
}

void BrokerLifecycle::Wish(Wanted wanted) {
  {
    const MutexLock lock(mutex_);
    if (wanted_ == wanted || wanted_ == Wanted::kGone) return;
    wanted_ = wanted;
    next_heartbeat_ = Clock::System().Now();
  }
  changed_.NotifyAll();
}

bool BrokerLifecycle::WaitUntilServing(milliseconds time_max) {
  const TimePoint deadline = Clock::System().Now() + time_max;
  const MutexLock lock(mutex_);
  while (fenced_ && !worker_.is_stopping()) {
    const auto left = deadline - Clock::System().Now();
    if (left.count() <= 0) break;
    changed_.WaitFor(mutex_, left);
  }
  return !fenced_;
}

void BrokerLifecycle::Leave(milliseconds time_max) {
  Wish(Wanted::kGone);
  const TimePoint begin = Clock::System().Now();
  const MutexLock lock(mutex_);
  while (!may_go_ && !worker_.is_stopping()) {
    // Without controllers nobody else can be made a leader, and they may have been stopped first.
    const auto wait_max = is_heard_ ? time_max : std::min(time_max, kElectionMax);
    const auto left = begin + wait_max - Clock::System().Now();
    if (left.count() <= 0 || quorum_.HasLostMajority()) {
      LOG(WARNING) << "cluster: stopping before the controlled shutdown has moved all leadership";
      return;
    }
    changed_.WaitFor(mutex_, std::min<TimePoint::duration>(left, kConnectionCheckInterval));
  }
}

void BrokerLifecycle::BeginStop() {
  worker_.RequestStop();
  channel_.Stop();
  const MutexLock lock(mutex_);
  changed_.NotifyAll();
}

void BrokerLifecycle::Stop() {
  BeginStop();
  worker_.Stop();
}

std::int64_t BrokerLifecycle::epoch() const {
  const MutexLock lock(mutex_);
  return epoch_;
}

bool BrokerLifecycle::is_heard() const {
  const MutexLock lock(mutex_);
  return is_heard_;
}

bool BrokerLifecycle::reaches_controller() const {
  const MutexLock lock(mutex_);
  return is_heard_ || is_refused_;
}

bool BrokerLifecycle::is_serving() const {
  const MutexLock lock(mutex_);
  return !fenced_;
}

}  // namespace gneiss::server
