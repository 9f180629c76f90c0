// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/config/authorizer_config.h"
#include "server/config/open_listeners.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/topic_config.h"
#include "server/net/http/http_caller.h"
#include "server/net/http/scram_passwords.h"
#include "server/security/listener_security.h"

namespace gneiss::server {

// The name by which the HTTP port has settings like a listener's: its protocol is in
// listener.security.protocol.map, and is PLAINTEXT if the map has none.
inline constexpr char kHttpListener[] = "HTTP";

// HttpSecurity protects the HTTP port as its security protocol says, with the settings, users and
// ACLs of the broker. Users of PLAIN and SCRAM come by basic authentication, OAUTHBEARER's with a
// bearer token. While it runs, the port can gain TLS or authentication but never lose them.
// Threads: any, except the destructor, which waits for settings that are being read.
class HttpSecurity {
 public:
  struct Parts {
    std::function<ConfigMap()> settings;  // the broker's, as of now
    const AuthorizerConfig& authorizer;
    // Null until the data is open.
    std::function<MetadataImagePtr()> image;
    Clock& clock;
    FetchTokens fetch_tokens{};  // see ReadSaslSettings
    // Whether one of the broker's listeners authenticates its clients.
    std::function<bool()> listeners_authenticate = [] { return false; };
    // Whether the node authenticates to upstream for its clients.
    std::function<bool()> lends_credentials = [] { return false; };
    std::string listener_name = kHttpListener;  // each service has its own settings
    bool requires_tls = false;                  // whatever its security protocol says
  };
  // An error is a sentence for an operator.
  static Result<std::unique_ptr<HttpSecurity>> Read(Parts parts);

  // Of the next connection; null: plain text. Looks from time to time whether settings or their
  // files have changed. While an issuer of tokens does not answer, what was there before holds.
  std::shared_ptr<const TlsContext> tls() EXCLUDES(mutex_);
  bool demands_login() const EXCLUDES(mutex_) { return Current().demands_login(); }

  const std::string& listener_name() const { return parts_.listener_name; }

  // Whether a peer without a login gets what the node's Kafka clients need one for. Then the
  // settings have to say so, unless the node has nothing to protect from that peer.
  bool AdmitsAnonymous(const HttpPeer& peer) const;

  // Who the peer is and what it may do. Takes milliseconds. The result must not outlive this
  // object.
  HttpCaller Authenticate(const HttpPeer& peer) EXCLUDES(mutex_);

  // Whether the port could work with these settings. Blocks.
  Status Check(const ConfigMap& settings) const EXCLUDES(mutex_);

 private:
  explicit HttpSecurity(Parts parts) : parts_(std::move(parts)) {}

  // The port as a listener, with no less protection than it has.
  Result<ListenerConfig> PortIn(const ConfigMap& settings) const EXCLUDES(mutex_);
  Result<ListenerSecurity> ReadFrom(const ConfigMap& settings) const EXCLUDES(mutex_);
  // Not valid if no renewal has been started.
  std::future<void> StartRenewalIfDue() EXCLUDES(mutex_);
  void Renew(ConfigMap settings) EXCLUDES(mutex_);
  ListenerSecurity Current() const EXCLUDES(mutex_);

  const Parts parts_;
  const bool states_access_ = StatesAccessTo(parts_.settings(), parts_.listener_name);
  ScramPasswords scram_;
  mutable Mutex mutex_;
  ConfigMap settings_ GUARDED_BY(mutex_);  // that security_ was read from
  ListenerSecurity security_ GUARDED_BY(mutex_);
  TimePoint checked_ GUARDED_BY(mutex_){};         // when both were last looked at
  bool has_seen_data_ GUARDED_BY(mutex_) = false;  // and with it the dynamic settings
  bool is_renewing_ GUARDED_BY(mutex_) = false;
  Worker worker_{"http-security", {.idle_max = Worker::Duration(0)}};
};

}  // namespace gneiss::server
