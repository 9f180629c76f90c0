// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>

#include "protocol/base/result.h"
#include "server/seed/format/seed.h"
#include "server/seed/seed_marker.h"

namespace gneiss::server {
class Broker;
class RequestSender;
}  // namespace gneiss::server

namespace gneiss::seed {

struct SeedOptions {
  std::filesystem::path path{};  // empty: no seed
  // The data are a throw-away copy: the seed is added to them, and need not be atomic or durable.
  bool is_on_copy = false;
};

// Seeder applies a seed to a starting broker, all or nothing. It must outlive the engine, since
// its destructor discards the data unless Apply has succeeded. Threads: the starting one.
class Seeder {
 public:
  // Before the engine opens. REQUIRES: `directories` are new, or a throw-away copy.
  static Result<std::unique_ptr<Seeder>> Prepare(const SeedOptions& options,
                                                 const Directories& directories);

  // Once the coordinators run, and before clients are accepted.
  Status Apply(const server::Broker& broker, server::RequestSender& sender);

 private:
  Seed seed_;
  std::unique_ptr<SeedMarker> marker_;  // null on a throw-away copy
};

}  // namespace gneiss::seed
