// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/marker_wait.h"

#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "protocol/base/clock.h"
#include "server/base/loops/once_callback.h"

namespace gneiss::server {

class MarkerWait::State : public std::enable_shared_from_this<State> {
 public:
  using Append = OnceCallback<Result<engine::AppendResult>>;

  State(const boost::asio::any_io_executor& loop, TimePoint deadline, LacksReplicas lacks_replicas)
      : timer_(loop), deadline_(deadline), lacks_replicas_(std::move(lacks_replicas)) {}

  void Add(const PartitionPtr& partition, std::shared_ptr<Append> append) {
    appends_.emplace_back(partition, std::move(append));
  }

  void CheckLater() {
    constexpr std::chrono::milliseconds kCheckInterval{200};
    timer_.expires_after(kCheckInterval);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code&) {
      if (const auto self = weak.lock()) self->Check();
    });
  }

 private:
  void Check() {
    const bool is_late = Clock::System().Now() >= deadline_;
    for (const auto& [partition, append] : appends_) {
      if (!is_late && !lacks_replicas_(*partition)) continue;
      append->Call(Fail(Errc::kTimedOut, "the marker has not reached the ISR"));
    }
    if (!is_late) CheckLater();
  }

  boost::asio::steady_timer timer_;
  const TimePoint deadline_;
  const LacksReplicas lacks_replicas_;
  std::vector<std::pair<PartitionPtr, std::shared_ptr<Append>>> appends_;
};

MarkerWait::MarkerWait(const boost::asio::any_io_executor& loop, std::chrono::milliseconds timeout,
                       const LacksReplicas& lacks_replicas) {
  if (!lacks_replicas) return;
  state_ = std::make_shared<State>(loop, Clock::System().Now() + timeout, lacks_replicas);
  state_->CheckLater();
}

MarkerWait::~MarkerWait() = default;

engine::AppendDone MarkerWait::Guard(const PartitionPtr& partition, engine::AppendDone done) {
  if (state_ == nullptr) return done;
  auto append = std::make_shared<State::Append>(std::move(done));
  state_->Add(partition, append);
  return [append](Result<engine::AppendResult> result) { append->Call(std::move(result)); };
}

}  // namespace gneiss::server
