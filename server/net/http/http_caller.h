// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/metadata/acl.h"

namespace gneiss::server {

// Where a request comes from, and its credentials.
struct HttpPeer {
  bool is_control_socket = false;
  bool is_local = false;  // from a loopback address, and not forwarded by a proxy
  std::string host{};
  std::string authorization{};     // the header; may be empty
  std::string certificate_user{};  // empty: no client certificate
};

// An operation on a resource, as in Kafka's ACLs.
struct HttpAction {
  AclOperation operation;
  AclResourceType type = AclResourceType::kCluster;
  std::string_view name = kClusterResource;

  // DESCRIBE on the cluster is the only action open to anonymous remote callers.
  bool is_monitoring() const {
    return operation == AclOperation::kDescribe && type == AclResourceType::kCluster;
  }
};

// The result of authentication. By default it permits nothing.
struct HttpCaller {
  enum class Authentication { kMissing, kFailed, kSucceeded, kNotRequired };

  Authentication authentication = Authentication::kMissing;
  std::string user{};  // with kSucceeded
  // False: it may monitor, but must not learn the names of topics, groups and clients. May block.
  std::function<bool()> sees_names = [] { return true; };
  // May block. A denial by the ACLs is logged and counted.
  std::function<bool(const HttpAction&)> may = [](const HttpAction&) { return false; };
};

// The caller on a listener without authentication. On the control socket it may do everything; so
// may a local program, unless the broker has authentication or ACLs. All others may only monitor.
HttpCaller AnonymousCaller(const HttpPeer& peer, std::function<bool()> broker_is_secured);

}  // namespace gneiss::server
