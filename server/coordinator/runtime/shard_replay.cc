// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/runtime/shard_replay.h"

#include <algorithm>
#include <atomic>
#include <fstream>
#include <utility>

#include <glog/logging.h>
#include <sys/resource.h>
#include <unistd.h>

#include "protocol/base/process_memory.h"
#include "server/coordinator/runtime/coordinator_log.h"

namespace gneiss::server {
namespace {

// A record takes up to 30 times its size in memory, and several shards load at once.
constexpr std::size_t kRoomPerUnmeasuredByte = 256;

std::atomic<std::size_t> bytes_of_all_replays = 0;

// `ulimit -d` counts writable mappings, used or not. Some of it is left for requests and threads.
bool FitsDataLimit(std::size_t more_bytes) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_DATA, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return true;
  constexpr int kDataField = 6;
  std::ifstream statm("/proc/self/statm");
  std::size_t pages = 0;
  for (int i = 0; i < kDataField; ++i) statm >> pages;
  const std::size_t margin = std::max<std::size_t>(limit.rlim_cur / 25, 12 << 20);
  const std::size_t needed =
      pages * static_cast<std::size_t>(::sysconf(_SC_PAGE_SIZE)) + more_bytes + margin;
  return needed < limit.rlim_cur || needed < limit.rlim_cur + FreeHeapBytes();
}

// The memory of one replay.
class ReplayMemory {
 public:
  explicit ReplayMemory(const ShardReplay& replay) : replay_(replay) {}
  ReplayMemory(const ReplayMemory&) = delete;
  ReplayMemory& operator=(const ReplayMemory&) = delete;
  ~ReplayMemory() { bytes_of_all_replays -= bytes_; }

  // Measures more often as the room shrinks.
  bool FitsAfter(std::size_t batch_bytes) {
    unmeasured_ += batch_bytes;
    return unmeasured_ < std::max(Room(), bytes_) / kRoomPerUnmeasuredByte || Fits();
  }
  bool Fits() {
    const std::size_t measured = replay_.measure();
    bytes_of_all_replays += measured - std::exchange(bytes_, measured);
    unmeasured_ = 0;
    if (IsWithinStateReserve(replay_.kind, bytes_)) return true;
    // The rest of the process may have left less than the limit. Starting a shard adds indexes.
    const std::size_t to_start = bytes_ / 4;
    return Room() > 0 && ProcessMemory::Own().CanSpare(to_start) && FitsDataLimit(to_start);
  }

 private:
  std::size_t Room() const {
    return limit_ - std::min(limit_, StateBytes() + bytes_of_all_replays);
  }

  const ShardReplay& replay_;
  const std::size_t limit_ = LoadedStateBytesMax();
  std::size_t bytes_ = 0;
  std::size_t unmeasured_ = 0;  // bytes of the log
};

}  // namespace

bool ReplayIfItFits(const engine::PartitionLog& log, const ShardReplay& replay) {
  ReplayMemory memory(replay);
  bool fits = true;
  const Status read = ForEachBatch(log, [&](const records::RecordBatchView& batch) -> Status {
    GNEISS_RETURN_IF_ERROR(replay.add(batch));
    fits = memory.FitsAfter(batch.bytes().size());
    if (fits && replay.is_loading()) return {};
    return Fail(Errc::kShuttingDown, "the replay was stopped");
  });
  if (!replay.is_loading()) {
    replay.finish({});  // a closed shard ignores its state
    return true;
  }
  if (fits && (!read || memory.Fits())) {
    replay.finish(read);
    return true;
  }
  LOG_EVERY_T(ERROR, 60)
      << "coordinator state does not fit into memory and stays unloaded; start the other brokers, "
         "delete unused groups or give this broker more memory partition="
      << log.topic_partition() << " limit_bytes=" << LoadedStateBytesMax();
  return false;
}

}  // namespace gneiss::server
