// SPDX-License-Identifier: Apache-2.0
// kafka-reassign-partitions

#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "server/base/text.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/reassignment_actions.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutReassign =
    "This tool helps to move topic partitions between replicas.";

constexpr OptionSpec kReassignOptions[] = {
    {"additional", Takes::kNothing, "",
     "Execute although reassignments are in progress. Also changes their throttle."},
    {"bootstrap-controller", Takes::kValue, "host:port,...",
     "The bootstrap controllers, for --cancel and --list."},
    kBootstrapServer,
    {"broker-list", Takes::kValue, "id,...", "The brokers that --generate places replicas on."},
    {"cancel", Takes::kNothing, "", "Cancel the file's reassignments and remove the throttles."},
    kCommandConfig,
    {"disable-rack-aware", Takes::kNothing, "", "With --generate: ignore racks."},
    {"disallow-replication-factor-change", Takes::kNothing, "",
     "With --execute: refuse to change a partition's number of replicas."},
    {"execute", Takes::kNothing, "", "Start the file's reassignments."},
    {"generate", Takes::kNothing, "", "Print a proposed reassignment, and change nothing."},
    {"list", Takes::kNothing, "", "List the reassignments in progress."},
    {"preserve-throttles", Takes::kNothing, "", "With --verify or --cancel: keep the throttles."},
    {"reassignment-json-file", Takes::kValue, "file",
     R"({"version": 1, "partitions": [{"topic": "a", "partition": 0, "replicas": [1, 2], )"
     R"("log_dirs": ["any", "/disk2"]}]}; log_dirs is optional.)"},
    {"replica-alter-log-dirs-throttle", Takes::kValue, "bytes/s",
     "Limit each broker's moves between its log directories."},
    {"throttle", Takes::kValue, "bytes/s", "Limit each broker's traffic for reassignments."},
    {"timeout", Takes::kValue, "ms",
     "How long to wait for log directory moves to start. Default: 10000."},
    {"topics-to-move-json-file", Takes::kValue, "file",
     R"(For --generate: {"version": 1, "topics": [{"topic": "a"}]})"},
    {"verify", Takes::kNothing, "",
     "Show the status of the file's reassignments, and remove the throttles once all are done."},
};

struct ReassignAction {
  std::string_view name;
  void (*run)(Cluster& cluster, const Options& options);
  std::string_view required;  // comma-separated options
  std::string_view optional;  // besides bootstrap-server and command-config
};

constexpr ReassignAction kReassignActions[] = {
    {"generate", GenerateReassignment, "topics-to-move-json-file,broker-list",
     "disable-rack-aware"},
    {"execute", ExecuteReassignment, "reassignment-json-file",
     "additional,throttle,replica-alter-log-dirs-throttle,timeout,"
     "disallow-replication-factor-change"},
    {"verify", VerifyReassignment, "reassignment-json-file", "preserve-throttles"},
    {"cancel", CancelReassignment, "reassignment-json-file",
     "bootstrap-controller,preserve-throttles,timeout"},
    {"list", PrintReassignments, "", "bootstrap-controller"},
};

const ReassignAction& ReassignActionOf(const Options& options) {
  const auto is_given = [&options](const ReassignAction& one) { return options.Has(one.name); };
  if (std::ranges::count_if(kReassignActions, is_given) != 1) {
    options.Refuse("Command must include exactly one action: --" +
                   Join(kReassignActions, ", --", [](const auto& one) { return one.name; }));
  }
  return *std::ranges::find_if(kReassignActions, is_given);
}

void CheckReassignOptions(const Options& options, const ReassignAction& action) {
  if (options.Has("bootstrap-server") == options.Has("bootstrap-controller")) {
    options.Refuse(options.Has("bootstrap-server")
                       ? "Please don't specify both --bootstrap-server and --bootstrap-controller"
                       : "Please specify either --bootstrap-server or --bootstrap-controller");
  }
  std::vector<std::string_view> allowed = server::SplitList(action.optional);
  allowed.insert(allowed.end(), {action.name, "bootstrap-server", "command-config"});
  for (const std::string_view name : server::SplitList(action.required)) {
    options.Require({name});
    allowed.push_back(name);
  }
  for (const std::string_view name : options.order()) {
    if (std::ranges::find(allowed, name) != allowed.end()) continue;
    options.Refuse("Option \"[" + std::string(name) + "]\" can't be used with action \"[" +
                   std::string(action.name) + "]\"");
  }
}

}  // namespace

int RunReassignPartitions(const Arguments& arguments) {
  const Options options(kReassignOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutReassign);
  const ReassignAction& action = ReassignActionOf(options);
  CheckReassignOptions(options, action);
  try {
    Cluster cluster = ClusterOf(options, options.Get("command-config"));
    action.run(cluster, options);
    return 0;
  } catch (const Failure& failure) {
    std::cout << "Error: " << failure.Report() << "\n";
    return 1;
  }
}

}  // namespace gneiss::tools
