// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>

// The pages of mapped files. Threads: any.
namespace gneiss {

// `bytes` from the start of their first page, as system calls want them.
std::span<std::byte> PagesOf(std::span<const std::byte> bytes);

// Whether `bytes` can be read without waiting for the disk.
bool IsResident(std::span<const std::byte> bytes);
// Starts to read just these. A page fault would read the whole readahead window around them.
void ReadExactly(std::span<const std::byte> bytes);

}  // namespace gneiss
