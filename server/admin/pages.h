// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "engine/api/snapshot_report.h"
#include "protocol/base/result.h"
#include "server/admin/readiness.h"
#include "server/net/http/http_message.h"

namespace gneiss::server {

// What the pages show. Called from several threads; may block.
struct PageSources {
  std::function<std::string()> metrics;  // in Prometheus' text format
  std::function<Readiness()> readiness;
  std::function<Result<engine::SnapshotReport>(const std::filesystem::path& to)> snapshot;
  std::function<Status()> flush = nullptr;  // for POST /flush, which only the control socket has
};

// Pages is what the HTTP port shows: /metrics, /healthz, /readyz and POST /snapshot?to=DIR.
// Threads: any; answers may take as long as a snapshot does.
class Pages {
 public:
  explicit Pages(PageSources sources) : sources_(std::move(sources)) {}

  HttpResponse Answer(const HttpRequest& request) const;
  // What tells whether the process lives, whatever else it is busy with; else nothing.
  static std::optional<HttpResponse> AnswerAtOnce(const HttpRequest& request);

 private:
  HttpResponse Flush() const;
  HttpResponse Metrics() const;
  HttpResponse Ready(const HttpRequest& request) const;
  HttpResponse Snapshot(const HttpRequest& request) const;

  const PageSources sources_;
};

// What a refusal in JSON says, as a sentence.
std::string ErrorIn(std::string_view body);

// One line of JSON, for the HTTP port and for `gneiss snapshot`.
std::string SnapshotJson(const engine::SnapshotReport& report);

}  // namespace gneiss::server
