// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/host_gateway.h"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include <arpa/inet.h>
#include <sys/utsname.h>

#include "server/base/text.h"

namespace gneiss::server {

std::string HostGateway() {
  utsname system{};
  return ::uname(&system) == 0 ? HostGateway(system.release, "/proc/net/route") : "";
}

std::string HostGateway(std::string_view kernel_release, const std::filesystem::path& routes) {
  // The virtual machine of Docker Desktop. Elsewhere the host reaches its containers by their own
  // addresses. That of WSL 2 does not tell: Docker Desktop and plain Linux hosts both run there.
  if (!kernel_release.contains("linuxkit")) return "";
  // Programs of the node come from there, too, and reach a pod by its own address.
  if (std::getenv("KUBERNETES_SERVICE_HOST") != nullptr) return "";
  std::ifstream file(routes);
  for (std::string line; std::getline(file, line);) {
    std::istringstream columns(line);
    std::string interface, destination, gateway;
    columns >> interface >> destination >> gateway;
    const in_addr address{.s_addr = ParseNumber<in_addr_t>(gateway, 16).value_or(0)};
    if (destination != "00000000" || address.s_addr == 0) continue;
    std::array<char, INET_ADDRSTRLEN> text{};
    return ::inet_ntop(AF_INET, &address, text.data(), text.size());
  }
  return "";
}

}  // namespace gneiss::server
