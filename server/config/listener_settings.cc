// SPDX-License-Identifier: Apache-2.0
#include "server/config/listener_settings.h"

#include <algorithm>

#include "server/base/text.h"
#include "server/config/config_schema.h"

namespace gneiss::server {

ListenerSettings::ListenerSettings(const ConfigMap& values, std::string_view listener)
    : values_(values), prefix_("listener.name." + LowerCase(listener) + ".") {}

std::optional<std::string_view> ListenerSettings::FindExactly(const std::string& name) const {
  const auto found = values_.find(name);
  if (found == values_.end()) return std::nullopt;
  const std::string_view value = Trim(found->second);
  return value.empty() ? std::nullopt : std::optional(value);
}

std::optional<std::string_view> ListenerSettings::FindOwn(std::string_view key) const {
  return FindExactly(OwnName(key));
}

std::optional<std::string_view> ListenerSettings::Find(std::string_view key) const {
  const std::optional<std::string_view> own = FindOwn(key);
  return own ? own : FindExactly(std::string(key));
}

bool ListenerSettings::IsSetForAnyListener(std::string_view key) const {
  return std::ranges::any_of(values_, [key](const auto& one) { return one.first.ends_with(key); });
}

bool ListenerSettings::IsBlank(std::string_view key) const {
  if (Find(key)) return false;
  return values_.contains(OwnName(key)) || values_.contains(std::string(key));
}

std::optional<std::string_view> ListenerSettings::FindFor(std::string_view mechanism,
                                                          std::string_view key) const {
  const std::optional<std::string_view> own =
      FindOwn(LowerCase(mechanism) + "." + std::string(key));
  return own ? own : Find(key);
}

std::string_view ListenerSettings::Text(std::string_view key) const {
  if (const std::optional<std::string_view> given = Find(key)) return *given;
  const ConfigKey* const known = FindBrokerKey(key);
  return known == nullptr ? std::string_view() : known->default_value.value_or("");
}

std::string ListenerSettings::OwnName(std::string_view key) const {
  return prefix_ + std::string(key);
}

std::unexpected<Error> ListenerSettings::Wrong(std::string_view key, std::string_view why) const {
  const std::string name = FindOwn(key) ? OwnName(key) : std::string(key);
  const bool is_secret = IsSensitive(BrokerKeyOf(name)) || Text(key).contains("PRIVATE KEY");
  return Fail(Errc::kInvalidArgument,
              name + (is_secret ? "" : "=" + std::string(Text(key))) + ": " + std::string(why));
}

bool TakeOnlyScramUsers(const std::vector<ListenerConfig>& listeners, const ConfigMap& settings) {
  return std::ranges::all_of(listeners, [&settings](const ListenerConfig& listener) {
    if (!UsesSasl(listener.protocol)) return false;
    const ListenerSettings own(settings, listener.name);
    return std::ranges::all_of(
        SplitList(own.Text("sasl.enabled.mechanisms")),
        [](std::string_view mechanism) { return mechanism.starts_with("SCRAM-"); });
  });
}

}  // namespace gneiss::server
