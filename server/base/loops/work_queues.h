// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "server/base/loops/work_queue.h"

namespace gneiss::server {

// WorkQueues has a queue for each resource of a broker, controller or proxy, so that a wait for one
// delays no work for another. While idle they have one thread in all. Threads: any.
class WorkQueues {
 public:
  struct LogDir {
    WorkQueue& reads;  // for clients
    WorkQueue& replica_reads;
    WorkQueue& producer_reads;  // of cold producers
    WorkQueue& coordinator_loads;
  };

  // `owner` labels the queues that are not a log directory's.
  explicit WorkQueues(const std::vector<std::filesystem::path>& log_dirs = {},
                      std::string owner = "");
  ~WorkQueues() { Join(); }
  WorkQueues(const WorkQueues&) = delete;
  WorkQueues& operator=(const WorkQueues&) = delete;

  WorkQueue& background() { return background_; }  // the process's own short tasks
  WorkQueue& logins() { return logins_; }
  WorkQueue& security_files() { return security_files_; }
  WorkQueue& cpu() { return cpu_; }  // clients' work that needs no disk
  WorkQueue& key_index() { return key_index_; }
  WorkQueue& all_log_dirs() { return all_log_dirs_; }  // requests that may wait for any of them
  WorkQueue& admin() { return admin_; }
  WorkQueue& metrics() { return metrics_; }
  // `index`: PartitionLog::log_dir_index.
  const LogDir& log_dir(int index) const { return log_dirs_.at(static_cast<std::size_t>(index)); }

  // num.io.threads, for cpu() and for the reads of each log directory. Nothing: by the cores.
  void SetIoThreads(std::optional<std::size_t> threads);
  // For how long a read from that directory has made no progress, nor any other slow one.
  TimePoint::duration ReadStall(std::size_t log_dir) const;
  std::vector<QueueStats> Stats() const;
  void Join();

 private:
  WorkQueue& Add(FairQueue::Options options, std::size_t threads);

  const std::string owner_;
  WorkQueue background_;
  std::deque<WorkQueue> others_;
  WorkQueue &logins_, &security_files_, &cpu_, &key_index_, &all_log_dirs_, &admin_, &metrics_;
  std::vector<LogDir> log_dirs_;
};

}  // namespace gneiss::server
