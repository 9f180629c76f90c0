// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>

#include "engine/files/file_mapping.h"
#include "engine/files/sst_format.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine::sst {

// Verifies a data block of a mapped table, and returns its contents: decompressed if it is stored
// with zstd, else in place. A few recent blocks are cached, since the next fetch begins in the
// block where the previous one ended. Nothing for damage and other codecs. Threads: any.
std::optional<SharedBytes> LoadBlock(const std::shared_ptr<const FileMapping>& table,
                                     const BlockHandle& block);

// The compressed block that begins at `at`, found without the index. It is not verified.
std::optional<BlockHandle> CompressedBlockAt(const FileMapping& table, std::uint64_t at);

// False while decompressed blocks, such as those in responses to slow consumers, take a sixteenth
// of the process's memory limit or 256 MiB.
bool HasMemoryForBlocks();

}  // namespace gneiss::engine::sst
