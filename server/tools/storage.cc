// SPDX-License-Identifier: Apache-2.0
// kafka-storage: what scripts call before they start a broker. Gneiss makes its directories itself,
// so there is nothing to format, and scripts are told so with exit code 0. Only users, the
// cluster id and the choices for a controller quorum, are kept for the first start.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "engine/format/format.h"
#include "protocol/base/private_directory.h"
#include "protocol/base/uuid.h"
#include "server/config/bootstrap_file.h"
#include "server/config/process_roles.h"
#include "server/security/first_users.h"
#include "server/security/scram_user.h"
#include "server/tools/cluster.h"
#include "server/tools/failure.h"
#include "server/tools/feature_levels.h"
#include "server/tools/subcommands.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kInfo[] = {
    {"config", Takes::kValue, "file", "The broker's server.properties. Required."},
};
constexpr OptionSpec kFormat[] = {
    {"add-scram", Takes::kValue, "credential",
     "A first user, as SCRAM-SHA-256=[name=alice,password=alice-secret]."},
    {"cluster-id", Takes::kValue, "id", "The id of the cluster. Required."},
    {"config", Takes::kValue, "file", "The broker's server.properties. Required."},
    {"feature", Takes::kValue, "name=level", "A feature level of a new quorum."},
    {"ignore-formatted", Takes::kNothing, "", "Keep the choices of an earlier format."},
    {"initial-controllers", Takes::kValue, "list", "The initial voters, as ID@HOST:PORT,..."},
    {"no-initial-controllers", Takes::kNothing, "", "This controller joins an existing quorum."},
    {"release-version", Takes::kValue, "version", "The feature levels of a new quorum, e.g. 4.0."},
    {"standalone", Takes::kNothing, "", "This controller is the only initial voter."},
};

constexpr Subcommand kStorageSubcommands[] = {
    {"info", "List the data directories.", kInfo, "config", "c=config"},
    {"format", "Save the cluster id and users for the first start.", kFormat, "config cluster-id",
     "c=config t=cluster-id S=add-scram g=ignore-formatted r=release-version f=feature "
     "s=standalone "
     "N=no-initial-controllers I=initial-controllers"},
    {"random-uuid", "Print a random id.", {}, "", ""},
};

// In order, as Kafka lists them.
std::set<std::filesystem::path> DataDirs(const Settings& settings) {
  std::set<std::filesystem::path> dirs;
  const auto add = [&](const std::string& name) {
    const auto found = settings.find(name);
    if (found == settings.end()) return;
    for (const std::string_view dir : Split(found->second, ',')) {
      if (!TrimWhitespace(dir).empty()) dirs.insert(TrimWhitespace(dir));
    }
  };
  add(settings.contains("log.dirs") ? "log.dirs" : "log.dir");
  add("metadata.log.dir");
  return dirs;
}

int Info(const std::set<std::filesystem::path>& dirs) {
  std::set<std::filesystem::path> found;
  std::set<std::filesystem::path> missing;
  for (const std::filesystem::path& dir : dirs) {
    (std::filesystem::is_directory(dir) ? found : missing).insert(dir);
  }
  if (dirs.empty()) std::cout << "No directories specified.\n";
  if (!found.empty()) {
    std::cout << (found.size() == 1 ? "Found log directory:\n" : "Found log directories:\n");
    for (const std::filesystem::path& dir : found) std::cout << "  " << dir.string() << "\n";
    std::cout << "\n";
  }
  for (const std::filesystem::path& dir : missing) {
    std::cout << dir.string() << " does not exist yet: the broker makes it when it starts.\n";
  }
  return 0;
}

void WritePrivateFile(const std::filesystem::path& path, const std::string& text) {
  std::error_code error = CreatePrivateDirectory(path.parent_path());
  const mode_t usual = ::umask(0077);  // who has opened the file can read it after a chmod, too
  std::ofstream file(path, std::ios::trunc);
  ::umask(usual);
  using enum std::filesystem::perms;
  std::filesystem::permissions(path, owner_read | owner_write, error);
  file << text;
  file.close();
  if (!file || error) throw IllegalArgument(path.string() + " cannot be written");
}

void KeepUsers(const std::vector<std::string>& credentials,
               const std::set<std::filesystem::path>& dirs) {
  if (credentials.empty()) return;
  std::vector<server::ScramUser> users;
  for (const std::string& text : credentials) {
    Result<server::ScramUser> user = server::ParseScramUser(text);
    if (!user) throw IllegalArgument("add-scram: " + user.error().detail);
    users.push_back(std::move(*user));
  }
  if (dirs.empty()) throw IllegalArgument("add-scram: the settings have no log.dirs to keep users");
  WritePrivateFile(*dirs.begin() / server::kFirstUsersFile, server::FirstUsersText(users));
}

std::string GivenClusterId(const Options& options) {
  std::string id(Trim(options.Get("cluster-id")));
  if (id.find_first_of("\r\n\\") != std::string::npos) {
    throw IllegalArgument("cluster-id: an id cannot contain a line break or a backslash");
  }
  return id;
}

server::ConfigMap QuorumChoices(const Options& options) {
  options.Forbid("standalone", {"no-initial-controllers", "initial-controllers"});
  options.Forbid("no-initial-controllers", {"initial-controllers"});
  server::ConfigMap choices{{server::kBootstrapClusterId, GivenClusterId(options)}};
  if (options.Has("standalone")) {
    choices[server::kInitialControllersKey] = server::kStandaloneController;
  } else if (options.Has("no-initial-controllers")) {
    choices[server::kInitialControllersKey] = server::kNoInitialControllers;
  } else if (const auto list = options.Find("initial-controllers")) {
    choices[server::kInitialControllersKey] = *list;
  }
  return choices;
}

std::string ChosenFeatures(const Options& options) {
  std::vector<std::string> features = options.All("feature");
  // Voters can be added and removed at any kraft.version.
  std::erase_if(features, [](const std::string& one) { return one.starts_with("kraft.version="); });
  if (const auto release = options.Find("release-version")) {
    const std::optional<std::int16_t> level = MetadataLevel(*release);
    if (!level)
      throw IllegalArgument("release-version: " + *release + " is not one of " +
                            MetadataLevelNames());
    features.push_back(std::string(kMetadataFeature) + "=" + std::to_string(*level));
  }
  return Join(features, ",", [](const std::string& one) { return one; });
}

std::string BootstrapText(const Options& options, const Settings& settings) {
  const server::ConfigMap choices = QuorumChoices(options);
  server::ConfigMap all(settings.begin(), settings.end());
  all.insert(choices.begin(), choices.end());
  const server::Properties properties(all);
  if (!server::IsQuorumController(properties)) {
    if (options.Has("release-version") || options.Has("feature")) {
      std::cerr << "--release-version and --feature are ignored without a controller quorum on "
                   "this node: use "
                   "kafka-features.\n";
    }
    const char* const key = server::HasControllerRole(properties)
                                ? server::kBootstrapStandaloneClusterId
                                : server::kBootstrapClusterId;
    return std::string(key) + "=" + GivenClusterId(options) + "\n";
  }
  std::string text =
      std::string(server::kBootstrapFeaturesKey) + "=" + ChosenFeatures(options) + "\n";
  for (const auto& [name, value] : choices) text += name + "=" + value + "\n";
  return text;
}

// Scripts format before every start, some with a new random id: a directory in use keeps its own.
void KeepBootstrapChoices(const Options& options, const Settings& settings,
                          const std::set<std::filesystem::path>& dirs) {
  namespace fs = std::filesystem;
  const auto formatted = std::ranges::find_if(dirs, [&](const fs::path& dir) {
    std::error_code error;
    return fs::exists(dir / engine::format::kFormatFile, error) ||
           (options.Has("ignore-formatted") && fs::exists(dir / server::kBootstrapFile, error));
  });
  if (formatted != dirs.end()) {
    std::cerr << formatted->string() << " is already formatted, and keeps its cluster id.\n";
  } else if (dirs.empty()) {
    std::cerr << "The cluster id is not saved, since the settings have no log.dirs.\n";
  } else {
    const fs::path path = *dirs.begin() / server::kBootstrapFile;
    WritePrivateFile(path, BootstrapText(options, settings));
    // It holds no secret, and root may format for a broker that runs as another user.
    fs::permissions(path, fs::perms::group_read | fs::perms::others_read, fs::perm_options::add);
  }
}

int ExplainFormat(const std::set<std::filesystem::path>& dirs) {
  std::cout << "Nothing needs to be formatted: Gneiss makes what it needs when it starts"
            << (dirs.empty() ? "" : ", in ")
            << Join(dirs, ", ", [](const std::filesystem::path& dir) { return dir.string(); })
            << ".\n";
  return 0;
}

}  // namespace

int RunStorage(const Arguments& arguments) {
  // Both tools of Kafka have these.
  if (!arguments.empty() &&
      (arguments[0] == "version-mapping" || arguments[0] == "feature-dependencies")) {
    return RunFeatures(arguments);
  }
  const SubcommandLine line("kafka-storage", "The Kafka storage tool.", kStorageSubcommands,
                            arguments);
  if (line.command() == "random-uuid") {
    std::cout << Uuid::Random() << "\n";
    return 0;
  }
  // Scripts for Bitnami's image name the file by a variable that only its own scripts set.
  std::optional<std::string> config = line.options().Find("config");
  if (config && config->empty()) config.reset();
  const Settings settings = ReadSettings(config);
  const std::set<std::filesystem::path> dirs = DataDirs(settings);
  if (line.command() == "info") return Info(dirs);
  KeepUsers(line.options().All("add-scram"), dirs);
  KeepBootstrapChoices(line.options(), settings, dirs);
  return ExplainFormat(dirs);
}

}  // namespace gneiss::tools
