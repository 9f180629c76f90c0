// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/net/client/peer_connection.h"
#include "server/replica/partitions/partition_table.h"
#include "server/replica/replication/follow_progress.h"
#include "server/replica/replication/link_session.h"

namespace gneiss::server {

// LinkMailbox is what a ReplicaFetcher's thread hears of others: changes of the metadata, and logs
// that have done their work. Threads: any.
class LinkMailbox {
 public:
  // A partition as it was followed at one time.
  struct Ticket {
    PartitionKey key;
    std::uint64_t number = 0;
  };
  struct Change {
    PartitionKey key;
    PartitionPtr partition;  // null: it is not followed any more
    std::shared_ptr<FollowProgress> progress;
    bool goes_elsewhere = false;  // with the same leader epoch: its log must be at rest by then
  };
  struct Worked {
    Ticket ticket;
    Status status;
    TimePoint at;
  };
  struct Mail {
    bool stop = false;
    std::vector<Change> changes;
    std::vector<Worked> worked;
    bool empty() const { return !stop && changes.empty() && worked.empty(); }
  };

  void Tell(Change change) EXCLUDES(mutex_);
  void TellWorked(const Ticket& ticket, Status status) EXCLUDES(mutex_);
  void TellStop() EXCLUDES(mutex_);

  // Waits until there is some, or until then; without a time for ever. Fewer than `worked_min`
  // results do not end the wait.
  Mail Take(std::optional<TimePoint> until, std::size_t worked_min) EXCLUDES(mutex_);
  bool stopped() const EXCLUDES(mutex_);

  // Between the two TellStop ends a call, and so does Tell one that waits for news: a partition
  // that comes, or goes to another link, need not wait, too. BeginCall is false when there is such
  // mail already.
  enum class WaitsFor : std::uint8_t { kAnswer, kNews };
  bool BeginCall(PeerConnection& connection, WaitsFor what) EXCLUDES(mutex_);
  bool EndCall() EXCLUDES(mutex_);  // whether it was ended by Tell

 private:
  bool HasEnough() const REQUIRES(mutex_) {
    return mail_.stop || !mail_.changes.empty() || mail_.worked.size() >= worked_min_;
  }

  mutable Mutex mutex_;
  CondVar changed_;
  Mail mail_ GUARDED_BY(mutex_);
  std::size_t worked_min_ GUARDED_BY(mutex_) = 1;
  PeerConnection* connection_ GUARDED_BY(mutex_) = nullptr;
  WaitsFor waits_for_ GUARDED_BY(mutex_) = WaitsFor::kAnswer;
  bool given_up_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
