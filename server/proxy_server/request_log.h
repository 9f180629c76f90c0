// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "protocol/base/worker.h"

namespace gneiss::server::proxy {

// One request and its response, with no field that could hold records or credentials.
struct LoggedRequest {
  static constexpr std::size_t kTopicsMax = 100;
  static constexpr std::size_t kNameBytesMax = 255;

  void AddTopic(std::string_view name);
  void AddGroup(std::string_view name);
  void AddError(std::int16_t code);

  std::optional<std::string> client_id;
  std::string user;  // empty: unknown
  std::string_view api;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  bool is_scanned = false;  // else its topics, groups and errors are unknown
  std::vector<std::string> groups;
  std::vector<std::string> topics;
  bool has_more_topics = false;
  std::vector<std::int16_t> error_codes;  // distinct
  std::size_t request_bytes = 0;
  std::optional<std::size_t> response_bytes;  // none: acks=0, or the connection ended first
  std::chrono::nanoseconds latency{0};
  std::string refusal;     // why the proxy has not relayed it
  std::string_view fault;  // the action that was injected
};

// RequestLog writes a JSON line for each request, in the background. If the destination is too slow
// or fails, lines are dropped and counted: no request waits for it. Threads: any.
class RequestLog {
 public:
  // `destination` is "stdout", or a file, which is opened again after it has been rotated.
  static Result<std::unique_ptr<RequestLog>> Open(std::string destination);
  ~RequestLog();

  void Add(std::string_view client, std::string_view upstream, const LoggedRequest& request)
      EXCLUDES(mutex_);
  std::uint64_t dropped() const { return dropped_; }

  // Newer requests have only topic ids. Their names come from the Metadata responses that pass.
  void NoteTopic(const Uuid& id, std::string_view name) EXCLUDES(mutex_);
  std::string NameOf(const Uuid& id) const EXCLUDES(mutex_);  // or the id as text

 private:
  explicit RequestLog(std::string destination) : destination_(std::move(destination)) {}
  Status Reopen();
  void Flush() EXCLUDES(mutex_);
  Status Write(std::string_view& rest);

  const std::string destination_;
  int fd_ = -1;
  bool is_regular_file_ = false;
  bool is_inside_line_ = false;  // after a failed write
  std::atomic<std::uint64_t> dropped_ = 0;
  mutable Mutex mutex_;
  std::string lines_ GUARDED_BY(mutex_);
  std::unordered_map<Uuid, std::string> names_ GUARDED_BY(mutex_);
  Worker worker_{"request-log"};
};

}  // namespace gneiss::server::proxy
