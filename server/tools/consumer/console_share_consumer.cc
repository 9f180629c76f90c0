// SPDX-License-Identifier: Apache-2.0
// kafka-console-share-consumer

#include "server/tools/consumer/console_command.h"
#include "server/tools/consumer/share_consumer.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kConsoleShareConsumerOptions[] = {
    {"consumer-config", Takes::kValue, "file", "Old name of --command-config."},
    {"reject", Takes::kNothing, "", "Reject each record after printing it."},
    {"reject-message-on-error", Takes::kNothing, "", "Reject records that cannot be printed."},
    {"release", Takes::kNothing, "", "Release each record after printing it."},
};

}  // namespace

int RunConsoleShareConsumer(const Arguments& arguments) {
  const std::vector<OptionSpec> specs = ConsoleOptionsWith(kConsoleShareConsumerOptions);
  const Options options(specs, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("Prints the records of a topic as a member of a share group.");
  if (!options.Has("topic")) options.Refuse("--topic is a required argument");
  options.Require({"bootstrap-server"});
  if (options.Has("reject") && options.Has("release"))
    options.Refuse("At most one of --reject and --release may be specified.");
  Settings settings = ConsoleClientSettings(options, "consumer-config");
  settings.try_emplace("group.id", "console-share-consumer");
  settings.try_emplace("client.id", "console-share-consumer");
  auto type = consumer::AcknowledgeType::kAccept;
  if (options.Has("release")) type = consumer::AcknowledgeType::kRelease;
  if (options.Has("reject")) type = consumer::AcknowledgeType::kReject;
  return PrintRecords(options, [&] {
    return consumer::MakeShareConsumer(ClientConfig(ClientKind::kConsumer, settings),
                                       options.Get("topic"), type);
  });
}

}  // namespace gneiss::tools
