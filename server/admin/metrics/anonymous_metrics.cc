// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/anonymous_metrics.h"

#include <cstdint>

#include "server/admin/metrics/metric_families.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

// Clients choose none of their values. A label that is not listed hides its series.
constexpr std::string_view kAnonymousLabels[] = {
    "api",      "direction",     "directory", "error", "kind",     "le",    "leader",
    "listener", "loop",          "node",      "owner", "protocol", "queue", "quota",
    "reason",   "resource_type", "state",     "store", "version"};

// NAME{LABEL="VALUE",...} NUMBER, where a value escapes its quotation marks with a backslash.
bool HasOnlyAnonymousLabels(std::string_view line) {
  std::size_t at = line.find('{');
  if (line.starts_with('#') || at == std::string_view::npos) return true;
  while (at < line.size() && line[at] != '}') {
    const std::size_t equals = line.find('=', ++at);
    if (equals == std::string_view::npos ||
        !IsAmong(kAnonymousLabels, line.substr(at, equals - at)))
      return false;
    for (at = equals + 2; at < line.size() && line[at] != '"';) at += line[at] == '\\' ? 2 : 1;
    ++at;
  }
  return true;
}

}  // namespace

std::string WithoutNamedSeries(std::string_view page) {
  std::string shown;
  std::uint64_t hidden = 0;
  for (const std::string_view line : Split(page, '\n')) {
    if (!HasOnlyAnonymousLabels(line)) {
      ++hidden;
    } else if (!line.empty()) {
      shown.append(line).push_back('\n');
    }
  }
  MetricFamilies notice;
  notice
      .Gauge("gneiss_metrics_hidden_series",
             "Series with names, which need an entry for HTTP in listener.security.protocol.map.")
      .Add({}, hidden);
  return shown + notice.Text();
}

}  // namespace gneiss::server
