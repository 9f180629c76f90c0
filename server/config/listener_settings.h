// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

// ListenerSettings reads the broker's settings as they hold for one listener: its own, such as
// listener.name.internal.ssl.keystore.location, come before the ones without the prefix.
// Threads: any. Borrows `values`, which have passed CheckConfigValue.
class ListenerSettings {
 public:
  ListenerSettings(const ConfigMap& values, std::string_view listener);

  // Without blanks around it; "" is as good as none. Kafka's default is not looked at.
  std::optional<std::string_view> Find(std::string_view key) const;
  // The listener's own alone.
  std::optional<std::string_view> FindOwn(std::string_view key) const;
  bool IsSetForAnyListener(std::string_view key) const;
  // Whether it is given with nothing as its value, which a few keys take for one.
  bool IsBlank(std::string_view key) const;
  // The one for a SASL mechanism, listener.name.NAME.scram-sha-256.KEY, before the others.
  std::optional<std::string_view> FindFor(std::string_view mechanism, std::string_view key) const;

  // With Kafka's default.
  std::string_view Text(std::string_view key) const;

  // "listener.name.internal.KEY": how to give it to this listener.
  std::string OwnName(std::string_view key) const;
  // The error of a setting that cannot work: "NAME=VALUE: why", with the name by which it was
  // given. Secrets are not repeated.
  std::unexpected<Error> Wrong(std::string_view key, std::string_view why) const;

 private:
  std::optional<std::string_view> FindExactly(const std::string& name) const;

  const ConfigMap& values_;
  const std::string prefix_;
};

// Whether every listener takes nobody but users of SCRAM, whom the metadata have.
bool TakeOnlyScramUsers(const std::vector<ListenerConfig>& listeners, const ConfigMap& settings);

}  // namespace gneiss::server
