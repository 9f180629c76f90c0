// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace gneiss::server {

// Of a container that its host cannot reach by the container's own address: from where connections
// come that use a published port, as "172.17.0.1". Empty if there is no such place, or clients that
// come from there may know the container's address.
std::string HostGateway();
// The same by the kernel's release, as `uname -r` prints it, and a file like /proc/net/route.
std::string HostGateway(std::string_view kernel_release, const std::filesystem::path& routes);

}  // namespace gneiss::server
