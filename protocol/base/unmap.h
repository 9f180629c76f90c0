// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>

// Unmapping the last reference to a deleted file frees its page cache and its disk blocks, which
// takes about 0.2 ms for each MB. Threads: any.
namespace gneiss {

// From now on a background thread does the work of this thread's calls of Unmap.
void UnmapInBackgroundForThisThread();

void Unmap(std::span<const std::byte> mapping);

}  // namespace gneiss
