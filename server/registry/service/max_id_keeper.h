// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/registry/store/state.h"

namespace gneiss::server {

class Broker;

// MaxIdKeeper copies the highest schema ids to the cluster metadata, so that they outlive any loss
// in the schemas topic. Each broker writes a config of its own, so none lowers another's.
// Threads: any but an event loop.
class MaxIdKeeper {
 public:
  using MaxIds = registry::State::MaxIds;

  explicit MaxIdKeeper(Broker& broker) : broker_(broker) {}

  // The highest of the metadata and of all calls of Raise.
  MaxIds Known() EXCLUDES(mutex_);
  // Saves them in the background, with retries.
  void Raise(const MaxIds& ids) EXCLUDES(mutex_);
  // Also returns once the controller has saved nothing for a few seconds.
  void RaiseAndWait(const MaxIds& ids) EXCLUDES(mutex_);

  void RequestStop() { worker_.RequestStop(); }
  // REQUIRES: calls to the controller return.
  void Join() { worker_.Stop(); }

 private:
  void ReadMetadata() REQUIRES(mutex_);
  void SaveUntilCurrent() EXCLUDES(mutex_);

  Broker& broker_;
  Mutex mutex_;
  CondVar saved_changed_;
  MaxIds known_ GUARDED_BY(mutex_);
  MaxIds saved_ GUARDED_BY(mutex_);
  std::optional<TimePoint> saving_since_ GUARDED_BY(mutex_);  // none: the worker is idle
  Worker worker_{"schema-ids"};
};

}  // namespace gneiss::server
