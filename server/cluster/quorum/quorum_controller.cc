// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/quorum/quorum_controller.h"

#include <future>
#include <random>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/quorum/controller_core.h"
#include "server/cluster/quorum/controller_registrar.h"
#include "server/cluster/raft/raft_service.h"

namespace gneiss::server {

class QuorumController::Impl {
 public:
  Impl(const BrokerConfig& config, RaftService& raft, const Options& options)
      : raft_(raft),
        core_({.config = config,
               .voter = raft.voter(),
               .clock = Clock::System(),
               .prober = ProbeByTcp,
               .defer = [&raft](RaftService::Task task) { raft.Post(std::move(task)); },
               .publish = [this](const MetadataImagePtr& after) { Publish(after); },
               .seed = std::random_device()()}),
        registrar_(config, options.advertised_listeners, options.to_controllers, raft,
                   [this](const protocol::ControllerRegistrationRequest& request) {
                     RegisterSelf(request);
                   }) {}

  Status Start() {
    GNEISS_RETURN_IF_ERROR(raft_.Start(core_));
    // The image of the replayed log is published by a task.
    std::promise<void> published;
    const std::future<void> done = published.get_future();
    raft_.Post([promise = std::move(published)]() mutable { promise.set_value(); });
    done.wait();
    registrar_.Start();
    return {};
  }

  void Stop() {
    registrar_.Stop();
    raft_.Stop();
  }

  MetadataImagePtr image() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return image_;
  }
  void Subscribe(Subscriber subscriber) { subscribers_.push_back(std::move(subscriber)); }
  ControllerStats stats() const { return core_.stats(); }

  void Serve(ControllerCall call, Resume done) {
    raft_.Post(
        [this, call, done = std::move(done)]() mutable { core_.Serve(call, std::move(done)); });
  }

 private:
  // Nobody waits for the response: the registrar follows the image.
  void RegisterSelf(const protocol::ControllerRegistrationRequest& request) {
    struct Messages {
      ControllerRequest who{};
      protocol::ControllerRegistrationRequest request;
      protocol::ControllerRegistrationResponse response{};
    };
    const auto kept = std::make_shared<Messages>(Messages{.request = request});
    Serve({kept->who, kept->request, kept->response}, [kept] {});
  }

  void Publish(const MetadataImagePtr& after) EXCLUDES(mutex_) {
    const MetadataImagePtr before = image();
    {
      const MutexLock lock(mutex_);
      image_ = after;
    }
    for (const Subscriber& subscriber : subscribers_) subscriber(*before, *after);
    registrar_.OnImage(*after);
  }

  RaftService& raft_;
  std::vector<Subscriber> subscribers_;  // complete before Start
  mutable Mutex mutex_;
  MetadataImagePtr image_ GUARDED_BY(mutex_) = std::make_shared<const MetadataImage>();
  ControllerCore core_;
  ControllerRegistrar registrar_;
};

QuorumController::QuorumController(const BrokerConfig& config, RaftService& raft, Options options)
    : impl_(std::make_unique<Impl>(config, raft, options)) {}

QuorumController::~QuorumController() { Stop(); }

Status QuorumController::Start() { return impl_->Start(); }
void QuorumController::Stop() { impl_->Stop(); }
MetadataImagePtr QuorumController::image() const { return impl_->image(); }
void QuorumController::Subscribe(Subscriber subscriber) { impl_->Subscribe(std::move(subscriber)); }
bool QuorumController::is_active() const { return stats().is_active; }
ControllerStats QuorumController::stats() const { return impl_->stats(); }

void QuorumController::Serve(ControllerCall call, Resume done) {
  impl_->Serve(call, std::move(done));
}

asio::awaitable<Result<std::int64_t>> QuorumController::AllocateProducerIds() {
  co_return Fail(Errc::kInvalidArgument, "a controller has no producers");
}

}  // namespace gneiss::server
