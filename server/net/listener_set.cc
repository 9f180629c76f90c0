// SPDX-License-Identifier: Apache-2.0
#include "server/net/listener_set.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/post.hpp>
#include "server/base/loops/work_queues.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {
namespace {

ListenerServices ServicesOfListener(const ConnectionServices& services) {
  const auto serve = [&services](AcceptedConnection accepted, LoopWithConnections& target) {
    auto connection = std::make_shared<Connection>(
        std::move(accepted.socket), std::move(accepted.info), std::move(accepted.peer),
        accepted.security, services, target.metrics);
    asio::post(target.loop.context(),
               [&target, number = accepted.listener, connection = std::move(connection),
                on_closed = std::move(accepted.on_closed)]() mutable {
                 target.connections.Start(std::move(connection), number, std::move(on_closed));
               });
  };
  return {.clock = services.clock,
          .tasks = services.tasks,
          .complaints = services.complaints,
          .security_files = services.server.queues().security_files(),
          .quotas = std::bind_front(&ApiServer::quotas, &services.server),
          .serve = serve};
}

}  // namespace

std::shared_ptr<Listener> ListenerSet::Find(const ListenerConfig& config) const {
  for (const std::shared_ptr<Listener>& listener : open_) {
    if (listener->Is(config)) return listener;
  }
  for (const std::weak_ptr<Listener>& waiting : bound_) {
    std::shared_ptr<Listener> listener = waiting.lock();
    if (listener != nullptr && listener->Is(config)) return listener;
  }
  return nullptr;
}

// A port may go from one listener to another, and a listener from one address to another that takes
// in the first: what goes lets the port be shared while its successor binds.
Result<std::shared_ptr<Listener>> ListenerSet::Open(const ListenerConfig& config,
                                                    const std::vector<ListenerConfig>& wanted,
                                                    const ConfigMap& settings) {
  Listeners leaving;
  for (const std::shared_ptr<Listener>& listener : open_) {
    const auto is_it = [&](const ListenerConfig& one) { return listener->Is(one); };
    if (listener->port() == config.port && std::ranges::none_of(wanted, is_it)) {
      leaving.push_back(listener);
    }
  }
  GNEISS_ASSIGN_OR_RETURN(ListenerOptions options, parts_.options(config, settings));
  options.shares_port = !leaving.empty();
  options.binds_only = binds_only_;
  for (const std::shared_ptr<Listener>& listener : leaving) listener->LetSharePort(true);
  Result<std::shared_ptr<Listener>> opened = Listener::Open(
      std::move(options), parts_.loops, parts_.counts, ServicesOfListener(parts_.services));
  for (const std::shared_ptr<Listener>& listener : leaving) listener->LetSharePort(false);
  if (opened && !leaving.empty()) (*opened)->LetSharePort(false);
  return opened;
}

Result<ListenerSet::Listeners> ListenerSet::Bind(const std::vector<ListenerConfig>& wanted,
                                                 const ConfigMap& settings) {
  MutexLock lock(mutex_);
  if (closed_) return Fail(Errc::kShuttingDown, "the broker is shutting down");
  std::erase_if(bound_, [](const std::weak_ptr<Listener>& waiting) { return waiting.expired(); });
  Listeners bound;
  for (const ListenerConfig& config : wanted) {
    std::shared_ptr<Listener> listener = Find(config);
    if (listener == nullptr) {
      GNEISS_ASSIGN_OR_RETURN(listener, Open(config, wanted, settings));
      bound_.push_back(listener);
    }
    bound.push_back(std::move(listener));
  }
  return bound;
}

void ListenerSet::Become(const std::vector<ListenerConfig>& wanted, const ConfigMap& settings) {
  MutexLock lock(mutex_);
  if (closed_) return;
  Listeners next;
  for (const ListenerConfig& config : wanted) {
    std::shared_ptr<Listener> listener = Find(config);
    if (listener == nullptr) {
      Result<std::shared_ptr<Listener>> opened = Open(config, wanted, settings);
      if (!opened) {
        LOG(ERROR) << "continuing without a listener: " << opened.error().detail;
        continue;
      }
      listener = std::move(*opened);
    }
    next.push_back(std::move(listener));
  }
  bound_.clear();
  if (next.empty()) return;
  const Listeners before = std::exchange(open_, std::move(next));
  for (const std::shared_ptr<Listener>& listener : before) {
    if (std::ranges::find(open_, listener) == open_.end()) Retire(listener);
  }
  for (const std::shared_ptr<Listener>& listener : open_) {
    if (!started_ || std::ranges::find(before, listener) != before.end()) continue;
    LOG(INFO) << "listening on " << listener->Uri();
    listener->Start();
  }
}

void ListenerSet::Remove(const std::shared_ptr<Listener>& listener) {
  MutexLock lock(mutex_);
  if (std::erase(open_, listener) > 0) Retire(listener);
}

void ListenerSet::Retire(const std::shared_ptr<Listener>& listener) {
  LOG(INFO) << "no longer listening on " << listener->Uri();
  listener->StopAccepting();
  if (!started_) return;  // the sockets go with the last reference
  asio::post(parts_.loops.front()->loop.context(), [this, listener] {
    listener->Close();
    // Behind the last connection that it has handed over.
    for (LoopWithConnections* loop : parts_.loops) {
      asio::post(loop->loop.context(),
                 [loop, number = listener->number()] { loop->connections.Retire(number); });
    }
  });
}

void ListenerSet::RereadSecurity() {
  MutexLock lock(mutex_);
  for (const std::shared_ptr<Listener>& listener : open_) listener->RereadSecurity();
}

Status ListenerSet::Listen() {
  MutexLock lock(mutex_);
  if (!std::exchange(binds_only_, false)) return {};
  for (const std::shared_ptr<Listener>& listener : open_) {
    GNEISS_RETURN_IF_ERROR(listener->Listen());
  }
  for (const std::weak_ptr<Listener>& waiting : bound_) {
    if (const auto listener = waiting.lock()) GNEISS_RETURN_IF_ERROR(listener->Listen());
  }
  return {};
}

void ListenerSet::Start() {
  MutexLock lock(mutex_);
  started_ = true;
  for (const std::shared_ptr<Listener>& listener : open_) listener->Start();
}

void ListenerSet::Close() {
  MutexLock lock(mutex_);
  closed_ = true;
  asio::post(parts_.loops.front()->loop.context(), [listeners = open_] {
    for (const std::shared_ptr<Listener>& listener : listeners) listener->Close();
  });
}

ListenerSet::Listeners ListenerSet::open() const {
  MutexLock lock(mutex_);
  return open_;
}

}  // namespace gneiss::server
