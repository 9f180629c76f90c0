// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/request_log.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <glog/logging.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <climits>

#include "protocol/base/json_string.h"
#include "protocol/base/text.h"
#include "protocol/base/utc_text.h"
#include "protocol/error_codes.h"

namespace gneiss::server::proxy {
namespace {

constexpr std::size_t kLogBufferBytesMax = std::size_t{8} << 20;
constexpr std::size_t kTopicNamesMax = 100'000;
constexpr std::size_t kErrorCodesMax = 32;
constexpr std::chrono::milliseconds kLogBatchTime{10};

std::string Quoted(std::string_view text) {
  std::string quoted;
  AppendJsonString(text, quoted);
  return quoted;
}

std::string LineOf(std::string_view client, std::string_view upstream,
                   const LoggedRequest& request) {
  std::string line = "{\"time\":" + Quoted(UtcText(Clock::System().WallMs()));
  const auto add = [&line](const char* name, const std::string& json) {
    line.append(",\"").append(name).append("\":").append(json);
  };
  const auto add_list = [&](const char* name, const std::string& elements) {
    add(name, request.is_scanned ? "[" + elements + "]" : "null");
  };
  const auto name_of = [](std::int16_t code) {
    return Quoted(ToString(protocol::ErrorCodeFromWire(code)));
  };
  add("client", Quoted(client));
  add("client_id", request.client_id ? Quoted(*request.client_id) : "null");
  add("principal", request.user.empty() ? "null" : Quoted("User:" + request.user));
  add("upstream", upstream.empty() ? "null" : Quoted(upstream));
  add("api", Quoted(request.api));
  add("version", std::to_string(request.version));
  add("correlation_id", std::to_string(request.correlation_id));
  add_list("groups", Join(request.groups, ",", Quoted));
  add_list("topics", Join(request.topics, ",", Quoted));
  if (request.has_more_topics) add("more_topics", "true");
  add_list("error_codes", Join(request.error_codes, ","));
  add_list("errors", Join(request.error_codes, ",", name_of));
  if (!request.refusal.empty()) add("refused", Quoted(request.refusal));
  if (!request.fault.empty()) add("fault", Quoted(request.fault));
  add("request_bytes", std::to_string(request.request_bytes));
  add("response_bytes", request.response_bytes ? std::to_string(*request.response_bytes) : "null");
  const auto micros = request.latency.count() / 1000;
  add("latency_ms",
      std::to_string(micros / 1000) + "." + std::to_string(1000 + micros % 1000).substr(1));
  return line + "}\n";
}

}  // namespace

void LoggedRequest::AddTopic(std::string_view name) {
  name = name.substr(0, kNameBytesMax);
  if (name.empty() || has_more_topics || std::ranges::count(topics, name) > 0) return;
  has_more_topics = topics.size() == kTopicsMax;
  if (!has_more_topics) topics.emplace_back(name);
}

void LoggedRequest::AddGroup(std::string_view name) {
  name = name.substr(0, kNameBytesMax);
  if (groups.size() < kTopicsMax && std::ranges::count(groups, name) == 0)
    groups.emplace_back(name);
}

void LoggedRequest::AddError(std::int16_t code) {
  if (error_codes.size() < kErrorCodesMax && std::ranges::count(error_codes, code) == 0)
    error_codes.push_back(code);
}

Result<std::unique_ptr<RequestLog>> RequestLog::Open(std::string destination) {
  std::unique_ptr<RequestLog> log(new RequestLog(std::move(destination)));
  GNEISS_RETURN_IF_ERROR(log->Reopen());
  log->worker_.Start([self = log.get()] {
    while (self->worker_.Wait() && self->worker_.Sleep(kLogBatchTime)) self->Flush();
    self->Flush();
  });
  return log;
}

RequestLog::~RequestLog() {
  worker_.Stop();
  if (fd_ >= 0) ::close(fd_);
}

Status RequestLog::Reopen() {
  const bool is_stdout = destination_ == "stdout";
  if (fd_ >= 0 && (is_stdout || !is_regular_file_)) return {};
  const int fd = is_stdout ? ::dup(STDOUT_FILENO)
                           : ::open(destination_.c_str(),
                                    O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0640);
  if (fd < 0) return Fail(Errc::kStorage, std::strerror(errno));
  if (fd_ >= 0) ::close(fd_);
  fd_ = fd;
  struct stat status{};
  is_regular_file_ = ::fstat(fd_, &status) == 0 && S_ISREG(status.st_mode);
  return {};
}

void RequestLog::Add(std::string_view client, std::string_view upstream,
                     const LoggedRequest& request) {
  const std::string line = LineOf(client, upstream, request);
  const MutexLock lock(mutex_);
  if (lines_.empty()) worker_.Wake();
  if (lines_.size() + line.size() <= kLogBufferBytesMax) {
    lines_ += line;
  } else {
    ++dropped_;
  }
}

void RequestLog::Flush() {
  std::string lines;
  {
    const MutexLock lock(mutex_);
    lines.swap(lines_);
  }
  if (lines.empty()) return;
  std::string_view rest = lines;
  std::string_view line_end = is_inside_line_ ? "\n" : "";
  Status written = Reopen();
  if (written) written = Write(line_end);
  if (written) written = Write(rest);
  if (written) return;
  dropped_ += static_cast<std::uint64_t>(std::ranges::count(rest, '\n'));
  LOG_EVERY_T(WARNING, 60) << "proxy: cannot write the request log: " << written.error().detail;
}

// A pipe that nobody reads must not delay a stop, so it gets only what it has room for.
Status RequestLog::Write(std::string_view& rest) {
  while (!rest.empty()) {
    pollfd writable{fd_, POLLOUT, 0};
    if (::poll(&writable, 1, /*timeout=*/200) <= 0) {
      if (worker_.is_stopping()) return Fail(Errc::kTimedOut, "nobody reads it");
      continue;
    }
    const ssize_t count =
        ::write(fd_, rest.data(),
                std::min<std::size_t>(rest.size(), is_regular_file_ ? SIZE_MAX : PIPE_BUF));
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (count <= 0) return Fail(Errc::kStorage, std::strerror(errno));
    is_inside_line_ = rest[static_cast<std::size_t>(count) - 1] != '\n';
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

void RequestLog::NoteTopic(const Uuid& id, std::string_view name) {
  const MutexLock lock(mutex_);
  if (names_.size() >= kTopicNamesMax) names_.clear();  // clients refresh those in use
  names_.try_emplace(id, name);
}

std::string RequestLog::NameOf(const Uuid& id) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(id);
  return found == names_.end() ? id.ToString() : found->second;
}

}  // namespace gneiss::server::proxy
