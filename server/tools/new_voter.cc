// SPDX-License-Identifier: Apache-2.0
#include "server/tools/new_voter.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "server/base/text.h"
#include "server/config/properties_file.h"
#include "server/tools/options.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using VoterListener = protocol::AddRaftVoterRequest::Listener;

[[noreturn]] void RefuseControllerFile(const std::string& why) {
  GiveUp(why + ". Is this a valid controller configuration file?");
}

std::int32_t VoterIdOf(const Settings& controller) {
  if (!controller.contains("node.id")) {
    RefuseControllerFile("node.id not found in configuration file");
  }
  const std::int32_t id = ParseIntOrThrow(controller.at("node.id"));
  if (id < 0) RefuseControllerFile("node.id was negative in configuration file");
  if (!ValueOf(controller, "process.roles").contains("controller")) {
    RefuseControllerFile("process.roles did not contain 'controller' in configuration file");
  }
  return id;
}

std::filesystem::path MetadataDirectoryOf(const Settings& controller) {
  if (controller.contains("metadata.log.dir")) return controller.at("metadata.log.dir");
  const std::string log_dirs = ValueOf(controller, "log.dirs", ValueOf(controller, "log.dir"));
  if (log_dirs.empty()) RefuseControllerFile("Neither metadata.log.dir nor log.dirs were found");
  return Trim(Split(log_dirs, ',').front());
}

Uuid ReadDirectoryId(const std::filesystem::path& directory) {
  for (const char* const name : {"quorum/meta.properties", "meta.properties"}) {
    const Result<Settings> properties = server::ReadPropertiesFile((directory / name).string());
    if (!properties) continue;
    const Result<Uuid> id = Uuid::Parse(ValueOf(*properties, "directory.id"));
    if (!id) GiveUp("No directory id found in " + directory.string());
    return *id;
  }
  GiveUp("Unable to read meta.properties from " + directory.string());
}

// "host:port" by listener name. An advertised address replaces the one that is listened on.
std::map<std::string, std::string> ListenerAddresses(const Settings& controller) {
  std::map<std::string, std::string> addresses;
  for (const char* const key : {"listeners", "advertised.listeners"}) {
    const std::string list = ValueOf(controller, key);
    for (const std::string_view listener : server::SplitList(list)) {
      const std::size_t scheme = listener.find("://");
      if (scheme == std::string_view::npos) {
        RefuseControllerFile(std::string(listener) + " in " + key + " is not NAME://host:port");
      }
      const std::string address(listener.substr(scheme + 3));
      addresses[UpperCase(listener.substr(0, scheme))] =
          address.rfind(':') == 0 ? "localhost" + address : address;
    }
  }
  return addresses;
}

std::vector<VoterListener> VoterListenersOf(const Settings& controller) {
  const std::map<std::string, std::string> addresses = ListenerAddresses(controller);
  const std::string names = UpperCase(ValueOf(controller, "controller.listener.names"));
  if (names.empty()) RefuseControllerFile("controller.listener.names was not found");
  std::vector<VoterListener> listeners;
  for (const std::string_view name : server::Distinct(server::SplitList(names))) {
    const auto address = addresses.find(std::string(name));
    if (address == addresses.end()) {
      GiveUp("Cannot find information about controller listener name: " + std::string(name));
    }
    const auto [host, port] = ParseServers(address->second).front();
    listeners.push_back({address->first, host, static_cast<std::uint16_t>(port)});
  }
  return listeners;
}

}  // namespace

protocol::AddRaftVoterRequest ReadNewVoter(const Settings& controller) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = VoterIdOf(controller);
  request.voter_directory_id = ReadDirectoryId(MetadataDirectoryOf(controller));
  request.listeners = VoterListenersOf(controller);
  return request;
}

}  // namespace gneiss::tools
