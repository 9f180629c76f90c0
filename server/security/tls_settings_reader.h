// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"
#include "server/config/listener_settings.h"

struct ssl_ctx_st;

namespace gneiss::server {

// TlsSettingsReader applies Kafka's ssl.* settings to an OpenSSL context: for listeners, for the
// broker's outgoing connections and for the tools. Errors name the setting.
// Threads: one. Borrows the settings and the context.
class TlsSettingsReader {
 public:
  using FileReader = std::function<Result<std::string>(const std::string& path)>;

  TlsSettingsReader(const ListenerSettings& settings, FileReader read_file, ssl_ctx_st* ssl)
      : settings_(settings), read_file_(std::move(read_file)), ssl_(ssl) {}

  Status ReadVersions();
  Status ReadCiphers();  // after ReadVersions
  Status ReadKey();
  Status ReadTrust();  // without a trust store, the system's authorities

  // All of the above; the key store is optional.
  Status ReadForClient();
  // Whether a client verifies the server's host name.
  bool VerifiesHost() const;

 private:
  Result<std::string_view> StoreSetting(std::string_view text, std::string_view location) const;
  Result<std::string> StoreBytes(std::string_view key);

  const ListenerSettings& settings_;
  const FileReader read_file_;
  ssl_ctx_st* const ssl_;
};

}  // namespace gneiss::server
