// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <string_view>
#include <vector>

namespace gneiss {

// The cgroup directories whose limits of `controller` apply to this process, in either version.
// `root` is that of the file system.
std::vector<std::filesystem::path> CgroupsOf(std::string_view controller,
                                             const std::filesystem::path& root);

// The CPU quota of the container or service in cores, rounded up. SIZE_MAX: there is none.
std::size_t CpuQuota(const std::filesystem::path& root = "/");

// How many threads of one kind the memory limit has room for, with their stacks and buffers.
std::size_t AffordableThreads();

// The count by which threads and stores are sized: the least of the machine's cores, the affinity
// mask and the CPU quota, and fewer if memory is small. GNEISS_CORES replaces the first three.
std::size_t UsableCores();

inline constexpr std::size_t kCoresMax = 1024;
// 0 if `text` is no valid value of GNEISS_CORES.
std::size_t ParseCores(std::string_view text);

}  // namespace gneiss
