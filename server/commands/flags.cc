// SPDX-License-Identifier: Apache-2.0
#include "server/commands/flags.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <gflags/gflags.h>
#include <glog/logging.h>
#include <unistd.h>

#include "protocol/base/nearest_name.h"
#include "protocol/base/process_limits.h"
#include "server/base/address_text.h"
#include "server/base/text.h"
#include "server/base/version.h"
#include "server/commands/arguments.h"
#include "server/commands/container/container_settings.h"
#include "server/commands/container/container_setup.h"
#include "server/commands/container/ignored_input.h"
#include "server/commands/container/image_variables.h"
#include "server/commands/tool_command.h"
#include "server/config/config_schema.h"
#include "server/config/listener_config.h"
#include "server/config/process_roles.h"
#include "server/config/properties_file.h"
#include "server/security/kerberos_login.h"
#include "server/security/scram_user.h"

DEFINE_string(data_dir, "./gneiss-data", "directory of the data; may be a list, as log.dirs");
DEFINE_string(listeners, "PLAINTEXT://127.0.0.1:9092",
              "addresses to listen on, as Kafka's listeners; port 0: the system picks one");
DEFINE_string(config, "", "a server.properties file with Kafka's names");
DEFINE_string(
    upstream, "",
    "host:port of a Kafka cluster to cache, mirror or forward to, as upstream.bootstrap.servers");
DEFINE_bool(faults, false, "with --proxy: inject faults by rules, to test applications");
DEFINE_string(proxy, "", "host:port of a Kafka cluster to relay all requests to; stores nothing");
DEFINE_int32(event_loops, 0, "network threads; 0: by num.network.threads or the cores");
DEFINE_string(address, "", "host:port of the broker to ask; default: its first listener");
DEFINE_string(http_address, "",
              "host:port for the console, /metrics, /healthz, /readyz; empty: not served; port 0: "
              "the system picks");
DEFINE_string(to, "", "the directory to create");
DEFINE_string(
    from, "",
    "run on a throw-away copy of this snapshot or stopped broker's directory, made by hard "
    "links and removed at the end");
DEFINE_string(scratch_dir, "", "with --from: where the copy is made; default: beside the original");
DEFINE_string(seed, "",
              "fill a new broker with the topics, records and offsets of this YAML or JSON Lines "
              "file, or of a directory of them");
DEFINE_string(cluster_id, "",
              "the cluster id of a new data directory; default: the controllers', or a random one");
DEFINE_bool(join, false,
            "migrate the data of a standalone broker into the cluster of --config, then run in "
            "that cluster");
DEFINE_bool(
    standalone, false,
    "run standalone on the data of a cluster's broker, with the topics that it has replicas of");
DEFINE_bool(found, false,
            "bootstrap a controller quorum from this node's metadata: those of a standalone "
            "broker, a surviving voter or a backup; no effect on a healthy quorum");
DEFINE_string(found_from, "",
              "as --found, from the metadata directories of stopped Kafka controllers, "
              "comma-separated, or from the snapshot of a broker");
DEFINE_bool(restore, false,
            "fill an empty or detached data directory from the bucket of gneiss.remote.url, and "
            "take that over; no effect on any other");
DEFINE_string(restore_topics, "",
              "as --restore, but only read the bucket, and only these topics, also deleted ones; "
              "names or ids, comma-separated");
DEFINE_bool(take_over, false, "with --restore: take the bucket even from an owner that is running");
DEFINE_bool(read_data, false, "of verify: read every byte");
DEFINE_bool(json, false, "print JSON");
DEFINE_uint32(max_age, 0, "exit with 2 if a backup is older than so many seconds");
DEFINE_bool(as_kafka, false, "print Kafka's startup log lines, for programs that wait for them");
DEFINE_string(store, "", "the store to check, e.g. store-00; default: all of them");
DEFINE_bool(dry_run, false, "only report what is damaged and what would be lost");
DEFINE_string(topic, "",
              "of restore: the topic to create for the records; of backup: the topics to show, "
              "comma-separated");
DEFINE_bool(append, false, "of restore: append to a topic that exists");
DEFINE_bool(all, false, "of purge: all entries, stray partitions included");
DEFINE_bool(print_api_table, false, "print the served APIs and versions as a table, and exit");
// Repeatable, which gflags cannot do: SortArguments reads it. Defined here for the help.
DEFINE_string(set, "", "a setting by Kafka's name, name=value; may be given many times");
DEFINE_string(add_scram, "",
              "a user of a new data directory, as kafka-storage takes it: "
              "SCRAM-SHA-256=[name=NAME,password=PASSWORD]; may be given many times");
DEFINE_string(add_scram_file, "", "a file with one user on each line, as --add_scram takes them");

namespace gneiss::server {
namespace {

constexpr int kEventLoopsMax = 64;

struct CommandInfo {
  std::string_view name;
  CommandLine::Command command;
  std::string_view usage;
  std::vector<const char*> flags;
};

const std::vector<CommandInfo>& Commands() {
  using enum CommandLine::Command;
  static const auto& start_flags = *new std::vector<const char*>{
      "data_dir",     "listeners",   "config",    "set",        "add_scram",   "add_scram_file",
      "http_address", "event_loops", "seed",      "from",       "scratch_dir", "cluster_id",
      "join",         "standalone",  "found",     "found_from", "restore",     "restore_topics",
      "upstream",     "proxy",       "take_over", "as_kafka",   "faults",      "print_api_table"};
  static const auto& commands = *new std::vector<CommandInfo>{
      {"run", kRun, "[run] [FILE.properties]  start a broker", start_flags},
      {"check-config", kRun,
       "check-config FILE|container  say what a start would refuse or do differently; changes "
       "nothing",
       start_flags},
      {"container",
       kContainer,
       "container                start it with the settings of KAFKA_... variables, as in an image",
       {"set", "add_scram", "add_scram_file", "http_address", "event_loops", "seed", "from",
        "scratch_dir", "found", "found_from", "restore", "restore_topics", "take_over", "upstream",
        "proxy", "faults"}},
      {"health",
       kHealth,
       "health                   exit with 0 if the broker responds",
       {"address", "listeners", "config", "set"}},
      {"snapshot",
       kSnapshot,
       "snapshot --to=DIR        make a consistent copy of a broker's data, running or not",
       {"to", "data_dir", "config", "set"}},
      {"flush",
       kFlush,
       "flush                    let RocksDB's own tools see all records of a broker, running or "
       "not",
       {"data_dir", "config", "set"}},
      {"repair",
       kRepair,
       "repair                   salvage damaged stores of a stopped broker",
       {"dry_run", "store", "data_dir", "config", "set"}},
      {"set-aside",
       kSetAside,
       "set-aside list|restore|purge [ID|TOPIC...]  records that a broker has set aside",
       {"topic", "append", "all", "data_dir", "config", "set"}},
      {"backup",
       kBackup,
       "backup status|now|verify|undo|take-back  the bucket, see gneiss backup --help",
       {"topic", "read_data", "max_age", "json", "config", "set"}},
      {"export-metadata",
       kExportMetadata,
       "export-metadata --to=DIR write a stopped controller's metadata as a Kafka snapshot file",
       {"to", "data_dir", "config", "set"}},
  };
  return commands;
}

const CommandInfo* FindCommand(std::string_view name) {
  const auto found = std::ranges::find(Commands(), name, &CommandInfo::name);
  return found == Commands().end() ? nullptr : &*found;
}

void PrintHelp(const CommandInfo& command) {
  std::cout << "gneiss: a broker for Kafka clients that keeps its data in RocksDB\n\n";
  for (const CommandInfo& one : Commands()) std::cout << "  gneiss " << one.usage << '\n';
  std::cout
      << "  gneiss topics|configs|consumer-groups|...  Kafka's tools, see docs/tools.md\n"
         "  gneiss export                   print a running broker's data as a file for --seed\n"
         "  gneiss help COMMAND             the flags of a command\n"
         "  gneiss version\n\nFlags of "
      << command.name << ":\n";
  for (const char* const flag : command.flags) {
    const gflags::CommandLineFlagInfo info = gflags::GetCommandLineFlagInfoOrDie(flag);
    std::cout << "  --" << info.name << (info.type == "bool" ? "" : "=...") << "\n      "
              << info.description;
    if (info.type != "bool" && !info.default_value.empty()) {
      std::cout << " (default: " << info.default_value << ')';
    }
    std::cout << '\n';
  }
}

std::vector<std::string_view> FlagNames() {
  std::vector<std::string_view> names{"help", "override", "version"};
  for (const CommandInfo& command : Commands()) {
    names.insert(names.end(), command.flags.begin(), command.flags.end());
  }
  return names;
}

bool IsPropertiesFile(const std::string& word) {
  std::error_code error;
  if (word.ends_with(".properties")) return true;
  const std::filesystem::file_status status = std::filesystem::status(word, error);
  return std::filesystem::is_regular_file(status) || std::filesystem::is_fifo(status);
}

// NAME=VALUE
bool Export(const std::string& word) {
  const std::size_t equals = word.find('=');
  return ::setenv(word.substr(0, equals).c_str(), word.c_str() + equals + 1, 1) == 0;
}

ConfigMap Variables() {
  ConfigMap variables;
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string_view text = *one;
    const std::size_t equals = std::min(text.find('='), text.size() - 1);
    variables[std::string(text.substr(0, equals))] = text.substr(equals + 1);
  }
  return variables;
}

bool WasGiven(const char* flag) { return !gflags::GetCommandLineFlagInfoOrDie(flag).is_default; }

// A word that is left over.
std::unexpected<Error> UnknownCommand(const std::string& word, std::string_view command) {
  const std::string quoted = '"' + word + '"';
  if (FindCommand(word) != nullptr) {
    return Fail(Errc::kInvalidArgument, quoted + " and \"" + std::string(command) +
                                            "\" are two commands; give one of them");
  }
  std::vector<std::string_view> names(std::begin(kToolNames), std::end(kToolNames));
  for (const CommandInfo& one : Commands()) names.push_back(one.name);
  const std::string_view nearest = NearestName(word, names);
  return Fail(
      Errc::kInvalidArgument,
      "unknown command " + quoted + "; " +
          (nearest.empty() ? "" : "did you mean " + std::string(nearest) + "? ") +
          "There are run, container, check-config, health, snapshot, flush, repair, set-aside and "
          "export-metadata, "
          "see gneiss --help");
}

// `gneiss [COMMAND] [server.properties]`, the file as Kafka's start script takes it. Help and the
// version end the process here.
Status ReadWords(Arguments& arguments, CommandLine& line) {
  std::vector<std::string>& words = arguments.words;
  if (!words.empty() && words.front() == "version") {
    std::cout << "gneiss version " << kVersion << '\n';
    std::exit(EXIT_SUCCESS);
  }
  if (!words.empty() && words.front() == "help") {
    arguments.help = true;
    words.erase(words.begin());
  }
  const CommandInfo* command = words.empty() ? nullptr : FindCommand(words.front());
  if (command != nullptr) words.erase(words.begin());
  if (std::erase(words, "help") > 0) arguments.help = true;  // `gneiss snapshot help`
  if (command == nullptr) command = &Commands().front();
  line.command = command->command;
  line.only_checks = command->name == "check-config";
  if (line.only_checks && !words.empty() && words.front() == "container") {
    line.command = CommandLine::Command::kContainer;
    words.erase(words.begin());
  }
  if (arguments.help || gflags::GetCommandLineFlagInfoOrDie("help").current_value == "true") {
    PrintHelp(*command);
    std::exit(EXIT_SUCCESS);
  }
  if (line.command == CommandLine::Command::kContainer) {
    std::erase_if(words,
                  [](const std::string& word) { return word.contains('=') && Export(word); });
  }
  if (line.command == CommandLine::Command::kSetAside) {
    line.set_aside = {std::exchange(words, {}), FLAGS_topic, FLAGS_append, FLAGS_all};
  }
  if (line.command == CommandLine::Command::kBackup) {
    line.backup = {std::exchange(words, {}), FLAGS_read_data, {.as_json = FLAGS_json}};
    if (WasGiven("max_age")) line.backup.report.age_max_seconds = FLAGS_max_age;
    for (const std::string_view topic : SplitList(FLAGS_topic))
      line.backup.report.topics.emplace_back(topic);
    return {};
  }
  if (FLAGS_read_data || FLAGS_json || WasGiven("max_age"))
    return Fail(Errc::kInvalidArgument,
                "--read_data, --max_age and --json are only valid with backup");
  if (!words.empty() && (line.only_checks || IsPropertiesFile(words.front())) &&
      FLAGS_config.empty()) {
    FLAGS_config = words.front();
    words.erase(words.begin());
  }
  if (!words.empty()) return UnknownCommand(words.front(), command->name);
  if (line.command != CommandLine::Command::kSetAside &&
      (FLAGS_append || FLAGS_all || !FLAGS_topic.empty())) {
    return Fail(Errc::kInvalidArgument,
                "--topic, --append and --all are only valid with set-aside");
  }
  return arguments.unknown_flag ? std::unexpected(*arguments.unknown_flag) : Status();
}

// Who has taken a file over from Kafka would look for the data where the file says.
void TellWhereDataIs(const ConfigMap& properties, std::ostream& notes) {
  if (!WasGiven("data_dir")) return;
  for (const char* const name : {"log.dirs", "log.dir"}) {
    const auto other = properties.find(name);
    if (other == properties.end()) continue;
    if (Trim(other->second) != FLAGS_data_dir) {
      notes << "gneiss: the data is in --data_dir=" << FLAGS_data_dir << ", which overrides "
            << name << "=" << Quotable(other->second) << "\n";
    }
    return;
  }
}

// What the flags mean in Kafka's names; a flag's default holds only where the properties are
// silent.
void AddFlags(ConfigMap& properties) {
  if (WasGiven("upstream")) properties["upstream.bootstrap.servers"] = FLAGS_upstream;
  if (WasGiven("proxy")) {
    properties["upstream.bootstrap.servers"] = FLAGS_proxy;
    properties["upstream.proxy.enable"] = "true";
  }
  if (FLAGS_faults) properties["upstream.proxy.faults.enable"] = "true";
  if (WasGiven("data_dir")) {
    properties.erase("log.dir");
    properties["log.dirs"] = FLAGS_data_dir;
    properties.erase("metadata.log.dir");
  } else if (!properties.contains("log.dirs") && !properties.contains("log.dir")) {
    properties["log.dirs"] = FLAGS_data_dir;
  }
  if (WasGiven("listeners") || !properties.contains("listeners")) {
    properties["listeners"] = FLAGS_listeners;
  }
}

// Listeners of the command line replace all that the file says of them.
void OverrideListeners(const ConfigMap& settings, CommandLine& line) {
  line.names_listeners = WasGiven("listeners") || settings.contains("listeners");
  if (!line.names_listeners) return;
  line.properties["listeners"] = WasGiven("listeners") ? FLAGS_listeners : settings.at("listeners");
  KeepOnlyListeners(line.properties);
}

// GNEISS_FROM and GNEISS_SEED stand in for the flags. Containers use `run` as well as `container`,
// often with a fixed --data_dir, and their health check has to find the copy.
Status AddInitialData(ConfigMap variables, CommandLine& line) {
  using enum CommandLine::Command;
  const bool runs = line.command == kRun || line.command == kContainer;
  if (!runs && !FLAGS_seed.empty()) {
    return Fail(Errc::kInvalidArgument, "--seed is only valid with run and container");
  }
  line.from = FLAGS_from;
  line.seed = FLAGS_seed;
  if ((runs || line.command == kHealth) && !WasGiven("from")) line.from = variables["GNEISS_FROM"];
  if (runs && !WasGiven("seed")) line.seed = variables["GNEISS_SEED"];
  return {};
}

// The flags of snapshot and of --from; what they do not go with is refused.
Status AddPaths(CommandLine& line) {
  const bool exports = line.command == CommandLine::Command::kExportMetadata;
  const bool snapshot = exports || line.command == CommandLine::Command::kSnapshot;
  if (snapshot && FLAGS_to.empty()) {
    return Fail(Errc::kInvalidArgument,
                std::string(exports ? "export-metadata" : "snapshot") + ": give --to=DIR");
  }
  if (!snapshot && !FLAGS_to.empty()) {
    return Fail(Errc::kInvalidArgument, "--to is only valid with snapshot and export-metadata");
  }
  if (!FLAGS_from.empty() && (snapshot || WasGiven("data_dir"))) {
    return Fail(Errc::kInvalidArgument,
                "--from creates its own data directory, so it is only valid with run and without "
                "--data_dir; --scratch_dir sets its location");
  }
  if (line.from.empty() && !FLAGS_scratch_dir.empty()) {
    return Fail(Errc::kInvalidArgument, "--scratch_dir is only valid with --from");
  }
  line.snapshot_to = FLAGS_to;
  line.scratch_dir = FLAGS_scratch_dir;
  return {};
}

// Whose the data are to be.
Status AddPassage(CommandLine& line) {
  line.join = FLAGS_join;
  line.standalone = FLAGS_standalone;
  if (!line.join && !line.standalone) return {};
  if (line.command != CommandLine::Command::kRun) {
    return Fail(Errc::kInvalidArgument, "--join and --standalone are only valid with run");
  }
  if (line.join && line.standalone) {
    return Fail(Errc::kInvalidArgument, "--join and --standalone are mutually exclusive");
  }
  if (line.join && !line.from.empty()) {
    return Fail(Errc::kInvalidArgument, "--join cannot be combined with --from");
  }
  // The file may be the one of the cluster's member.
  if (line.standalone) {
    line.properties["process.roles"] = "broker,controller";
    line.properties.erase("controller.quorum.voters");
    line.properties.erase(kInitialControllersKey);
    line.properties.erase(kQuorumEnableKey);
    line.properties.erase("default.replication.factor");
    line.properties.erase("controller.quorum.bootstrap.servers");
  }
  return {};
}

// A container also takes the flags as GNEISS_FOUND and GNEISS_FOUND_FROM.
Status AddFound(ConfigMap variables, CommandLine& line) {
  const bool is_container = line.command == CommandLine::Command::kContainer;
  if (!is_container) variables.clear();
  const std::string found = LowerCase(variables["GNEISS_FOUND"]);
  if (!found.empty() && found != "true" && found != "false") {
    return Fail(Errc::kInvalidArgument, "GNEISS_FOUND=" + found + ": must be true or false");
  }
  const std::string& from =
      WasGiven("found_from") ? FLAGS_found_from : variables["GNEISS_FOUND_FROM"];
  for (const std::string_view directory : SplitList(from)) line.found_from.emplace_back(directory);
  if (WasGiven("found_from") && line.found_from.empty()) {
    return Fail(Errc::kInvalidArgument, "--found_from needs a list of directories");
  }
  line.found = FLAGS_found || found == "true" || !line.found_from.empty();
  const bool runs = is_container || line.command == CommandLine::Command::kRun;
  if (line.found && (!runs || line.join || line.standalone || !line.from.empty())) {
    return Fail(Errc::kInvalidArgument,
                "--found is only valid with run and container, and without --join, --standalone "
                "and --from");
  }
  return {};
}

Status AddRestore(CommandLine& line) {
  using enum CommandLine::Command;
  if (FLAGS_take_over && !FLAGS_restore)
    return Fail(Errc::kInvalidArgument, "--take_over is only valid with --restore");
  if (!FLAGS_restore && !WasGiven("restore_topics")) return {};
  if ((line.command != kRun && line.command != kContainer) || line.join || line.found ||
      !line.from.empty() || !line.seed.empty() || WasGiven("proxy")) {
    return Fail(Errc::kInvalidArgument,
                "--restore is only valid with run and container, and without --join, --found, "
                "--from, --seed and --proxy");
  }
  line.restore = {.takes_from_live_owner = FLAGS_take_over};
  line.properties["remote.log.storage.system.enable"] = "true";
  if (!WasGiven("restore_topics")) return {};
  for (const std::string_view topic : SplitList(FLAGS_restore_topics))
    line.restore->topics.emplace_back(topic);
  if (line.restore->topics.empty())
    return Fail(Errc::kInvalidArgument, "--restore_topics needs a list of topics");
  line.properties["gneiss.remote.read.only"] = "true";
  return {};
}

Status AddImageSettings(const ConfigMap& environment, const ConfigMap& overrides, CommandLine& line,
                        std::ostream& notes) {
  if (const std::string file = JaasFileOfVariables(environment); FLAGS_as_kafka && !file.empty()) {
    line.properties.try_emplace(kJaasFileKey, file);
  }
  // The health check of an image has no other way to know the port.
  const bool is_health_check = line.command == CommandLine::Command::kHealth &&
                               FLAGS_config.empty() && FLAGS_address.empty() &&
                               SayHowToListen(environment);
  if (!is_health_check && line.command != CommandLine::Command::kContainer) return {};
  if (!FLAGS_config.empty())
    notes << "gneiss: ignoring " << FLAGS_config << ": `container` takes no file, `run` does\n";
  // At the start, a command may wait for the names of other nodes to resolve.
  const std::chrono::seconds command_timeout(is_health_check ? 2 : 300);
  GNEISS_ASSIGN_OR_RETURN(const ConfigMap variables,
                          ResolveImageVariables(environment, command_timeout));
  GNEISS_ASSIGN_OR_RETURN(line.properties, is_health_check || line.only_checks
                                               ? ContainerSettings(variables)
                                               : SetUpContainer(variables, notes));
  if (is_health_check) return {};
  ConfigMap in_effect = overrides;
  in_effect.insert(line.properties.begin(), line.properties.end());
  GNEISS_RETURN_IF_ERROR(CheckIgnoredInput(variables, in_effect));
  if (!FLAGS_config.empty()) GNEISS_RETURN_IF_ERROR(CheckIgnoredFile(FLAGS_config, in_effect));
  line.first_cluster_id = ContainerClusterId(variables);
  if (line.first_cluster_id.empty()) line.first_cluster_id = FormattedClusterId(line.properties);
  GNEISS_ASSIGN_OR_RETURN(std::vector<ScramUser> users, ContainerUsers(variables, line.properties));
  std::ranges::move(users, std::back_inserter(line.scram_users));
  return {};
}

Status AddRepair(CommandLine& line) {
  const bool repair = line.command == CommandLine::Command::kRepair;
  if (!repair && (FLAGS_dry_run || !FLAGS_store.empty())) {
    return Fail(Errc::kInvalidArgument, "--store and --dry_run are only valid with repair");
  }
  line.repair_store = FLAGS_store;
  line.dry_run = FLAGS_dry_run;
  return {};
}

}  // namespace

Result<CommandLine> ParseCommandLine(int argc, char** argv, std::ostream& notes) {
  CommandLine line;
  gflags::SetVersionString(kVersion);
  GNEISS_ASSIGN_OR_RETURN(Arguments arguments, SortArguments(argc, argv, FlagNames()));
  int count = static_cast<int>(arguments.flags.size());
  char** flags = arguments.flags.data();
  gflags::ParseCommandLineNonHelpFlags(&count, &flags, true);
  GNEISS_RETURN_IF_ERROR(ReadWords(arguments, line));
  gflags::HandleCommandLineHelpFlags();
  if (line.only_checks && argc == 2)
    return Fail(Errc::kInvalidArgument,
                "check-config: give the settings file, or the start's flags");
  const ConfigMap& settings = arguments.settings;
  line.scram_users = std::move(arguments.scram_users);

  if (FLAGS_print_api_table) line.command = CommandLine::Command::kPrintApiTable;
  if (WasGiven("config") && FLAGS_config.empty()) {
    notes << "gneiss: --config is empty, so all settings are the defaults\n";
  }
  if (!FLAGS_config.empty()) {
    GNEISS_ASSIGN_OR_RETURN(line.properties, ReadPropertiesFile(FLAGS_config));
  }
  const ConfigMap variables = Variables();
  GNEISS_RETURN_IF_ERROR(AddImageSettings(variables, settings, line, notes));
  if (!FLAGS_cluster_id.empty()) line.first_cluster_id = FLAGS_cluster_id;
  OverrideListeners(settings, line);
  for (const auto& [name, value] : settings) line.properties[name] = value;
  if (line.command == CommandLine::Command::kRun) TellWhereDataIs(line.properties, notes);
  if (WasGiven("proxy") && WasGiven("upstream"))
    return Fail(Errc::kInvalidArgument, "--proxy and --upstream are mutually exclusive");
  AddFlags(line.properties);
  if (line.command == CommandLine::Command::kRun && !FLAGS_as_kafka)
    GNEISS_RETURN_IF_ERROR(CheckVariablesOfRun(variables, line.properties));
  if (const char* const cores = std::getenv("GNEISS_CORES");
      cores != nullptr && ParseCores(cores) == 0) {
    return Fail(Errc::kInvalidArgument, "GNEISS_CORES=" + std::string(cores) + ": must be 1 to " +
                                            std::to_string(kCoresMax));
  }
  if (FLAGS_event_loops < 0 || FLAGS_event_loops > kEventLoopsMax) {
    return Fail(Errc::kInvalidArgument, "--event_loops=" + std::to_string(FLAGS_event_loops) +
                                            ": must be 0 to " + std::to_string(kEventLoopsMax));
  }
  GNEISS_RETURN_IF_ERROR(AddInitialData(variables, line));
  GNEISS_RETURN_IF_ERROR(AddPaths(line));
  GNEISS_RETURN_IF_ERROR(AddRepair(line));
  GNEISS_RETURN_IF_ERROR(AddPassage(line));
  GNEISS_RETURN_IF_ERROR(AddFound(variables, line));
  GNEISS_RETURN_IF_ERROR(AddRestore(line));
  if (!FLAGS_http_address.empty() && !ParseHostAndPort(FLAGS_http_address)) {
    return Fail(Errc::kInvalidArgument,
                "--http_address=" + FLAGS_http_address + ": expected host:port");
  }
  line.http_address = FLAGS_http_address;
  line.event_loops = FLAGS_event_loops;
  line.as_kafka = line.command == CommandLine::Command::kContainer || FLAGS_as_kafka;
  line.health_address = FLAGS_address;
  UseKrb5ConfOf(JavaOptionsOfBroker());  // there are no other threads yet
  return line;
}

}  // namespace gneiss::server
