// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <vector>

#include "protocol/base/clock.h"
#include "server/upstream/topics/topic_sync.h"

namespace gneiss::server {

// How far a mirror partition that is led here counts as copied: its last stable offset, or
// kNoOffset if it may differ from upstream's. With a `hold`, new writes wait for so long, and it is
// also kNoOffset until those in flight are copied.
Offset PromotableOffset(const LinkedTopicParts& parts, const Partition& partition,
                        std::chrono::milliseconds hold);

// Promotions takes mirrors from gneiss.upstream=promote to none. It notes upstream's end offsets,
// waits until the last stable offsets here have reached them, copies the groups' offsets once
// more, and drains the pass-through writes. The target of a delay topic waits for that topic.
// Nothing is stored: after a restart or failover, later
// end offsets are noted. Threads: one, which may block.
class Promotions {
 public:
  Promotions(const LinkedTopicParts& parts, const TopicSync& sync) : parts_(parts), sync_(sync) {}

  // Takes each promotion as far as it goes now. Returns when to call again; max(): none is left.
  TimePoint Advance();

 private:
  using Offsets = std::vector<Offset>;  // by partition
  struct Promotion {
    TimePoint began{};
    TimePoint due{};
    Offsets upstream_ends{};  // empty: not noted yet
  };

  // An error says what the promotion waits for.
  Status TryToComplete(const TopicImage& topic, const UpstreamSource& source,
                       Promotion& promotion) const;
  Status Drain(const TopicImage& topic) const;
  Status CutOver(const TopicImage& topic) const;
  Result<Offsets> UpstreamEnds(const std::string& name, const UpstreamSource& source) const;
  Offsets CopiedEnds(const TopicImage& topic, std::chrono::milliseconds hold = {}) const;
  Status SyncLogs(const TopicImage& topic) const;

  const LinkedTopicParts& parts_;
  const TopicSync& sync_;
  std::map<Uuid, Promotion> pending_;  // by local topic id
};

}  // namespace gneiss::server
