// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/wire/writer.h"

namespace gneiss::server {

// Loads libgneiss_raft.so, and with it the Go runtime, once for the process. The error says what to
// install. Threads: any.
Status LoadRaftLibrary();

// As in go/library.go. "Words" are big-endian 64-bit integers.
enum class RaftCommand : std::uint8_t {
  kMember,  // a: id, b: 1 for a voter. An argument of the next kStart, kStepSnapshot or kCompact
  kEntry,   // a: index, data: the entry. An argument of the next kStart or kPropose
  kStart,   // a: own id, b: election ticks, words: snapshot index and term, term, vote, commit
  kTick,
  kExpireLease,  // grants votes as if the leader had been silent for an election timeout
  kCampaign,
  kStep,          // a: sender, data: the message
  kStepSnapshot,  // a: sender, b: its term, words: snapshot index and term
  kPropose,
  kReady,
  kApplyChange,  // a: id, b: a MemberChange::Type
  kAdvance,
  kCompact,             // a: index of the new snapshot, b: last index to discard
  kReportUnreachable,   // a: id
  kReportSnapshot,      // a: id, b: a SnapshotOutcome
  kTransferLeadership,  // a: id
  kSeed,                // a: the seed of all election timeouts in the process
};

enum class RaftOutput : std::uint8_t {
  kPanic,  // data: the reason
  kLostWrites,
  kMustSync,
  kHardState,  // a: term, b: vote, word: commit
  kInstallSnapshot,
  kEntry,         // a: index, data: the entry
  kMessage,       // a: recipient, data: the message
  kSendSnapshot,  // a: recipient
  kCommitted,     // as kEntry
  kLeader,        // a: id or 0, b: term
  kState,         // a: last stored index, b: 1 if there is a Ready
  kProgress,      // a: id, b: match index
};

struct RaftOutputItem {
  RaftOutput kind = RaftOutput::kPanic;
  std::uint64_t a = 0;
  std::uint64_t b = 0;
  SharedBytes data{};
};

// RaftHandle owns one node inside the library. REQUIRES: LoadRaftLibrary has succeeded.
// Threads: one at a time.
class RaftHandle {
 public:
  RaftHandle() = default;
  ~RaftHandle();
  RaftHandle(const RaftHandle&) = delete;
  RaftHandle& operator=(const RaftHandle&) = delete;

  void Queue(RaftCommand command, std::uint64_t a = 0, std::uint64_t b = 0,
             const SharedBytes& data = {});
  bool has_commands() const { return commands_.size() > 0; }
  // Runs the queued commands in one call. REQUIRES: has_commands().
  std::vector<RaftOutputItem> Execute();

 private:
  std::uintptr_t handle_ = 0;
  wire::Writer commands_;
};

}  // namespace gneiss::server
