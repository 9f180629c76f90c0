// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include "server/upstream/mirror/mirror.h"
#include "server/upstream/proxy/offset_lookups.h"
#include "server/upstream/read_through.h"

namespace gneiss::server {

// CopyReads is the CopySource of a broker with an upstream.
class CopyReads final : public CopySource {
 public:
  CopyReads(UpstreamClient& client, Mirror& mirror, OffsetLookups& lookups)
      : mirror_(mirror), lookups_(lookups), read_through_(client) {}
  void Stop() { read_through_.Stop(); }

  CopyStatus StatusOf(const Partition& copy) const override { return mirror_.StatusOf(copy); }
  bool NoteRead(const Partition& cache, Offset from, std::int8_t isolation_level) override {
    return mirror_.NoteRead(cache, from, isolation_level);
  }
  std::vector<UpstreamRecordsPtr> Read(std::span<const CacheMiss> misses,
                                       std::int8_t isolation_level,
                                       const std::function<void()>& wake) override {
    return read_through_.Read(misses, isolation_level, wake);
  }
  void ListOffset(const PartitionPtr& copy, TimestampMs timestamp,
                  std::function<void(std::optional<Offset>)> done) override {
    lookups_.ListOffset({copy, timestamp}, std::move(done));
  }
  void FindShareStart(const PartitionPtr& mirror, const std::string& group,
                      std::function<void(std::optional<Offset>)> done) override {
    lookups_.FindShareStart(mirror, group, std::move(done));
  }

 private:
  Mirror& mirror_;
  OffsetLookups& lookups_;
  ReadThrough read_through_;
};

}  // namespace gneiss::server
