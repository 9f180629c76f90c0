// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// StartupLogins admits the leader to a controller whose log is behind. That log may lack the user
// or the password that the leader logs in with, and only the leader can bring it up to date. So the
// users of --add_scram count until then, provisionally: for RaftExchange only.
// Threads: any.
class StartupLogins {
 public:
  explicit StartupLogins(const BrokerConfig& config) : config_(config) {}

  // The node has data of a cluster. `checkpoint` is its broker's, or null. Before the first Find.
  void NoteClusterData(MetadataImagePtr checkpoint);
  // A credential that takes the place of the one in `image`, if any. Users of --add_scram may have
  // been revoked, so a node with data accepts only the one that it logs in with itself.
  std::optional<ScramCredential> Find(const MetadataImage& image, const std::string& name,
                                      ScramMechanism mechanism) const;

  void NoteDeniedVoter(std::string principal) EXCLUDES(mutex_);
  // A line for /readyz; empty if no voter was denied.
  std::string ExplainDenial() const EXCLUDES(mutex_);

 private:
  const BrokerConfig& config_;
  bool has_cluster_data_ = false;
  MetadataImagePtr checkpoint_;
  mutable Mutex mutex_;
  std::string denied_voter_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
