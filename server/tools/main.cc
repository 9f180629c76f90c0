// SPDX-License-Identifier: Apache-2.0
// gneiss-tools: Kafka's command line tools in one program, which is told by its name which of them
// to be: kafka-topics, kafka-topics.sh, or `gneiss-tools topics`.

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <iostream>
#include <string>
#include <string_view>

#include "server/commands/tool_command.h"
#include "server/net/client/client_properties.h"
#include "server/security/kerberos_login.h"
#include "server/tools/failure.h"
#include "server/tools/files.h"
#include "server/tools/text.h"
#include "server/tools/tool_scripts.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

struct Tool {
  std::string_view name;  // without "kafka-"
  int (*run)(const Arguments& arguments);
};

constexpr Tool kTools[] = {
    {"acls", RunAcls},
    {"backup", RunBackup},
    {"broker-api-versions", RunBrokerApiVersions},
    {"cluster", RunCluster},
    {"configs", RunConfigs},
    {"console-consumer", RunConsoleConsumer},
    {"console-producer", RunConsoleProducer},
    {"console-share-consumer", RunConsoleShareConsumer},
    {"consumer-groups", RunConsumerGroups},
    {"consumer-perf-test", RunConsumerPerfTest},
    {"dead-letters", RunDeadLetters},
    {"delete-records", RunDeleteRecords},
    {"export", RunExport},
    {"features", RunFeatures},
    {"get-offsets", RunGetOffsets},
    {"groups", RunGroups},
    {"leader-election", RunLeaderElection},
    {"log-dirs", RunLogDirs},
    {"metadata-quorum", RunMetadataQuorum},
    {"producer-perf-test", RunProducerPerfTest},
    {"reassign-partitions", RunReassignPartitions},
    {"share-groups", RunShareGroups},
    {"storage", RunStorage},
    {"streams-application-reset", RunStreamsApplicationReset},
    {"streams-groups", RunStreamsGroups},
    {"topics", RunTopics},
    {"transactions", RunTransactions},
};

static_assert(std::ranges::equal(kTools, server::kToolNames, {}, &Tool::name));

const Tool* ToolCalled(std::string_view name) {
  name.remove_prefix(name.rfind('/') + 1);  // of npos: 0
  if (name.ends_with(".sh")) name.remove_suffix(3);
  if (name.starts_with("kafka-")) name.remove_prefix(6);
  for (const Tool& tool : kTools) {
    if (tool.name == name) return &tool;
  }
  return nullptr;
}

int Run(const Tool& tool, const Arguments& arguments) {
  try {
    return tool.run(arguments);
  } catch (const Exit& exit) {
    return exit.code;
  } catch (const Failure& failure) {
    std::cout.flush();
    std::cerr << failure.Report() << "\n";
  } catch (const std::exception& bug) {
    std::cout.flush();
    std::cerr << "kafka-" << tool.name << ": " << bug.what() << "\n";
  }
  return 1;
}

// Every user sees `argv` in the process list, and a console consumer may run for days.
void HideSecrets(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string word = LowerCase(argv[i]);
    for (const char* const mark :
         {"password", "secret", "jaas.config", "keystore.key", "key.pem"}) {
      const std::size_t equals = word.find('=', word.find(mark));
      if (equals != word.npos) std::fill(argv[i] + equals + 1, argv[i] + word.size(), '*');
    }
  }
}

int Main(int argc, char** argv) {
  std::ios::sync_with_stdio(false);
  std::signal(SIGPIPE, SIG_IGN);
  server::UseKrb5ConfOf(server::JavaOptionsOfEnvironment());
  const Tool* tool = ToolCalled(argv[0]);
  if (tool == nullptr && argc == 3 && std::string_view(argv[1]) == "--make-links") {
    return WriteToolScripts(argv[2]);
  }
  int first = 1;
  if (tool == nullptr && argc > 1) tool = ToolCalled(argv[first++]);
  if (tool == nullptr) {
    std::cerr << "usage: gneiss-tools TOOL OPTIONS, where TOOL is one of";
    for (const Tool& known : kTools) std::cerr << " " << known.name;
    std::cerr
        << "\n       gneiss-tools --make-links DIR makes kafka-topics.sh and the others there\n";
    return 1;
  }
  const Arguments arguments(argv + first, argv + argc);
  HideSecrets(argc, argv);
  const int code = Run(*tool, arguments);
  // A reader that has closed its pipe wants no more.
  if (std::cout.flush() || IsOutputClosed()) return code;
  std::cerr << "Cannot write the output.\n";
  return std::max(code, 1);
}

}  // namespace
}  // namespace gneiss::tools

int main(int argc, char** argv) { return gneiss::tools::Main(argc, argv); }
