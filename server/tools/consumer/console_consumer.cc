// SPDX-License-Identifier: Apache-2.0
// kafka-console-consumer

#include <iostream>

#include "server/tools/consumer/console_command.h"
#include "server/tools/consumer/consumer.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutConsoleConsumer =
    "This tool helps to read data from Kafka topics and outputs it to standard output.";

constexpr OptionSpec kConsoleConsumerOptions[] = {
    {"consumer.config", Takes::kValue, "file", "Old name of --command-config."},
    {"from-beginning", Takes::kNothing, "", "Begin with the oldest records, not with new ones."},
    {"include", Takes::kValue, "regex", "Instead of --topic: an expression for topics."},
    {"isolation-level", Takes::kValue, "level",
     "read_uncommitted (the default) or read_committed."},
    {"offset", Takes::kValue, "offset", "With --partition: a number, earliest or latest."},
    {"partition", Takes::kValue, "number", "Read this partition only."},
    {"skip-message-on-error", Takes::kNothing, "", "Leave out records that cannot be printed."},
    {"whitelist", Takes::kValue, "regex", "Old name of --include."},
};

void CheckConsoleConsumerOptions(const Options& options) {
  if (options.Has("topic") == (options.Has("include") || options.Has("whitelist"))) {
    options.Refuse("Exactly one of the following arguments is required: [topic], [include]");
  }
  if (options.Has("partition")) {
    if (!options.Has("topic")) {
      options.Refuse("The topic is required when partition is specified.");
    }
    if (options.Has("from-beginning") && options.Has("offset")) {
      options.Refuse("Options from-beginning and offset cannot be specified together.");
    }
  } else if (options.Has("offset")) {
    options.Refuse("The partition is required when offset is specified.");
  }
  options.Require({"bootstrap-server"});
}

Settings ConsumerSettings(const Options& options) {
  Settings settings = ConsoleClientSettings(options, "consumer.config");
  const bool from_beginning = options.Has("from-beginning");
  // A jump to the end would skip records that the command asks for.
  const std::string offset =
      LowerCase(options.Get("offset", from_beginning ? "earliest" : "latest"));
  const std::string& reset =
      settings
          .try_emplace("auto.offset.reset",
                       offset == "earliest" || offset == "latest" ? offset : "none")
          .first->second;
  if (from_beginning && reset != "earliest") {
    std::cerr << "Can't simultaneously specify --from-beginning and 'auto.offset.reset=" << reset
              << "', please remove one option\n";
    throw Exit{1};
  }
  settings.try_emplace("client.id", "console-consumer");
  if (options.Has("isolation-level") || !settings.contains("isolation.level")) {
    settings["isolation.level"] = options.Get("isolation-level", "read_uncommitted");
  }
  if (!settings.contains("group.id")) {
    // Kafka's tool joins a group with a random name, which only costs the initial rebalance delay.
    const auto commit = settings.find("enable.auto.commit");
    if (commit != settings.end() && LowerCase(Trim(commit->second)) == "true")
      settings.erase(commit);
    settings.try_emplace("metadata.max.age.ms", "60000");
  }
  return settings;
}

std::int64_t FirstOffset(const Options& options) {
  const std::string text =
      options.Get("offset", options.Has("from-beginning") ? "earliest" : "latest");
  if (LowerCase(text) == "earliest") return client::kEarliest;
  if (LowerCase(text) == "latest") return client::kLatest;
  const std::optional<std::int64_t> offset = ParseLong(text);
  if (!offset || *offset < 0) {
    options.Refuse(
        "The provided offset value '" + text +
        "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.");
  }
  return *offset;
}

}  // namespace

int RunConsoleConsumer(const Arguments& arguments) {
  const std::vector<OptionSpec> specs = ConsoleOptionsWith(kConsoleConsumerOptions);
  const Options options(specs, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutConsoleConsumer);
  CheckConsoleConsumerOptions(options);
  const Settings settings = ConsumerSettings(options);
  const consumer::Subscription subscription{
      options.Get("topic"), options.Find(options.Has("include") ? "include" : "whitelist"),
      options.FindInt("partition"), FirstOffset(options)};
  return PrintRecords(options, [&] {
    return std::make_unique<consumer::Consumer>(ClientConfig(ClientKind::kConsumer, settings),
                                                subscription);
  });
}

}  // namespace gneiss::tools
