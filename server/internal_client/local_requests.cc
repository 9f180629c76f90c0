// SPDX-License-Identifier: Apache-2.0
#include "server/internal_client/local_requests.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/base/loops/live_tasks.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kLocalRequestTimeout{30};

ConnectionInfo ConnectionOf(const ClientIdentity& client, const BrokerConfig& config,
                            const HostPort& address) {
  ConnectionInfo connection;
  connection.advertised = {.host = address.host, .port = address.port};
  connection.listener = config.inter_broker_listener;  // every broker has it
  connection.principal = client.principal;
  connection.client_host = "/" + client.host;
  return connection;
}

}  // namespace

// Threads: the loop; `response` under the owner's mutex.
class LocalRequests::Context final : public RequestContext {
 public:
  Context(LocalRequests& owner, const ClientIdentity& client, ApiKey key, std::int16_t version,
          std::size_t bytes)
      : owner_(owner),
        client_(client),
        connection_(ConnectionOf(client, owner.broker_.config(), owner.address_)),
        key_(key),
        version_(version),
        bytes_(bytes) {}

  std::optional<Result<SharedBytes>>& response() { return response_; }
  const std::optional<std::string>& rejection() const { return rejection_; }
  // The caller no longer waits.
  void Close() {
    is_closed_ = true;
    if (wake_) std::exchange(wake_, nullptr)();
  }

  ApiKey api_key() const override { return key_; }
  std::int16_t version() const override { return version_; }
  const std::string& client_id() const override { return client_.client_id; }
  const ConnectionInfo& connection() const override { return connection_; }
  ConnectionInfo& mutable_connection() override { return connection_; }
  RequestOrigin origin() const override {
    return client_.is_broker ? RequestOrigin::kBroker : RequestOrigin::kDirect;
  }
  TimePoint received_at() const override { return received_at_; }
  std::size_t frame_bytes() const override { return bytes_; }
  asio::any_io_executor executor() const override { return owner_.loop_.executor(); }
  ApiServer& server() const override { return owner_.broker_; }
  LoopMetrics& metrics() const override { return owner_.metrics_; }
  void CountError(std::int16_t /*code*/) override {}
  void LetNextBegin() override {}
  void SuppressResponse() override {}
  void CloseConnection(std::string reason) override { rejection_ = std::move(reason); }
  void CloseAfterResponse(std::string /*reason*/) override {}
  void Pause(std::chrono::milliseconds time) override { pause_ = std::max(pause_, time); }
  std::chrono::milliseconds pause() const override { return pause_; }
  // The request quota shares out the clients' threads, and this loop is not one of them.
  std::optional<std::chrono::nanoseconds> TakeThreadTime() override { return std::nullopt; }
  void AddThreadTime(std::chrono::nanoseconds /*time*/) override {}
  bool closed() const override { return is_closed_; }
  void OnClose(std::move_only_function<void()> wake) override {
    wake_ = std::move(wake);
    if (is_closed_) Close();
  }

 private:
  LocalRequests& owner_;
  const ClientIdentity client_;
  ConnectionInfo connection_;
  const ApiKey key_;
  const std::int16_t version_;
  const std::size_t bytes_;
  const TimePoint received_at_ = Clock::System().Now();
  std::chrono::milliseconds pause_{0};
  bool is_closed_ = false;
  std::move_only_function<void()> wake_;
  std::optional<std::string> rejection_;
  std::optional<Result<SharedBytes>> response_;
};

LocalRequests::LocalRequests(Broker& broker, LiveTasks& tasks, HostPort address)
    : broker_(broker), tasks_(tasks), address_(std::move(address)) {
  loop_.Start();
}

Result<SharedBytes> LocalRequests::Serve(const ClientIdentity& client, const ServedApi& api,
                                         std::int16_t version, SharedBytes body) {
  const auto request = std::make_shared<Context>(*this, client, api.key, version, body.size());
  const MutexLock lock(mutex_);
  if (!is_stopped_) {
    Supervise(tasks_, loop_.executor(), "internal request",
              Run(request, api.serve, std::move(body)),
              [this, request] { Complete(*request, Fail(Errc::kInternal, "the request failed")); });
  }
  const TimePoint deadline = request->received_at() + kLocalRequestTimeout;
  std::optional<Result<SharedBytes>>& response = request->response();
  while (!response && !is_stopped_ && Clock::System().Now() < deadline) {
    changed_.WaitFor(mutex_, deadline - Clock::System().Now());
  }
  if (response) return std::move(*response);
  asio::post(loop_.context(), [request] { request->Close(); });
  if (is_stopped_) return Fail(Errc::kShuttingDown, "the broker is shutting down");
  return Fail(Errc::kTimedOut, std::string(api.name) + " timed out");
}

asio::awaitable<void> LocalRequests::Run(std::shared_ptr<Context> request, ServeFunction serve,
                                         SharedBytes body) {
  wire::Writer out;
  const Status served = co_await serve(*request, wire::Reader(std::move(body)), out);
  if (const std::optional<std::string>& reason = request->rejection()) {
    Complete(*request, Fail(Errc::kInvalidArgument, *reason));
  } else if (!served) {
    Complete(*request, std::unexpected(served.error()));
  } else {
    Complete(*request, SharedBytes::Own(out.TakeString()));
  }
}

void LocalRequests::Complete(Context& request, Result<SharedBytes> response) {
  request.OnClose(nullptr);
  const MutexLock lock(mutex_);
  request.response() = std::move(response);
  changed_.NotifyAll();
}

void LocalRequests::Stop() {
  const MutexLock lock(mutex_);
  is_stopped_ = true;
  changed_.NotifyAll();
}

}  // namespace gneiss::server
