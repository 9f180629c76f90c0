// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <utility>

#include "server/coordinator/share/state/share_persister.h"

namespace gneiss::server {

// Holds every change until the test completes it. Threads: one.
class HeldSharePersister final : public SharePersister {
 public:
  void Submit(ShareStateRequest request, Done done) override {
    if (request.operation == ShareStateOperation::kReadSummary) return done(summary);
    requests_.push_back(std::move(request));
    completions_.push_back(std::move(done));
  }

  const std::deque<ShareStateRequest>& requests() const { return requests_; }
  void CompleteOldest(protocol::ErrorCode error = protocol::ErrorCode::kNone) {
    Done done = std::move(completions_.front());
    completions_.pop_front();
    requests_.pop_front();
    done({.error = error});
  }
  void CompleteAll(protocol::ErrorCode error = protocol::ErrorCode::kNone) {
    while (!requests_.empty()) CompleteOldest(error);
  }

  ShareStateResult summary{.state = {.state_epoch = 2}};

 private:
  std::deque<ShareStateRequest> requests_;
  std::deque<Done> completions_;
};

}  // namespace gneiss::server
