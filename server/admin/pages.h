// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "engine/api/snapshot_report.h"
#include "protocol/base/result.h"
#include "server/admin/readiness.h"
#include "server/net/http/route_table.h"

namespace gneiss::server {

// What the pages show. Called from several threads; may block.
struct PageSources {
  std::function<std::string()> metrics;  // in Prometheus' text format
  std::function<Readiness()> readiness;
  std::function<Result<engine::SnapshotReport>(const std::filesystem::path& to)> snapshot;
  std::function<Status()> flush = nullptr;  // for POST /flush, which only the control socket has
  std::function<Result<std::string>(const HttpParameters&)> set_aside = nullptr;  // likewise
  bool has_topics = true;  // false: no page names anything that clients have created
};

// The routes of --http_address and of the control socket: metrics, health, snapshot and flush.
RouteTable AdminRoutes(const PageSources& sources);

// One line of JSON, for the HTTP port and for `gneiss snapshot`.
std::string SnapshotJson(const engine::SnapshotReport& report);

}  // namespace gneiss::server
