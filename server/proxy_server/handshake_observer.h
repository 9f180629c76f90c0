// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocol/api_keys.h"

namespace gneiss::server::proxy {

struct ClientSoftware {
  std::string name = "unknown";
  std::string version = "unknown";
};

// HandshakeObserver follows the ApiVersions and SASL messages that pass between a client and
// upstream. It keeps no credentials, and ignores what it cannot decode. Threads: one at a time.
class HandshakeObserver {
 public:
  static bool Observes(protocol::ApiKey key) {
    using enum protocol::ApiKey;
    return key == kApiVersions || key == kSaslHandshake || key == kSaslAuthenticate;
  }

  // Both bodies begin with the header's tagged fields.
  void OnRequest(protocol::ApiKey key, std::int16_t version, std::span<const std::byte> body);
  void OnResponse(protocol::ApiKey key, std::int16_t version, std::span<const std::byte> body);
  // After SaslHandshake v0.
  void OnClientToken(std::string_view token);
  void OnServerToken(std::string_view token);

  bool has_chosen_mechanism() const { return !mechanism_.empty(); }
  // Upstream has sent the last message of a mechanism that is known here.
  bool is_authenticated() const { return is_authenticated_; }
  // Known for PLAIN and SCRAM without a delegation token.
  std::string_view user() const { return is_authenticated_ ? user_ : std::string_view(); }
  std::int16_t api_versions_max() const { return api_versions_max_; }  // of upstream, if known
  const ClientSoftware& software() const { return software_; }

 private:
  ClientSoftware software_;
  std::string mechanism_;
  std::string user_;
  std::int16_t api_versions_max_ = INT16_MAX;
  bool has_token_ = false;
  bool has_challenge_ = false;
  bool is_authenticated_ = false;
};

}  // namespace gneiss::server::proxy
