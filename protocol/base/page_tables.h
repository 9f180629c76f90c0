// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace gneiss {

// The kernel keeps 2 MB of page tables for each GB that was read through a mapping, even after the
// pages are gone. Readers of watched mappings (lost_pages.h) report here, and a background thread
// frees the tables when they have grown. Threads: any.
void NoteMappedRead(std::size_t bytes);

std::size_t PageTableBytes();  // of this process; 0 if unknown
// Addresses stay valid, and readers may go on meanwhile.
void FreePageTables();

}  // namespace gneiss
