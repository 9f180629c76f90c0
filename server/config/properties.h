// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/setting_hints.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// The refusal of a setting, as one sentence for the operator.
inline std::unexpected<Error> WrongSetting(std::string_view name, std::string_view value,
                                           std::string_view why) {
  std::string text = std::string(name) + "=" + Quotable(value) + ": " + std::string(why);
  if (const std::string_view part = MistakenPart(value); !part.empty()) {
    text.append("; ").append(part);
  }
  return Fail(Errc::kInvalidArgument, std::move(text));
}

// As good as for ever. Kafka takes waits of up to 2^63 ms, which would not fit when they are
// counted in nanoseconds and added to a point in time; so no duration of the config is longer than
// this.
inline constexpr std::chrono::hours kLongestWait{24 * 365 * 100};

// Reads settings by name, without blanks around them; those not given leave the target as it is.
// REQUIRES: `values` outlives the reader, and what is read as a number or boolean has passed
// CheckConfigValue.
class Properties {
 public:
  explicit Properties(const ConfigMap& values) : values_(values) {}

  std::optional<std::string_view> Find(const char* name) const {
    const auto it = values_.find(name);
    if (it == values_.end()) return std::nullopt;
    return Trim(it->second);
  }
  std::string_view Text(const char* name, std::string_view otherwise) const {
    return Find(name).value_or(otherwise);
  }
  template <class Int>
  void Read(const char* name, Int& target) const {
    if (const auto value = Find(name)) target = static_cast<Int>(ConfigInteger(*value));
  }
  void Read(const char* name, double& target) const {
    if (const auto value = Find(name)) target = ConfigDouble(*value);
  }
  void Read(const char* name, bool& target) const {
    if (const auto value = Find(name)) target = ConfigBoolean(*value);
  }
  template <class Rep, class Period>
  void Read(const char* name, std::chrono::duration<Rep, Period>& target) const {
    using Duration = std::chrono::duration<Rep, Period>;
    const auto value = Find(name);
    if (!value) return;
    constexpr Duration kMax = std::chrono::duration_cast<Duration>(kLongestWait);
    target = std::clamp(Duration(ConfigInteger(*value)), -kMax, kMax);
  }

 private:
  const ConfigMap& values_;
};

}  // namespace gneiss::server
