// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/security/sasl_settings.h"
#include "server/security/tls_context.h"

namespace gneiss::server {

struct ListenerSecurity;
// What a listener has now, without reading a file; nothing once it is gone. Threads: any.
using LatestSecurity = std::function<std::optional<ListenerSecurity>()>;

// How the connections of a listener are protected, and how their clients say who they are.
struct ListenerSecurity {
  std::shared_ptr<const TlsContext> tls;     // null: they are in plain text
  std::shared_ptr<const SaslSettings> sasl;  // null: they do not say it by SASL
  std::shared_ptr<const WatchedFiles> files = std::make_shared<const WatchedFiles>();

  std::optional<TimePoint> retry_at{};  // set while a part is in force that could not be renewed

  // A listener is bound before the dynamic settings are known. Until the first renewal these are
  // the settings of then that say who is trusted. If they turn out to be overridden by ones that
  // cannot be read, nobody is let in.
  std::optional<ConfigMap> provisional_trust{};
  bool refuses_clients = false;
  CurrentSaslSettings current_sasl{};  // for re-authentication; may be none
  LatestSecurity latest{};             // of an accepted connection
  // Set if the other nodes of a cluster use this listener. It has a user if this node authenticates
  // to theirs with a password.
  std::shared_ptr<const SaslLogin> node_login{};

  bool NeedsRenewal() const {
    return files->HaveChanged() || (retry_at && Clock::System().Now() >= *retry_at);
  }
  // Every client proves who it is.
  bool demands_login() const {
    return sasl != nullptr || (tls != nullptr && tls->demands_certificate());
  }
};

// Of the broker's settings, what its protocol needs. `fetch`: see ReadSaslSettings. An error is one
// sentence for an operator: which key, which value, what is allowed.
Result<ListenerSecurity> ReadListenerSecurity(const ListenerConfig& listener,
                                              const ConfigMap& settings,
                                              const FetchTokens& fetch = {});

// The same for a listener that has `old`. Of TLS and SASL, the one that cannot be read stays as it
// is, with a warning, and does not hold back the other: a damaged key store keeps no removed user
// valid. `files` are watched besides those that the settings name.
ListenerSecurity RenewListenerSecurity(ListenerSecurity old, const ListenerConfig& listener,
                                       const ConfigMap& settings, const FetchTokens& fetch,
                                       WatchedFiles files = {});

}  // namespace gneiss::server
