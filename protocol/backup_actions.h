// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::protocol {

// What a Backup request asks for. ON THE WIRE: never renumber.
enum class BackupAction : std::int8_t {
  kStatus = 0,
  kUpload = 1,
  kVerify = 2,
  kVerifyAllBytes = 3,
  kPrepareDeletion = 4,  // refuses appends, uploads, and saves the group offsets
  kPlanUndoDeleted = 5,
  kPlanUndoExpired = 6,
  kPlanUndoReplaced = 7,
  kRestoreOffsets = 8,
  kUndoStatus = 9,  // as kStatus, with the gaps of the import
  kTakeBack = 10,
  kForceTakeBack = 11,
  kCancelDeletion = 12,
};

}  // namespace gneiss::protocol
