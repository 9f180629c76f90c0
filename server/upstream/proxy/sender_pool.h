// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "protocol/base/mutex.h"
#include "server/upstream/proxy/passed_write.h"

namespace gneiss::server {

class ProduceSender;
class UpstreamClient;

// SenderPool gives a client connection an upstream connection of its own while it has writes in
// flight. Kafka serves one request of a connection at a time, so clients that shared one would
// wait for each other. If upstream refuses a connection, they share the open ones for a while.
// Threads: any; only Stop blocks.
class SenderPool {
 public:
  explicit SenderPool(UpstreamClient& client);
  ~SenderPool();
  void Stop() EXCLUDES(mutex_);

  // False: too many writes are waiting.
  bool Enqueue(BrokerId leader, const PassedWritePtr& write) EXCLUDES(mutex_);

 private:
  struct Slot {
    std::unique_ptr<ProduceSender> sender;
    std::uint64_t generation = 0;  // rises when it is taken while idle
    TopicPartition last_written{};
  };
  struct Lease {
    Slot* slot = nullptr;
    std::uint64_t generation = 0;
    std::weak_ptr<PassedWrite> last_write;
  };
  // The senders that remain in use after a refused connection.
  struct Cap {
    std::vector<Slot*> slots;
    TimePoint until;
  };

  bool HandOver(BrokerId leader, Slot& refused) EXCLUDES(mutex_);
  void RemoveCap(BrokerId leader) REQUIRES(mutex_);
  static Slot* ChooseWithin(const Cap& cap, std::size_t hash);
  Slot* Choose(BrokerId leader, const PassedBatch& batch) REQUIRES(mutex_);
  void ForgetFinishedLeases() REQUIRES(mutex_);

  UpstreamClient& client_;
  std::atomic<std::size_t> queued_bytes_ = 0;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::map<BrokerId, std::list<Slot>> slots_ GUARDED_BY(mutex_);
  std::map<BrokerId, Cap> caps_ GUARDED_BY(mutex_);
  std::size_t hand_overs_ GUARDED_BY(mutex_) = 0;
  std::size_t slot_count_ GUARDED_BY(mutex_) = 0;
  // By upstream broker and client connection.
  std::map<std::pair<BrokerId, std::size_t>, Lease> leases_ GUARDED_BY(mutex_);
  std::size_t leases_kept_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server
