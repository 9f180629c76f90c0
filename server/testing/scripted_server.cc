// SPDX-License-Identifier: Apache-2.0
#include "server/testing/scripted_server.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <set>
#include <stdexcept>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/post.hpp>

#include "protocol/base/big_endian.h"
#include "protocol/base/mutex.h"
#include "server/base/loops/work_queues.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server::testing {
namespace {

constexpr std::chrono::seconds kPatience{10};

}  // namespace

// What the handlers do, and what they have done. The gates belong to the loop.
struct ScriptedServer::Script {
  struct Gate {
    bool open = false;
    LoopEvent opened;
  };
  std::map<std::int32_t, Gate> gates;

  Mutex mutex;
  CondVar changed;
  std::vector<std::int32_t> started GUARDED_BY(mutex);
  std::optional<std::weak_ptr<const void>> pinned GUARDED_BY(mutex);  // by the last kLarge
  std::set<std::int32_t> released GUARDED_BY(mutex);
  std::map<std::int32_t, std::thread::id> threads GUARDED_BY(mutex);

  void Start(std::int32_t token) {
    MutexLock lock(mutex);
    started.push_back(token);
    threads[token] = std::this_thread::get_id();
    changed.NotifyAll();
  }
  void AwaitRelease(std::int32_t token) {
    MutexLock lock(mutex);
    while (!released.contains(token) && changed.WaitFor(mutex, kPatience)) continue;
  }
};

namespace {

// A broker that has nothing but the script: handlers reach it through their context.
class ScriptBroker final : public Broker {
 public:
  ScriptBroker(void* script, Clock& clock) : script_(script), quotas_({}, clock) {}
  void* script() const { return script_; }

  const BrokerConfig& config() const override { return Absent<const BrokerConfig>(); }
  const std::string& cluster_id() const override { return Absent<const std::string>(); }
  Clock& clock() const override { return Clock::System(); }
  engine::Engine& engine() const override { return Absent<engine::Engine>(); }
  MetadataSource& metadata() const override { return Absent<MetadataSource>(); }
  Controller& controller() const override { return Absent<Controller>(); }
  DeletedNames& deleted_names() const override { return Absent<DeletedNames>(); }
  PartitionTable& partitions() const override { return Absent<PartitionTable>(); }
  GroupCoordinator& groups() const override { return Absent<GroupCoordinator>(); }
  FetchMemoryBudget& fetch_memory() const override { return Absent<FetchMemoryBudget>(); }
  FetchSessionCache& fetch_sessions() const override { return Absent<FetchSessionCache>(); }
  ProducerIdAllocator& producer_ids() const override { return Absent<ProducerIdAllocator>(); }
  ClientTelemetry& telemetry() const override { return Absent<ClientTelemetry>(); }
  WorkQueues& queues() const override { return queues_; }
  TransactionMarkers& transaction_markers() const override { return Absent<TransactionMarkers>(); }
  ShareCoordinator& share_coordinator() const override { return Absent<ShareCoordinator>(); }
  SharePartitionManager& share_partitions() const override {
    return Absent<SharePartitionManager>();
  }
  SharePersister& share_persister() const override { return Absent<SharePersister>(); }
  TransactionCoordinator& transactions() const override { return Absent<TransactionCoordinator>(); }
  ClientQuotas& quotas() const override { return quotas_; }

 private:
  template <class T>
  static T& Absent() {
    throw std::logic_error("a scripted handler asked for a part of the broker");
  }

  void* script_;
  mutable ClientQuotas quotas_;
  mutable WorkQueues queues_{{"data"}};
};

template <class Script>
Script& ScriptOf(RequestContext& ctx) {
  return *static_cast<Script*>(static_cast<ScriptBroker&>(ctx.broker()).script());
}

template <class Script>
asio::awaitable<void> AwaitGate(RequestContext& ctx, std::int32_t token) {
  auto& gate = ScriptOf<Script>(ctx).gates[token];
  ctx.OnClose([&gate] { gate.opened.Notify(); });
  while (!gate.open && !ctx.closed()) co_await gate.opened.Wait();
}

template <class Script>
asio::awaitable<Status> ServeGated(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  if (token == kGivenUpToken) {
    ScriptOf<Script>(ctx).Start(token);
    ctx.CloseConnection("scripted break");
    co_return Status();
  }
  if (ctx.api_key() == ApiKey::kProduce) ctx.LetNextBegin();
  ScriptOf<Script>(ctx).Start(token);
  co_await AwaitGate<Script>(ctx, token);
  out.WriteInt32(token);
  co_return in.status();
}

template <class Script>
asio::awaitable<Status> ServeTaken(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  in = wire::Reader(SharedBytes());
  ctx.LetNextBegin();
  ScriptOf<Script>(ctx).Start(token);
  co_await AwaitGate<Script>(ctx, token);
  out.WriteInt32(token);
  co_return Status();
}

template <class Script>
asio::awaitable<Status> ServeEcho(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  if (in.ok()) ScriptOf<Script>(ctx).Start(token);
  out.WriteInt32(token);
  out.WriteRaw(in.ReadRaw(in.remaining()));
  co_return in.status();
}

asio::awaitable<Status> ServeThrow(RequestContext&, wire::Reader, wire::Writer&) {
  throw std::runtime_error("scripted");
  co_return Status();
}

asio::awaitable<Status> ServeSilent(RequestContext& ctx, wire::Reader, wire::Writer&) {
  ctx.SuppressResponse();
  co_return Status();
}

asio::awaitable<Status> ServePausing(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  ctx.Pause(std::chrono::milliseconds(token));
  out.WriteInt32(token);
  co_return in.status();
}

template <class Script>
asio::awaitable<Status> ServeBusy(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  if (ctx.LeaveLoop()) co_return Status();
  ScriptOf<Script>(ctx).Start(token);
  ScriptOf<Script>(ctx).AwaitRelease(token);
  out.WriteInt32(token);
  co_return in.status();
}

template <class Script>
asio::awaitable<Status> ServeSlow(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const std::int32_t token = in.ReadInt32();
  ScriptOf<Script>(ctx).Start(token);
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(token);
  while (std::chrono::steady_clock::now() < end) continue;
  out.WriteInt32(token);
  co_return in.status();
}

asio::awaitable<Status> ServeBreak(RequestContext& ctx, wire::Reader, wire::Writer&) {
  ctx.CloseConnection("scripted break");
  co_return Status();
}

template <class Script>
asio::awaitable<Status> ServeLarge(RequestContext& ctx, wire::Reader in, wire::Writer& out) {
  const auto size = static_cast<std::size_t>(in.ReadInt32());
  const SharedBytes bytes = SharedBytes::Own(std::string(size, 'x'));
  Script& script = ScriptOf<Script>(ctx);
  {
    MutexLock lock(script.mutex);
    script.pinned = bytes.owner();
  }
  out.WriteRecords(wire::Form::kClassic, wire::Records(bytes));
  co_return in.status();
}

asio::awaitable<Status> ServeAdvertised(RequestContext& ctx, wire::Reader, wire::Writer& out) {
  const Endpoint& endpoint = ctx.connection().advertised;
  out.WriteString(wire::Form::kClassic, endpoint.host);
  out.WriteInt32(endpoint.port);
  co_return Status();
}

constexpr std::int16_t kNeverFlexible = 32767;

constexpr ServedApi Api(Scripted key, ServeFunction serve) {
  return {.key = static_cast<ApiKey>(key),
          .name = "Scripted",
          .served = {0, 3},
          .advertised = {0, 3},
          .first_flexible = kNeverFlexible,
          .serve = serve};
}

template <class Script>
constexpr std::array kApis = {
    Api(Scripted::kGatedProduce, &ServeGated<Script>),
    Api(Scripted::kGated, &ServeGated<Script>),
    Api(Scripted::kEcho, &ServeEcho<Script>),
    Api(Scripted::kThrow, &ServeThrow),
    Api(Scripted::kSilent, &ServeSilent),
    Api(Scripted::kBreak, &ServeBreak),
    Api(Scripted::kLarge, &ServeLarge<Script>),
    Api(Scripted::kAdvertised, &ServeAdvertised),
    Api(Scripted::kPausing, &ServePausing),
    Api(Scripted::kBusy, &ServeBusy<Script>),
    Api(Scripted::kSlow, &ServeSlow<Script>),
    Api(Scripted::kTaken, &ServeTaken<Script>),
};

}  // namespace

ScriptedServer::ScriptedServer(ScriptedOptions options)
    : script_(std::make_unique<Script>()),
      broker_(std::make_unique<ScriptBroker>(script_.get(), *options.clock)),
      complaints_(Clock::System()),
      loop_("loop", kApis<Script>),
      work_loops_(tasks_, kApis<Script>, {.memory = options.response_memory.get()}),
      counts_(options.quotas),
      services_{.server = *broker_,
                .clock = *options.clock,
                .apis = kApis<Script>,
                .request_memory = std::make_shared<MemoryBudget>(options.request_memory),
                .response_copy_memory = std::make_shared<MemoryBudget>(options.copy_memory),
                .complaints = complaints_,
                .tasks = tasks_,
                .limits = options.limits,
                .work_loops = options.work_loops ? &work_loops_ : nullptr,
                .response_memory = options.response_memory},
      listeners_({.loops = {&loop_},
                  .counts = counts_,
                  .services = services_,
                  .options = [advertised = options.advertised](const ListenerConfig& listen,
                                                               const ConfigMap&) {
                    return ListenerOptions{.listen = listen,
                                           .advertised = advertised,
                                           .backlog = 128,
                                           .send_buffer_bytes = {},
                                           .receive_buffer_bytes = {}};
                  }}) {
  const std::vector<ListenerConfig> listen{
      {"PLAINTEXT", SecurityProtocol::kPlaintext, options.host, options.port}};
  const Result<ListenerSet::Listeners> bound = listeners_.Bind(listen);
  if (!bound) throw std::runtime_error(bound.error().detail);
  listeners_.Become(listen);
  listeners_.Start();
  work_loops_.Start();
  loop_.connections.StartSweeping(loop_.loop.context(), services_);
  loop_.loop.Start();
}

ScriptedServer::~ScriptedServer() { Stop(); }

ClientQuotas& ScriptedServer::client_quotas() { return broker_->quotas(); }

bool ScriptedServer::Stop() {
  if (std::exchange(stopped_, true)) return true;
  listeners_.Close();
  asio::post(loop_.loop.context(), [this] { loop_.connections.CloseAll(); });
  const bool clean = tasks_.WaitForNone(kPatience);
  work_loops_.Stop();
  broker_->queues().Join();
  loop_.loop.Stop();
  return clean;
}

void ScriptedServer::AwaitStarted(std::int32_t token) {
  const auto give_up = std::chrono::steady_clock::now() + kPatience;
  MutexLock lock(script_->mutex);
  while (std::ranges::find(script_->started, token) == script_->started.end()) {
    if (std::chrono::steady_clock::now() > give_up) throw std::runtime_error("never started");
    script_->changed.WaitFor(script_->mutex, kPatience);
  }
}

void ScriptedServer::Release(std::int32_t token) {
  MutexLock lock(script_->mutex);
  script_->released.insert(token);
  script_->changed.NotifyAll();
}

std::vector<std::int32_t> ScriptedServer::Started() {
  MutexLock lock(script_->mutex);
  return script_->started;
}

std::thread::id ScriptedServer::ThreadOf(std::int32_t token) {
  MutexLock lock(script_->mutex);
  return script_->threads[token];
}

void ScriptedServer::Open(std::int32_t token) {
  asio::post(loop_.loop.context(), [this, token] {
    Script::Gate& gate = script_->gates[token];
    gate.open = true;
    gate.opened.Notify();
  });
}

bool ScriptedServer::AwaitUnpinned() {
  const auto give_up = std::chrono::steady_clock::now() + kPatience;
  MutexLock lock(script_->mutex);
  while (!script_->pinned || !script_->pinned->expired()) {
    if (std::chrono::steady_clock::now() > give_up) return false;
    script_->changed.WaitFor(script_->mutex, std::chrono::milliseconds(5));
  }
  return true;
}

std::string ScriptedRequest(Scripted api, std::int32_t token, std::string_view rest) {
  wire::Writer out;
  out.WriteInt32(0);
  out.WriteInt16(static_cast<std::int16_t>(api));
  out.WriteInt16(0);
  out.WriteInt32(token);  // the correlation id too
  out.WriteString(wire::Form::kClassic, "scripted");
  out.WriteInt32(token);
  out.WriteRaw(AsBytes(rest));
  std::string frame = out.TakeString();
  StoreBigEndian(frame.data(), static_cast<std::int32_t>(frame.size() - 4));
  return frame;
}

std::int32_t TokenOf(const SharedBytes& frame) {
  return LoadBigEndian<std::int32_t>(frame.data() + 4);  // behind the correlation id
}

}  // namespace gneiss::server::testing
