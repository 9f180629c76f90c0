// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>

#include "protocol/base/mutex.h"
#include "server/upstream/proxy/passed_write.h"

namespace gneiss::server {

class ProduceSender;
class UpstreamClient;

// SenderPool gives a client connection an upstream connection of its own while it has writes in
// flight. Kafka serves one request of a connection at a time, so clients that shared one would
// wait for each other. Threads: any; only Stop blocks.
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

  Slot* Choose(BrokerId leader, const PassedBatch& batch) REQUIRES(mutex_);
  void ForgetFinishedLeases() REQUIRES(mutex_);

  UpstreamClient& client_;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::map<BrokerId, std::list<Slot>> slots_ GUARDED_BY(mutex_);
  std::size_t slot_count_ GUARDED_BY(mutex_) = 0;
  // By upstream broker and client connection.
  std::map<std::pair<BrokerId, std::size_t>, Lease> leases_ GUARDED_BY(mutex_);
  std::size_t leases_kept_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server
