// SPDX-License-Identifier: Apache-2.0
// kafka-acls

#include <algorithm>
#include <iostream>

#include <poll.h>
#include <unistd.h>

#include "server/tools/acl_calls.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutAcls = "This tool helps to manage acls on kafka.";

constexpr OptionSpec kAclsOptions[] = {
    {"add", Takes::kNothing, "", "Add ACLs."},
    {"allow-host", Takes::kValue, "host", "Where allowed principals may be; default: anywhere."},
    {"allow-principal", Takes::kValue, "type:name", "Who is allowed, e.g. User:alice."},
    {"bootstrap-controller", Takes::kValue, "host:port,...", "The bootstrap controllers."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers."},
    {"cluster", Takes::kNothing, "", "ACLs of the cluster."},
    {"command-config", Takes::kMaybeValue, "file",
     "A properties file with settings of the client."},
    {"consumer", Takes::kNothing, "", "All that a consumer of --topic in --group needs."},
    {"delegation-token", Takes::kValue, "id", "ACLs of a delegation token."},
    {"deny-host", Takes::kValue, "host", "Where denied principals may not be; default: anywhere."},
    {"deny-principal", Takes::kValue, "type:name", "Who is denied."},
    {"force", Takes::kNothing, "", "Do not ask before removing."},
    {"group", Takes::kValue, "group", "ACLs of a consumer group."},
    {"idempotent", Takes::kNothing, "", "With --producer: idempotent producers."},
    {"list", Takes::kNothing, "", "List ACLs."},
    {"operation", Takes::kValue, "operation",
     "All (the default), Read, Write, Create, Delete, Alter, Describe, ClusterAction, "
     "DescribeConfigs, AlterConfigs, IdempotentWrite, CreateTokens, DescribeTokens or "
     "TwoPhaseCommit."},
    {"principal", Takes::kMaybeValue, "type:name", "With --list: only of this principal."},
    {"producer", Takes::kNothing, "", "All that a producer to --topic needs."},
    {"remove", Takes::kNothing, "", "Remove ACLs."},
    {"resource-pattern-type", Takes::kValue, "type",
     "literal (the default) or prefixed; except with --add also any or match."},
    {"topic", Takes::kValue, "topic", "ACLs of a topic; * stands for all."},
    {"transactional-id", Takes::kValue, "id", "ACLs of a transactional id."},
    {"user-principal", Takes::kValue, "type:name", "ACLs of a user, for tokens."},
};

std::set<AclOperation> OperationsOn(AclResourceType type) {
  using enum AclOperation;
  switch (type) {
    case AclResourceType::kTopic:
      return {kAll,    kRead,  kWrite,           kCreate,      kDescribe,
              kDelete, kAlter, kDescribeConfigs, kAlterConfigs};
    case AclResourceType::kGroup:
      return {kAll, kRead, kDescribe, kDelete, kDescribeConfigs, kAlterConfigs};
    case AclResourceType::kCluster:
      return {kAll,          kCreate,          kClusterAction, kDescribeConfigs,
              kAlterConfigs, kIdempotentWrite, kAlter,         kDescribe};
    case AclResourceType::kTransactionalId:
      return {kAll, kDescribe, kWrite, kTwoPhaseCommit};
    case AclResourceType::kDelegationToken:
      return {kAll, kDescribe};
    case AclResourceType::kUser:
      return {kAll, kCreateTokens, kDescribeTokens};
    case AclResourceType::kAny:
      break;
  }
  return {kAll};
}

const AclResource kCluster{AclResourceType::kCluster, "kafka-cluster", AclPatternType::kLiteral};

void CheckAclsOptions(const Options& options) {
  if (options.Has("bootstrap-server") == options.Has("bootstrap-controller")) {
    options.Refuse(std::string(options.Has("bootstrap-server") ? "Only one" : "One") +
                   " of --bootstrap-server or --bootstrap-controller must be specified");
  }
  if (options.Has("add") + options.Has("remove") + options.Has("list") != 1) {
    options.Refuse("Command must include exactly one action: --list, --add, --remove. ");
  }
  options.Forbid("list", {"producer", "consumer", "allow-host", "allow-principal", "deny-host",
                          "deny-principal"});
  options.Forbid("producer", {"operation", "deny-principal", "deny-host"});
  options.Forbid("consumer", {"operation", "deny-principal", "deny-host"});
  if (options.Has("principal") && !options.Has("list")) {
    options.Refuse("The --principal option is only available if --list is set");
  }
  if (options.Has("producer") && !options.Has("topic")) {
    options.Refuse("With --producer you must specify a --topic");
  }
  if (options.Has("idempotent") && !options.Has("producer")) {
    options.Refuse("The --idempotent option is only available if --producer is set");
  }
  const bool others = options.Has("cluster") || options.Has("transactional-id");
  if (options.Has("consumer") &&
      (!options.Has("topic") || !options.Has("group") || (!options.Has("producer") && others))) {
    options.Refuse(
        "With --consumer you must specify a --topic and a --group and no --cluster or "
        "--transactional-id option should be specified.");
  }
}

AclPatternType ReadPattern(const Options& options) {
  const std::string text = options.Get("resource-pattern-type", "literal");
  constexpr std::pair<std::string_view, AclPatternType> kPatternNames[] = {
      {"any", AclPatternType::kAny},
      {"match", AclPatternType::kMatch},
      {"literal", AclPatternType::kLiteral},
      {"prefixed", AclPatternType::kPrefixed},
  };
  for (const auto& [name, pattern] : kPatternNames) {
    if (name == LowerCase(text)) return pattern;
  }
  options.Refuse("Cannot parse argument '" + text + "' of option resource-pattern-type");
}

std::set<AclResource> ReadResources(const Options& options) {
  const AclPatternType pattern = ReadPattern(options);
  std::set<AclResource> resources;
  constexpr std::pair<std::string_view, AclResourceType> kNamed[] = {
      {"topic", AclResourceType::kTopic},
      {"group", AclResourceType::kGroup},
      {"transactional-id", AclResourceType::kTransactionalId},
      {"delegation-token", AclResourceType::kDelegationToken},
      {"user-principal", AclResourceType::kUser},
  };
  for (const auto& [option, type] : kNamed) {
    for (const std::string& name : options.All(option)) {
      resources.insert({type, std::string(TrimWhitespace(name)), pattern});
    }
  }
  if (pattern == AclPatternType::kLiteral &&
      (options.Has("cluster") || options.Has("idempotent"))) {
    resources.insert(kCluster);
  }
  return resources;
}

std::string Principal(const Options& options, const std::string& text) {
  const std::string_view principal = TrimWhitespace(text);
  if (principal.find(':') == std::string_view::npos || principal.ends_with(':')) {
    options.Refuse("expected a string in format principalType:principalName but got " + text);
  }
  return std::string(principal);
}

std::set<AclEntry> Entries(const Options& options, const std::set<AclOperation>& operations) {
  std::set<AclEntry> entries;
  const auto add = [&](const std::string& word, AclPermission permission) {
    std::vector<std::string> hosts = options.All(word + "-host");
    if (hosts.empty()) hosts = {"*"};
    for (const std::string& principal : options.All(word + "-principal")) {
      for (const std::string& host : hosts) {
        for (const AclOperation operation : operations) {
          entries.insert({Principal(options, principal), std::string(TrimWhitespace(host)),
                          operation, permission});
        }
      }
    }
  };
  add("allow", AclPermission::kAllow);
  add("deny", AclPermission::kDeny);
  return entries;
}

// What a producer or consumer needs on a resource.
std::set<AclOperation> RoleOperations(const Options& options, AclResourceType type) {
  using enum AclOperation;
  std::set<AclOperation> operations;
  if (options.Has("producer")) {
    if (type == AclResourceType::kTopic) operations.insert({kWrite, kDescribe, kCreate});
    if (type == AclResourceType::kTransactionalId) operations.insert({kWrite, kDescribe});
    if (type == AclResourceType::kCluster && options.Has("idempotent")) {
      operations.insert(kIdempotentWrite);
    }
  }
  if (options.Has("consumer")) {
    if (type == AclResourceType::kTopic) operations.insert({kRead, kDescribe});
    if (type == AclResourceType::kGroup) operations.insert(kRead);
  }
  return operations;
}

std::set<AclOperation> AskedOperations(const Options& options) {
  std::set<AclOperation> operations;
  for (const std::string& name : options.All("operation")) {
    const std::optional<AclOperation> operation = ParseOperation(TrimWhitespace(name));
    // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): Kafka's UNKNOWN
    operations.insert(operation.value_or(AclOperation{}));
  }
  if (operations.empty()) operations.insert(AclOperation::kAll);
  return operations;
}

Acls ReadAcls(const Options& options) {
  const std::set<AclResource> resources = ReadResources(options);
  if (resources.empty()) {
    options.Refuse(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> "
        "or "
        "--delegation-token <Delegation Token ID>");
  }
  const bool role = options.Has("producer") || options.Has("consumer");
  Acls acls;
  for (const AclResource& resource : resources) {
    const std::set<AclOperation> operations =
        role ? RoleOperations(options, resource.type) : AskedOperations(options);
    if (operations.empty()) continue;  // the role needs nothing there
    const std::set<AclOperation> valid = OperationsOn(resource.type);
    if (!std::ranges::includes(valid, operations)) {
      options.Refuse(
          "ResourceType " + std::string(TypeName(resource.type)) + " only supports operations [" +
          Join(valid, ", ", [](AclOperation known) { return std::string(OperationName(known)); }) +
          "]");
    }
    acls[resource] = Entries(options, operations);
  }
  return acls;
}

std::string Lines(const std::set<AclEntry>& entries) {
  return Join(entries, "\n", [](const AclEntry& entry) { return "\t" + entry.ToString(); });
}

void AddAcls(Cluster& cluster, const Options& options) {
  const AclPatternType pattern = ReadPattern(options);
  if (pattern == AclPatternType::kAny || pattern == AclPatternType::kMatch) {
    options.Refuse("A '--resource-pattern-type' value of '" +
                   UpperCase(options.Get("resource-pattern-type")) +
                   "' is not valid when adding acls.");
  }
  const Acls acls = ReadAcls(options);
  if (std::ranges::any_of(acls, [](const auto& acl) { return acl.second.empty(); })) {
    options.Refuse(
        "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  }
  for (const auto& [resource, entries] : acls) {
    const Acls existing = DescribeAcls(cluster, resource);
    std::set<AclEntry> fresh;
    for (const AclEntry& entry : entries) {
      const auto known = existing.find(resource);
      if (known != existing.end() && known->second.contains(entry)) {
        std::cout << "Acl (pattern=" << resource.ToString() << ", entry=" << entry.ToString()
                  << ") already exists.\n";
      } else {
        fresh.insert(entry);
      }
    }
    if (fresh.empty()) continue;
    std::cout << "Adding ACLs for resource `" << resource.ToString() << "`: \n " << Lines(fresh)
              << "\n\n";
    CreateAcls(cluster, resource, fresh);
  }
}

// A script may pipe its answer in, but must not hang on a pipe that nobody writes to.
bool HasPipedAnswer() {
  constexpr int kWaitMs = 2000;
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return std::cin.rdbuf()->in_avail() > 0 || ::poll(&input, 1, kWaitMs) > 0;
}

// Only a person at a terminal can decline without failing the tool.
bool Confirm(const Options& options, const std::string& question) {
  if (options.Has("force")) return true;
  std::cout << question << std::endl;
  const bool is_terminal = ::isatty(STDIN_FILENO) == 1;
  std::string answer;
  const bool answered = (is_terminal || HasPipedAnswer()) && std::getline(std::cin, answer);
  if (LowerCase(Trim(answer)) == "y") return true;
  if (is_terminal && answered) return false;
  throw Failure("java.lang.IllegalStateException",
                "The removal was not confirmed. Without a terminal, use --force.");
}

// After a removal that found nothing: it was probably meant for an ACL with another operation,
// host or pattern type, which is still in force.
void RefuseSimilarAcls(Cluster& cluster, const AclResource& filter,
                       const std::set<AclEntry>& entries) {
  const auto is_similar = [&entries](const AclEntry& kept) {
    return entries.empty() || std::ranges::any_of(entries, [&kept](const AclEntry& entry) {
             return entry.principal == kept.principal && entry.permission == kept.permission &&
                    (entry.operation == kept.operation || entry.operation == AclOperation::kAll ||
                     kept.operation == AclOperation::kAll);
           });
  };
  for (const auto& [resource, kept] :
       DescribeAcls(cluster, AclResource{filter.type, filter.name, AclPatternType::kMatch})) {
    const auto similar = std::ranges::find_if(kept, is_similar);
    if (similar == kept.end() || (entries.empty() && resource.name != filter.name)) continue;
    throw CommandFailed("No ACL was removed, and " + resource.ToString() + " still has " +
                        similar->ToString() + ". Name its operation, host and pattern type.");
  }
}

void RemoveAcls(Cluster& cluster, const Options& options) {
  for (const auto& [filter, entries] : ReadAcls(options)) {
    const std::string question =
        entries.empty() ? "Are you sure you want to delete all ACLs for resource filter `" +
                              filter.ToString() + "`? (y/n)"
                        : "Are you sure you want to remove ACLs: \n " + Lines(entries) +
                              "\n from resource filter `" + filter.ToString() + "`? (y/n)";
    if (Confirm(options, question) && DeleteAcls(cluster, filter, entries) == 0)
      RefuseSimilarAcls(cluster, filter, entries);
  }
}

void Print(const Acls& acls) {
  for (const auto& [resource, entries] : acls) {
    if (entries.empty()) continue;
    std::cout << "Current ACLs for resource `" << resource.ToString() << "`:\n"
              << Lines(entries) << "\n\n";
  }
}

void PrintAcls(Cluster& cluster, const Options& options) {
  Acls acls;
  const std::set<AclResource> filters = ReadResources(options);
  if (filters.empty()) acls = DescribeAcls(cluster, std::nullopt);
  for (const AclResource& filter : filters) acls.merge(DescribeAcls(cluster, filter));
  if (options.All("principal").empty()) return Print(acls);
  for (const std::string& text : options.All("principal")) {
    const std::string principal = Principal(options, text);
    std::cout << "ACLs for principal `" << principal << "`\n";
    Acls of_principal = acls;
    for (auto& [resource, entries] : of_principal) {
      std::erase_if(entries, [&](const AclEntry& entry) { return entry.principal != principal; });
    }
    Print(of_principal);
  }
}

}  // namespace

int RunAcls(const Arguments& arguments) {
  const Options options(kAclsOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutAcls);
  CheckAclsOptions(options);
  try {
    Cluster cluster = ClusterOf(options, options.Get("command-config"));
    if (options.Has("add")) {
      AddAcls(cluster, options);
    } else if (options.Has("remove")) {
      RemoveAcls(cluster, options);
    } else {
      PrintAcls(cluster, options);
    }
  } catch (const Failure& failure) {
    std::cout << "Error while executing ACL command: " << failure.ToString() << "\n"
              << failure.Trace() << "\n";
    return 1;
  }
  return 0;
}

}  // namespace gneiss::tools
