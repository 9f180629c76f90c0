// SPDX-License-Identifier: Apache-2.0
// The command line of kafka-configs.

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include "server/tools/configs.h"
#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kAllOptions[] = {
    {"add-config", Takes::kValue, "name=value,...",
     "With --alter: what to set. Brackets keep values with commas together: a=1,b=[x,y]."},
    {"add-config-file", Takes::kValue, "file", "With --alter: a properties file of what to set."},
    {"all", Takes::kNothing, "", "With --describe: also what has not been changed."},
    {"alter", Takes::kNothing, "", "Change settings."},
    {"bootstrap-controller", Takes::kValue, "host:port,...", "The bootstrap controllers."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers."},
    {"broker", Takes::kValue, "id", "The broker."},
    {"broker-defaults", Takes::kNothing, "", "The cluster-wide broker defaults."},
    {"broker-logger", Takes::kValue, "id", "The loggers of a broker."},
    {"client", Takes::kValue, "id", "The client, by its client id."},
    {"client-defaults", Takes::kNothing, "", "Clients without settings of their own."},
    {"client-metrics", Takes::kValue, "name", "The subscription to clients' metrics."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"delete-config", Takes::kValue, "name,...", "With --alter: the settings to delete."},
    {"describe", Takes::kNothing, "", "Show settings."},
    {"entity-default", Takes::kNothing, "", "Instead of --entity-name: the default."},
    {"entity-name", Takes::kValue, "name", "Of which one."},
    {"entity-type", Takes::kValue, "type",
     "Of what: topics, clients, users, brokers, broker-loggers, ips, client-metrics or groups."},
    {"group", Takes::kValue, "id", "The group."},
    {"ip", Takes::kValue, "address", "The address of clients."},
    {"ip-defaults", Takes::kNothing, "", "Addresses without settings of their own."},
    {"topic", Takes::kValue, "topic", "The topic."},
    {"user", Takes::kValue, "name", "The user, by the name of the principal."},
    {"user-defaults", Takes::kNothing, "", "Users without settings of their own."},
};

constexpr std::pair<std::string_view, std::string_view> kNameFlags[] = {
    {"topic", "topics"},
    {"client", "clients"},
    {"user", "users"},
    {"broker", "brokers"},
    {"broker-logger", "broker-loggers"},
    {"ip", "ips"},
    {"client-metrics", "client-metrics"},
    {"group", "groups"},
};
constexpr std::pair<std::string_view, std::string_view> kDefaultFlags[] = {
    {"client-defaults", "clients"},
    {"user-defaults", "users"},
    {"broker-defaults", "brokers"},
    {"ip-defaults", "ips"},
};
constexpr std::string_view kEntityTypes[] = {
    "broker-loggers", "topics", "clients", "users", "brokers", "ips", "client-metrics", "groups"};

Entities ReadEntities(const Options& options) {
  Entities entities;
  entities.types = options.All("entity-type");
  const std::vector<std::string> names = options.All("entity-name");
  std::size_t next = 0;
  for (const std::string_view name : options.order()) {
    if (name == "entity-name") entities.names.push_back(names[next++]);
    if (name == "entity-default") entities.names.emplace_back();
  }
  for (const auto& [flag, type] : kNameFlags) {
    if (!options.Has(flag)) continue;
    entities.types.emplace_back(type);
    entities.names.push_back(options.Get(flag));
  }
  for (const auto& [flag, type] : kDefaultFlags) {
    if (!options.Has(flag)) continue;
    entities.types.emplace_back(type);
    entities.names.emplace_back();
  }
  return entities;
}

bool HasSpecificFlags(const Options& options) {
  const auto given = [&](const auto& flag) { return options.Has(flag.first); };
  return std::ranges::any_of(kNameFlags, given) || std::ranges::any_of(kDefaultFlags, given);
}

void CheckTypes(const Options& options, const Entities& entities) {
  const std::set<std::string> types(entities.types.begin(), entities.types.end());
  if (types.size() != entities.types.size()) {
    throw IllegalArgument("Duplicate entity type(s) specified: " + Join(entities.types, ","));
  }
  if (!options.Has("bootstrap-server") && !options.Has("bootstrap-controller")) {
    throw IllegalArgument("Either --bootstrap-server or --bootstrap-controller must be specified.");
  }
  for (const std::string& type : entities.types) {
    if (std::ranges::count(kEntityTypes, type) == 0) {
      throw IllegalArgument("Invalid entity type " + type + ", the entity type must be one of " +
                            Join(kEntityTypes, ", ") +
                            " with a --bootstrap-server or --bootstrap-controller argument");
    }
  }
  if (types.empty()) throw IllegalArgument("At least one entity type must be specified");
  if (types.size() > 1 && types != std::set<std::string>{"clients", "users"}) {
    throw IllegalArgument("Only 'users' and 'clients' entity types may be specified together");
  }
  if ((options.Has("entity-name") || options.Has("entity-type") || options.Has("entity-default")) &&
      HasSpecificFlags(options)) {
    throw IllegalArgument(
        "--entity-{type,name,default} should not be used in conjunction with specific entity "
        "flags");
  }
  if (options.Has("bootstrap-server") && options.Has("bootstrap-controller")) {
    throw IllegalArgument(
        "Only one of --bootstrap-server or --bootstrap-controller can be specified");
  }
}

bool MayHaveDefault(const Entities& entities) {
  return entities.Has("users") || entities.Has("clients") || entities.Has("brokers") ||
         entities.Has("ips");
}

void CheckNames(const Options& options, const Entities& entities) {
  const std::string types = Join(entities.types, ",");
  if (entities.Has("brokers") || entities.Has("broker-loggers")) {
    // An empty id, as from an unset variable, must not mean the default of all brokers.
    const bool is_default = options.Has("entity-default") || options.Has("broker-defaults");
    for (const std::string& name : entities.names) {
      if ((name.empty() && is_default) || ParseInt(name)) continue;
      throw IllegalArgument("The entity name for " + entities.types.front() +
                            " must be a valid integer broker id, but it is: " + name);
    }
  }
  if (options.Has("describe")) {
    if (!MayHaveDefault(entities) && options.Has("entity-default")) {
      throw IllegalArgument("--entity-default must not be specified with --describe of " + types);
    }
    if (entities.Has("broker-loggers") && !entities.HasName()) {
      throw IllegalArgument("An entity name must be specified with --describe of " + types);
    }
    return;
  }
  if (MayHaveDefault(entities) && entities.names.empty()) {
    throw IllegalArgument(
        "An entity-name or default entity must be specified with --alter of users, clients, "
        "brokers "
        "or ips");
  }
  if (!MayHaveDefault(entities) && !entities.HasName()) {
    throw IllegalArgument("An entity name must be specified with --alter of " + types);
  }
  if (options.Has("add-config") && options.Has("add-config-file")) {
    throw IllegalArgument("Only one of --add-config or --add-config-file must be specified");
  }
  if (!options.Has("add-config") && !options.Has("add-config-file") &&
      !options.Has("delete-config")) {
    throw IllegalArgument(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified "
        "with "
        "--alter");
  }
  if (entities.types.size() != entities.names.size()) {
    throw IllegalArgument("An entity name must be specified for every entity type");
  }
}

// A separator is inside brackets if the next bracket is a closing one.
std::vector<std::string_view> SplitOutsideBrackets(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  bool in_brackets = false;
  for (std::size_t i = text.size(); i-- > 0;) {
    if (text[i] == '[' || text[i] == ']') in_brackets = text[i] == ']';
    if (text[i] != separator || in_brackets) continue;
    parts.push_back(text.substr(i + 1));
    text = text.substr(0, i);
  }
  parts.push_back(text);
  std::ranges::reverse(parts);
  return parts;
}

// "a=1,b=[x,y]"
std::map<std::string, std::string> ParseAddedConfigs(std::string_view text) {
  while (text.ends_with(',')) text.remove_suffix(1);
  std::map<std::string, std::string> added;
  for (const std::string_view config : SplitOutsideBrackets(text, ',')) {
    const std::vector<std::string_view> pair = SplitOutsideBrackets(config, '=');
    if (pair.size() != 2) {
      throw IllegalArgument(
          "Invalid entity config: all configs to be added must be in the format \"key=val\" or  "
          "\"key=[val1,val2]\" to group values which contain commas.");
    }
    std::string value(pair[1]);
    std::erase_if(value, [](char c) { return c == '[' || c == ']'; });
    added[std::string(Trim(pair[0]))] = Trim(value);
  }
  return added;
}

ConfigChanges ReadChanges(const Options& options) {
  ConfigChanges changes;
  if (options.Has("add-config-file")) changes.added = ReadSettings(options.Find("add-config-file"));
  if (options.Has("add-config")) changes.added = ParseAddedConfigs(options.Get("add-config"));
  for (const auto& [name, value] : changes.added) {
    for (const char c : name) {
      if (std::isalnum(static_cast<unsigned char>(c)) == 0 &&
          std::string_view("$._-").find(c) == std::string_view::npos) {
        throw IllegalArgument("Invalid character found for config key: " + name);
      }
    }
  }
  for (const std::string& names : options.All("delete-config")) {
    for (const std::string_view name : Split(names, ',')) {
      if (!name.empty()) changes.deleted.emplace_back(Trim(name));
    }
  }
  return changes;
}

}  // namespace

bool Entities::Has(std::string_view type) const { return std::ranges::count(types, type) > 0; }
bool Entities::HasName() const {
  return std::ranges::any_of(names, [](const std::string& name) { return !name.empty(); });
}
bool Entities::HasDefault() const { return std::ranges::count(names, "") > 0; }

const std::span<const OptionSpec> kConfigOptions = kAllOptions;

ConfigCommand ReadConfigCommand(const Options& options) {
  if (options.Has("alter") == options.Has("describe")) {
    options.Refuse("Command must include exactly one action: --describe, --alter");
  }
  options.Forbid("describe", {"add-config", "delete-config"});
  ConfigCommand command;
  command.entities = ReadEntities(options);
  CheckTypes(options, command.entities);
  CheckNames(options, command.entities);
  if (options.Has("alter")) command.changes = ReadChanges(options);
  return command;
}

}  // namespace gneiss::tools
