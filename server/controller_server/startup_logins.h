// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// StartupLogins admits the leader to a controller whose log is behind. That log may lack the user
// or the password that the leader logs in with, and only the leader can bring it up to date. So the
// users of --add_scram count until then.
// Threads: any.
class StartupLogins {
 public:
  explicit StartupLogins(const BrokerConfig& config) : config_(config) {}

  // The credential to check a login against. Where `image` has the user too, that of --add_scram
  // wins only with the password that this node itself logs in with.
  std::optional<ScramCredential> Find(const MetadataImage& image, const std::string& name,
                                      ScramMechanism mechanism) EXCLUDES(mutex_);
  // Whether Find has offered this user, and `image` still lacks it. It may have been deleted.
  bool IsUnconfirmed(const MetadataImage& image, const std::string& name) const EXCLUDES(mutex_);

  void NoteDeniedVoter(std::string principal) EXCLUDES(mutex_);
  // A line for /readyz; empty if no voter was denied.
  std::string ExplainDenial() const EXCLUDES(mutex_);

 private:
  const BrokerConfig& config_;
  mutable Mutex mutex_;
  std::set<std::pair<std::string, ScramMechanism>> offered_ GUARDED_BY(mutex_);
  std::string denied_voter_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
