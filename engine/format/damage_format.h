// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/format/format.h"

namespace gneiss::engine::format {

// The entries that recovery from damage needs. Releases before 0.5.0 ignore them.

struct OffsetRange {
  Offset begin{0};
  Offset end{0};
  auto operator<=>(const OffsetRange&) const = default;
};

// ON DISK: never renumber. Of two causes the higher one counts.
enum class LossCause : std::uint8_t {
  kAccepted = 0,  // by gneiss repair
  kPowerCut = 1,  // as far as the files tell
  kDamage = 2,
};

// In the state column family: this column family was salvaged, so its partition's state has to be
// rebuilt from the log. It is keyed by name, since the binding may be lost.
struct DamageNote {
  LossCause cause = LossCause::kDamage;
  bool has_salvaged_state = false;  // else only segments have lost batches
  std::string file{};               // within the store
  std::vector<OffsetRange> lost{};
  std::optional<OffsetRange> from_damaged_wal{};
  bool operator==(const DamageNote&) const = default;
};
std::string DamageNoteKey(std::string_view family_name);
std::string EncodeDamageNote(const DamageNote& note);
Result<DamageNote> DecodeDamageNote(std::string_view value);

// In the state column family, with the value of a hole: this compacted log is served without
// records that damage has taken. Its backup cannot tell them from those that compaction has
// removed.
std::string LossMarkerKey(std::string_view family_name);

// In the state column family: the bits of ReplicaMark. Releases before 0.6.0 ignore it, since it is
// outside the partition's prefix.
std::string ReplicaMarksKey(const PartitionRef& ref);
Result<PartitionRef> DecodeReplicaMarksKey(std::string_view key);
std::string EncodeReplicaMarks(std::uint8_t marks);
Result<std::uint8_t> DecodeReplicaMarks(std::string_view value);

// In the metadata store: a copy of the partition state that cannot be rebuilt from the log.
struct StateBackup {
  LogStart log_start{};
  std::optional<Tier> tier{};
  EarlierEpochs earlier_epochs{};
  Offset synced_end{0};  // records below it were fsynced, so no power cut takes them
  bool operator==(const StateBackup&) const = default;
};
std::string StateBackupsBegin();
std::string StateBackupKey(const PartitionRef& ref);
Result<PartitionRef> DecodeStateBackupKey(std::string_view key);
std::string EncodeStateBackup(const StateBackup& backup);
Result<StateBackup> DecodeStateBackup(std::string_view value);

}  // namespace gneiss::engine::format
