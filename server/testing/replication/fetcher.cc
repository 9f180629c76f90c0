// SPDX-License-Identifier: Apache-2.0
#include "server/testing/replication/fetcher.h"

#include <string>
#include <utility>

#include "server/replica/partitions/partition_lookup.h"
#include "server/testing/replication/broker.h"

namespace gneiss::server::replication_simulation {
namespace {

using Phase = FollowerState::Phase;

constexpr milliseconds kFetchBackoff{200}, kFetchWait{100};

LeaderAnswer AnswerOf(const FetchedPartition& fetched) {
  std::string bytes;
  bytes.reserve(fetched.view.bytes);
  for (const SharedBytes& batch : fetched.view.batches) bytes += batch.text();
  return {fetched.error, fetched.high_watermark, fetched.log_start_offset, fetched.diverging_epoch,
          SharedBytes::Own(std::move(bytes))};
}

}  // namespace

void Fetcher::Follow(Broker& leader, LeaderEpoch epoch) {
  leader_ = &leader;
  state_ = std::make_unique<FollowerState>(epoch, kFetchBackoff);
  Continue();
}

void Fetcher::Stop() {
  ++turn_;
  deadline_ = TimePoint::max();
}

void Fetcher::CheckTimeout() {
  if (world_.time.Now() >= deadline_) Continue();
}

void Fetcher::Continue() {
  Stop();
  testing::SteppedLog& log = follower_.log();
  state_->AwaitEarlierWrites(log, world_.time.Now());
  const Phase phase = state_->phase();
  if (phase == Phase::kPausing) {
    const auto resume = [this, turn = turn_] {
      if (turn != turn_) return;
      state_->EndPause();
      Continue();
    };
    return world_.time.At(state_->pause_end(), resume, &follower_.process());
  }
  if (phase == Phase::kFenced) return;
  if (const auto start = state_->NewLogStart(log); start && phase == Phase::kFetching)
    log.AdvanceLogStart(*start, [](const Result<Offset>&) {});
  const Request request{turn_, leader_, state_->epoch(), FollowerState::Next(log),
                        follower_.epoch()};
  deadline_ = world_.time.Now() + 2 * kFetchWait + world_.Stall();
  world_.Send(follower_.id(), leader_->id(), &leader_->process(), [this, request, phase] {
    phase == Phase::kFetching ? ServeFetch(request, true) : ServeOffsets(request);
  });
}

void Fetcher::Respond(const Request& request, Task response) {
  world_.Send(request.leader->id(), follower_.id(), &follower_.process(),
              [this, turn = request.turn, response = std::move(response)]() mutable {
                if (turn == turn_ && follower_.is_up()) response();
              });
}

void Fetcher::OnFetched(const Request& request, const LeaderAnswer& answer) {
  world_.Trace("broker", follower_.id(), "fetched at", request.position.offset,
               request.position.last_epoch, "from", request.leader->id(), ToString(answer.error),
               "bytes", answer.bytes(), "watermark", answer.high_watermark);
  if (request.position.offset == follower_.log().offsets().log_end)
    return Perform(state_->Answered(answer, follower_.log(), world_.time.Now()));
  state_->AskedTooEarly(world_.time.Now());
  Continue();
}

void Fetcher::Perform(LogWork work) {
  Stop();
  if (!work.problem.empty()) world_.Trace("broker", follower_.id(), work.problem);
  if (work.to != kNoOffset) {
    ++world_.coverage.truncations;
    world_.Trace("broker", follower_.id(), "truncates to", work.to);
  }
  const auto done = [this, turn = turn_](const Status& status) {
    const auto resume = [this, turn, status] {
      if (turn != turn_) return;
      state_->OnWriteDone(status, world_.time.Now());
      Continue();
    };
    follower_.Post(resume);
  };
  StartLogWork(std::move(work), follower_.log(), state_->epoch(), done);
  if (state_->phase() != Phase::kWriting) Continue();
}

void Fetcher::ServeOffsets(const Request& request) {
  const PartitionPtr led = request.leader->led();
  const ErrorCode error =
      led != nullptr ? CheckLeaderEpoch(*led, request.epoch) : ErrorCode::kNotLeaderOrFollower;
  if (error != ErrorCode::kNone) {
    return Respond(request, [this, error] {
      state_->EndsRefused(error, world_.time.Now());
      Continue();
    });
  }
  Respond(request, [this, ends = led->log->offsets()] {
    Perform(
        state_->OnLeaderOffsets(ends.log_start, ends.log_end, follower_.log(), world_.time.Now()));
  });
}

void Fetcher::ServeFetch(const Request& request, bool is_first_read) {
  Broker& leader = *request.leader;
  const auto index = static_cast<std::size_t>(follower_.id());
  const ReplicaSet::Fetcher who{.id = BrokerId(follower_.id()),
                                .broker_epoch = request.broker_epoch,
                                .registered_epoch = leader.image().broker_epochs.at(index),
                                .may_join = !leader.image().fenced.at(index)};
  const auto read = [this, request, is_first_read, who, led = leader.led()] {
    const FetchTarget target{.topic = nullptr,
                             .current_leader_epoch = request.epoch,
                             .fetch_offset = request.position.offset,
                             .last_fetched_epoch = request.position.last_epoch,
                             .partition_max_bytes = world_.time.Pick(1, 2000),
                             .log_start = request.position.log_start};
    const auto fetched = request.leader->Read(led, target,
                                              {.bound = FetchBound::kLogEnd,
                                               .replica = is_first_read ? &who : nullptr,
                                               .follower = who.id});
    if (!fetched) return;
    const bool has_news = fetched->view.bytes > 0 || fetched->diverging_epoch ||
                          fetched->high_watermark != request.position.high_watermark;
    if (is_first_read && !has_news) return Park(request);
    Respond(request, [this, request, answer = AnswerOf(*fetched)] { OnFetched(request, answer); });
  };
  world_.time.OneIn(4) ? leader.Post(read) : read();  // a storage thread, or the event loop
}

void Fetcher::Park(const Request& request) {
  Broker& leader = *request.leader;
  const auto is_over = std::make_shared<bool>(false);
  const auto wake = [this, request, is_over] {
    *is_over = true;
    request.leader->Post([this, request] { ServeFetch(request, false); });
  };
  const auto watch = leader.log().WatchLogEnd(request.position.offset, wake);
  if (watch == 0) return wake();
  const auto time_out = [this, &leader, request, is_over, watch] {
    if (*is_over) return;
    leader.log().Unwatch(watch);
    if (leader.log().offsets().written_end() > request.position.offset)
      world_.oracle.Blame("a parked fetch is not woken");
    ServeFetch(request, false);
  };
  world_.time.After(kFetchWait, time_out, &leader.process());
}

}  // namespace gneiss::server::replication_simulation
