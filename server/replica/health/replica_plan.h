// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "engine/api/replica_health.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// After so many failures of the preferred way to repair, the other one is tried too.
inline constexpr int kPreferredRepairAttempts = 3;

// What a broker does with a replica. docs/architecture.md has the table.
struct ReplicaPlan {
  // ---- Serve ----
  bool serves_as_follower = true;  // consumers may fetch from it
  bool is_listed_as_damaged = false;

  // ---- Lead ----
  // In an election by log end offsets, it is a candidate only once all replicas can be compared.
  bool is_last_resort = false;
  bool hands_over = false;  // it leads, and another member of the ISR should

  // ---- Repair ----
  bool patches = false;  // unreadable batches are fetched from other replicas, and put in place
  enum class Replacement : std::uint8_t {
    kNone,
    kAwaitsIsr,    // too few other replicas are in the ISR
    kAwaitsStore,  // the controllers have it as lost for another reason
    kDue,          // it gets kNeedsReplacement, once a member of the ISR has read its whole log
  };
  Replacement replacement = Replacement::kNone;  // if it is not patched
  bool leaves_isr = false;
  bool is_discarded = false;  // it is set aside now, and fetched again
  // When it is opened: it does not fetch, and is discarded once another broker leads.
  bool is_outdated = false;

  bool needs_repair() const { return patches || replacement != Replacement::kNone; }
};

// The one place that decides how far a replica is trusted. No I/O.
ReplicaPlan PlanForReplica(const engine::ReplicaHealth& health, const PartitionImage& partition,
                           BrokerId self, const TopicConfig& topic, int failed_repairs = 0);

// Whether another broker leads, and nobody relies on this one to have the committed records.
bool CanRefetch(const PartitionImage& partition, BrokerId self);

}  // namespace gneiss::server
