// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/share/state/share_persister.h"

#include <atomic>
#include <memory>
#include <utility>

namespace gneiss::server {

void SharePersister::SubmitAll(std::vector<ShareStateRequest> requests, AllDone done) {
  if (requests.empty()) return done({});
  struct Gather {
    std::vector<ShareStateResult> results;
    std::atomic<std::size_t> remaining;
    AllDone done;
  };
  const auto gather = std::make_shared<Gather>();
  gather->results.resize(requests.size());
  gather->remaining = requests.size();
  gather->done = std::move(done);
  for (std::size_t i = 0; i < requests.size(); ++i) {
    Submit(std::move(requests[i]), [gather, i](ShareStateResult result) {
      gather->results[i] = std::move(result);
      if (--gather->remaining == 0) gather->done(std::move(gather->results));
    });
  }
}

}  // namespace gneiss::server
