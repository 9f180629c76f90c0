// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_changes.h"

#include <memory>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/config/config_schema.h"
#include "server/security/certificate_hosts.h"
#include "server/security/key_store.h"
#include "server/security/tls_context.h"

namespace gneiss::server {
namespace {

struct BrokerTls {
  std::shared_ptr<const TlsContext> server, client;

  X509* certificate() const { return SSL_CTX_get0_certificate(server->ssl()); }
};

Result<BrokerTls> ReadBrokerTls(const ListenerSettings& settings, SecurityProtocol protocol) {
  WatchedFiles files;
  BrokerTls tls;
  GNEISS_ASSIGN_OR_RETURN(tls.server, TlsContext::Read(settings, protocol, files));
  GNEISS_ASSIGN_OR_RETURN(tls.client, TlsContext::ReadForClient(settings, files));
  return tls;
}

// Host names are not checked.
Status HandshakeInMemory(const BrokerTls& from, const BrokerTls& to) {
  constexpr int kFlightsMax = 16;
  const std::shared_ptr<SSL> server(SSL_new(to.server->ssl()), &SSL_free);
  const std::shared_ptr<SSL> client(SSL_new(from.client->ssl()), &SSL_free);
  BIO *server_end = nullptr, *client_end = nullptr;
  if (!server || !client || BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1)
    return Fail(Errc::kInternal, "cannot initialize TLS: " + OpenSslError());
  SSL_set_bio(server.get(), server_end, server_end);
  SSL_set_bio(client.get(), client_end, client_end);
  SSL_set_verify(client.get(), SSL_VERIFY_PEER, nullptr);
  SSL_set_accept_state(server.get());
  SSL_set_connect_state(client.get());
  ERR_clear_error();
  for (int flight = 0; flight < kFlightsMax && ERR_peek_error() == 0; ++flight) {
    SSL_do_handshake((flight % 2 == 0 ? client : server).get());
    if (SSL_is_init_finished(client.get()) == 1 && SSL_is_init_finished(server.get()) == 1)
      return {};
  }
  return Fail(Errc::kInvalidArgument,
              "With these TLS settings the brokers cannot connect to each other (" +
                  OpenSslError() + "). Add the certificate's issuer to all trust stores first.");
}

Status CheckCertificateNames(const BrokerTls& old, const BrokerTls& next,
                             const ListenerSettings& settings, const InterBrokerTls& listener) {
  if (old.client->checks_host() && IsCertificateFor(*old.server, listener.host) &&
      !IsCertificateFor(*next.server, listener.host) &&
      !ConfigBoolean(settings.Text("ssl.allow.san.changes"))) {
    return settings.Wrong("ssl.allow.san.changes", "the new certificate is not for " +
                                                       listener.host +
                                                       ", by which other brokers reach this one");
  }
  const bool names_principal = listener.has_authorizer &&
                               listener.protocol == SecurityProtocol::kSsl &&
                               next.server->demands_certificate();
  if (names_principal && !ConfigBoolean(settings.Text("ssl.allow.dn.changes")) &&
      X509_subject_name_cmp(old.certificate(), next.certificate()) != 0) {
    return settings.Wrong(
        "ssl.allow.dn.changes",
        "the new certificate has another subject, so this broker could lose its permissions");
  }
  return {};
}

}  // namespace

Status CheckInterBrokerTlsChange(const ListenerSettings& before, const ListenerSettings& after,
                                 const InterBrokerTls& listener) {
  const Result<BrokerTls> old = ReadBrokerTls(before, listener.protocol);
  // The certificate may have expired, or the trust store may hold only those of the other brokers.
  if (!old || !HandshakeInMemory(*old, *old)) return {};
  GNEISS_ASSIGN_OR_RETURN(const BrokerTls next, ReadBrokerTls(after, listener.protocol));
  GNEISS_RETURN_IF_ERROR(HandshakeInMemory(next, next));
  if (!listener.has_peers) return {};
  GNEISS_RETURN_IF_ERROR(HandshakeInMemory(*old, next));
  GNEISS_RETURN_IF_ERROR(HandshakeInMemory(next, *old));
  return CheckCertificateNames(*old, next, after, listener);
}

}  // namespace gneiss::server
