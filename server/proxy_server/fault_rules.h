// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/error_codes.h"
#include "server/proxy_server/relayed_apis.h"
#include "server/upstream/client/upstream_config.h"

namespace gneiss::server::proxy {

struct Fault {
  enum class Action : std::uint8_t { kDelay, kClose, kDropResponse, kError };

  std::string_view name() const;

  Action action = Action::kDelay;
  std::chrono::milliseconds delay{0};
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
};

// FaultRules decides which requests get a fault: see docs/fault-injection.md. Threads: any.
class FaultRules {
 public:
  static constexpr std::size_t kRulesMax = 100;
  enum class Update : std::uint8_t { kAppend, kReplace };

  // `json` is a rule, or an array of them. After an error, nothing has changed.
  Status Load(std::string_view json, Update update) EXCLUDES(mutex_);
  // The rules with their counts.
  std::string Json() const EXCLUDES(mutex_);
  // The fault of the first rule that fires. Later rules do not count the request.
  std::optional<Fault> Match(const RequestHead& request) EXCLUDES(mutex_);
  std::uint64_t injected() const EXCLUDES(mutex_);

  struct Rule {
    std::string json{};
    const RelayedApi* api = nullptr;  // null: any
    NamePattern client_id{};          // empty: any
    Fault fault{};
    std::int64_t skip = 0;
    std::int64_t count = INT64_MAX;
    double probability = 1;
    std::mt19937 random{};
    std::int64_t matched = 0;
    std::int64_t injected = 0;
  };

 private:
  mutable Mutex mutex_;
  std::vector<Rule> rules_ GUARDED_BY(mutex_);
  std::uint64_t injected_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::server::proxy
