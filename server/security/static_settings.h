// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/mutex.h"
#include "server/config/broker_config.h"
#include "server/security/watched_files.h"

namespace gneiss::server {

// StaticSettings is the broker's file, in which the settings of TLS and SASL follow the files that
// config.providers take them from. Dynamic settings never pass here: a client could have any file
// read. Threads: any.
class StaticSettings {
 public:
  explicit StaticSettings(const BrokerConfig& config);

  // A setting whose file is missing or empty keeps its last value. If `watched` is not null, it is
  // set to the providers' files.
  ConfigMap Current(WatchedFiles* watched = nullptr) EXCLUDES(mutex_);

 private:
  void ResolveAgain() REQUIRES(mutex_);

  const ConfigMap provided_;
  ConfigMap providers_;  // their own settings
  Mutex mutex_;
  ConfigMap values_ GUARDED_BY(mutex_);
  WatchedFiles files_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
