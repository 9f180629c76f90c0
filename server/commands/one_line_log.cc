// SPDX-License-Identifier: Apache-2.0
#include "server/commands/one_line_log.h"

#include <array>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <format>
#include <string>
#include <string_view>

#include <glog/logging.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "protocol/base/json_string.h"
#include "protocol/base/utc_text.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

// Threads: any; glog calls it under its own lock.
class OneLineLogger final : public google::base::Logger {
 public:
  void Write(bool, std::time_t, const char* message, std::size_t size) override {
    std::string_view text(message, size);
    if (text.empty()) return;  // glog's way to ask for a flush when the process dies
    if (text.ends_with('\n')) text.remove_suffix(1);
    const std::string line = PrintableText(text) + '\n';
    std::fwrite(line.data(), 1, line.size(), stderr);
  }
  void Flush() override { std::fflush(stderr); }
  google::uint32 LogSize() override { return 0; }
};

// glog gives a message to the loggers of its own and of all lower levels.
class SilentLogger final : public google::base::Logger {
 public:
  void Write(bool, std::time_t, const char*, std::size_t) override {}
  void Flush() override {}
  google::uint32 LogSize() override { return 0; }
};

bool logs_as_json = false;  // set before there are other threads

std::string UtcTimeText() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return std::format("{}.{:06}Z", UtcDateTime(now.tv_sec), now.tv_nsec / 1000);
}

// The message is spelled out as in the text format, since it is shown again after parsing.
void WriteJsonLine(std::string_view level, std::string_view source, std::string_view message) {
  std::string line = R"({"time":")" + UtcTimeText() + R"(","level":)";
  AppendJsonString(level, line);
  line += R"(,"thread":)" + std::to_string(::syscall(SYS_gettid)) + R"(,"source":)";
  AppendJsonString(source, line);
  line += R"(,"message":)";
  AppendJsonString(PrintableText(message), line);
  line += "}\n";
  std::fwrite(line.data(), 1, line.size(), stderr);
}

class JsonLogSink final : public google::LogSink {
 public:
  using google::LogSink::send;
  void send(google::LogSeverity level, const char*, const char* file, int line,
            const google::LogMessageTime&, const char* message, std::size_t size) override {
    WriteJsonLine(level == google::GLOG_WARNING ? "WARN" : google::GetLogSeverityName(level),
                  std::string(file) + ":" + std::to_string(line), {message, size});
  }
};

// The loggers belong to glog from here on.
void LogOnlyTo(google::base::Logger* logger) {
  FLAGS_logtostderr = false;  // or the loggers are not asked
  FLAGS_alsologtostderr = false;
  FLAGS_stderrthreshold = google::NUM_SEVERITIES;
  google::base::SetLogger(google::GLOG_INFO, logger);
  for (const google::LogSeverity level :
       {google::GLOG_WARNING, google::GLOG_ERROR, google::GLOG_FATAL}) {
    google::base::SetLogger(level, new SilentLogger);
  }
}

}  // namespace

void LogMessagesOnOneLine() {
  if (FLAGS_logtostderr && !FLAGS_colorlogtostderr) LogOnlyTo(new OneLineLogger);
}

void LogMessagesAsJson() {
  logs_as_json = true;
  LogOnlyTo(new SilentLogger);
  google::AddLogSink(new JsonLogSink);  // threads may log until the process ends
}

void PrintToStderr(std::string_view level, std::string_view lines) {
  if (!logs_as_json) {
    std::fwrite(lines.data(), 1, lines.size(), stderr);
    return;
  }
  for (const std::string_view line : Split(lines, '\n')) {
    if (!line.empty()) WriteJsonLine(level, "main.cc", line);
  }
}

}  // namespace gneiss::server
