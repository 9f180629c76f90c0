// SPDX-License-Identifier: Apache-2.0
#include "server/internal_client/request_sender.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <glog/logging.h>

#include "server/internal_client/local_requests.h"
#include "server/internal_client/remote_request.h"
#include "server/cluster/member/peer_calls.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

// A longer throttle time fails the call, so that one user cannot occupy the callers' threads.
constexpr std::chrono::milliseconds kThrottleWaitMax{200};
// Likewise, calls to a broker fail at once for this long after one has timed out.
constexpr std::chrono::seconds kSilentBrokerBackoff{10};

}  // namespace

RequestSender::RequestSender(Broker& broker, LiveTasks& tasks, PeerCalls* peers, HostPort address)
    : broker_(broker),
      peers_(peers),
      local_(std::make_unique<LocalRequests>(broker, tasks, std::move(address))) {}

RequestSender::~RequestSender() = default;

BrokerId RequestSender::self() const { return broker_.config().node_id; }

Result<ResponseBody> RequestSender::Send(const ClientIdentity& client, BrokerId to,
                                         const RequestToSend& request) {
  const ServedApi* const api = FindApi(ServedApis(), request.api_key);
  CHECK(api != nullptr) << "API key " << request.api_key << " is not served";
  GNEISS_RETURN_IF_ERROR(AwaitThrottle(client));
  if (to != self()) return SendRemotely(client, to, *api, request);
  const std::int16_t version = std::min(api->served.max, request.version_max);
  wire::Writer out;
  GNEISS_RETURN_IF_ERROR(request.encode(out, version));
  GNEISS_ASSIGN_OR_RETURN(SharedBytes body,
                          local_->Serve(client, *api, version, SharedBytes::Own(out.TakeString())));
  return ResponseBody{.reader = wire::Reader(std::move(body)), .version = version};
}

Result<ResponseBody> RequestSender::SendRemotely(const ClientIdentity& client, BrokerId to,
                                                 const ServedApi& api,
                                                 const RequestToSend& request) {
  const std::string name = "broker " + std::to_string(to.value());
  if (peers_ == nullptr) return Fail(Errc::kNotFound, "unknown " + name);
  {
    const MutexLock lock(mutex_);
    const auto retry = retry_at_.find(to);
    if (retry != retry_at_.end() && Clock::System().Now() < retry->second) {
      return Fail(Errc::kTimedOut, name + " does not respond");
    }
  }
  const Access access(broker_.config().authorizer, client.principal, client.host,
                      broker_.metadata().image());
  Result<ResponseBody> body =
      SendToPeer(*peers_, to, {.client = client, .access = access, .api = api, .request = request});
  if (!body && body.error().code == Errc::kTimedOut) {
    const MutexLock lock(mutex_);
    retry_at_[to] = Clock::System().Now() + kSilentBrokerBackoff;
  }
  return body;
}

void RequestSender::Throttle(const ClientIdentity& client, std::chrono::milliseconds time) {
  if (client.is_broker) return;
  const TimePoint now = Clock::System().Now();
  const MutexLock lock(mutex_);
  std::erase_if(throttled_until_, [now](const auto& entry) { return entry.second <= now; });
  TimePoint& until = throttled_until_[client.principal];
  until = std::max<TimePoint>(until, now + time);
}

Status RequestSender::AwaitThrottle(const ClientIdentity& client) {
  std::chrono::milliseconds left{0};
  {
    const MutexLock lock(mutex_);
    const auto until = throttled_until_.find(client.principal);
    if (client.is_broker || until == throttled_until_.end()) return {};
    left = std::chrono::ceil<std::chrono::milliseconds>(until->second - Clock::System().Now());
  }
  if (left > kThrottleWaitMax) {
    return Fail(Errc::kResourceExhausted,
                "quota exceeded; retry in " + std::to_string(left.count()) + " ms");
  }
  std::this_thread::sleep_for(left);
  return {};
}

void RequestSender::Stop() {
  local_->Stop();
  if (peers_ != nullptr) peers_->Stop();
}

}  // namespace gneiss::server
