// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/net/http/remote_keys.h"
#include "server/net/listener.h"
#include "server/security/static_settings.h"
#include "server/security/token_logins.h"

namespace gneiss::server {

// NodeSecurity gives the listeners of a broker or a controller their TLS and SASL settings and
// their accounts, from the node's file and the metadata. Threads: any.
class NodeSecurity {
 public:
  // `config` outlives it. `image` is called only once listeners accept connections.
  NodeSecurity(const BrokerConfig& config, std::function<MetadataImagePtr()> image);

  // Who can log in by SCRAM.
  ScramAccounts Accounts();
  // How issuers' keys are fetched.
  FetchTokens Fetcher() const;
  // `settings` are the node's, in force or to be so.
  Result<ListenerOptions> OptionsOf(const ListenerConfig& listen, const ConfigMap& settings) const;

  ConfigMap SettingsOfFile() const { return static_settings_.Current(); }
  // The node's file, above it what was changed at run time for all brokers, and its own changes.
  // `files`: see StaticSettings::Current.
  ConfigMap SettingsWith(const MetadataImage& image, const ConfigMap& own,
                         WatchedFiles* files = nullptr) const;
  ConfigMap SettingsIn(const MetadataImage& image, WatchedFiles* files = nullptr) const;

  // Open connections outlive a change, so a wrong certificate would show only at a restart.
  Status CheckBrokersCanConnect(const ListenerConfig& listener, const ConfigMap& changed) const;

 private:
  const BrokerConfig& config_;
  const std::function<MetadataImagePtr()> image_;
  mutable StaticSettings static_settings_;
  TokenLogins token_logins_;
  mutable RemoteKeys remote_keys_;
};

// A subscriber of the metadata, through which sessions learn that their user or token is gone.
void NoteCredentialChanges(const MetadataImage& before, const MetadataImage& after);

// Whether a dynamic config of any broker differs.
bool ChangesBrokerConfigs(const MetadataImage& before, const MetadataImage& after);

}  // namespace gneiss::server
