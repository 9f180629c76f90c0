// SPDX-License-Identifier: Apache-2.0
#include "server/config/broker_rules.h"

#include <algorithm>
#include <cstdint>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/per_ip_overrides.h"
#include "server/config/properties.h"

namespace gneiss::server {
namespace {

constexpr std::int64_t kDedupeBytesPerThread = 1 << 20;
// More than any machine has cores; each is a thread at every start from then on.
constexpr std::int64_t kCleanerThreadsMax = 256;
// The first request of any client is shorter, with names of a usual length.
constexpr std::int64_t kRequestBytesMin = 100;

class Rules {
 public:
  explicit Rules(const SettingText& text) : text_(text) {}

  Status CheckRetention() const {
    constexpr std::string_view kWhy =
        "every record would be deleted at once (allowed: 1 and more, or -1 to keep all)";
    // The finest unit counts; the others may be anything.
    for (const std::string_view name :
         {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}) {
      if (text_(name).empty()) continue;
      if (Integer(name) != 0) return {};
      return Wrong(name, kWhy);
    }
    return {};
  }

  Status CheckConnections() const {
    for (const std::string_view name : {"max.connections", "max.connection.creation.rate"}) {
      if (Integer(name) == 0) return Wrong(name, "it must not be 0, or nobody can connect");
    }
    if (Integer("socket.request.max.bytes") < kRequestBytesMin) {
      return Wrong("socket.request.max.bytes",
                   "it is too small for any client to connect (allowed: 100 and more)");
    }
    const std::string overrides = text_("max.connections.per.ip.overrides");
    GNEISS_ASSIGN_OR_RETURN(const auto by_address, ParsePerIpOverrides(overrides));
    const bool lets_some_in =
        std::ranges::any_of(by_address, [](const auto& one) { return one.second > 0; });
    if (Integer("max.connections.per.ip") == 0 && !lets_some_in) {
      return Wrong("max.connections.per.ip",
                   "it may be 0 only if max.connections.per.ip.overrides allows some address");
    }
    const std::int64_t idle = Integer("connections.max.idle.ms");
    if (idle >= 0 && idle <= Integer("connection.failed.authentication.delay.ms")) {
      return Wrong("connections.max.idle.ms",
                   "it must be above connection.failed.authentication.delay.ms, or negative");
    }
    return {};
  }

  Status CheckCleaner() const {
    const std::int64_t threads = Integer("log.cleaner.threads");
    if (threads < 1 || threads > kCleanerThreadsMax) {
      return Wrong("log.cleaner.threads",
                   "it must be from 1 to " + std::to_string(kCleanerThreadsMax));
    }
    if (Integer("log.cleaner.dedupe.buffer.size") / threads <= kDedupeBytesPerThread) {
      return Wrong("log.cleaner.dedupe.buffer.size",
                   "it must be above 1 MB for each of the log.cleaner.threads");
    }
    return {};
  }

  // Kafka's, about what brokers ask of one another.
  Status CheckReplication() const {
    const std::int64_t wait = Integer("replica.fetch.wait.max.ms");
    for (const std::string_view name : {"replica.socket.timeout.ms", "replica.lag.time.max.ms"}) {
      if (wait <= Integer(name)) continue;
      return Wrong("replica.fetch.wait.max.ms", "it must not be above " + std::string(name));
    }
    return {};
  }

 private:
  std::int64_t Integer(std::string_view name) const { return ConfigInteger(text_(name)); }

  std::unexpected<Error> Wrong(std::string_view name, std::string_view why) const {
    return WrongSetting(name, text_(name), why);
  }

  const SettingText& text_;
};

}  // namespace

Status CheckBrokerRules(const SettingText& text) {
  const Rules rules(text);
  GNEISS_RETURN_IF_ERROR(rules.CheckRetention());
  GNEISS_RETURN_IF_ERROR(rules.CheckConnections());
  GNEISS_RETURN_IF_ERROR(rules.CheckCleaner());
  return rules.CheckReplication();
}

}  // namespace gneiss::server
