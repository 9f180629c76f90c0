// SPDX-License-Identifier: Apache-2.0
// kafka-console-consumer

#include "server/tools/console_source.h"

#include <iostream>
#include <random>
#include <set>

#include <poll.h>
#include <unistd.h>

#include "server/tools/record_printer.h"
#include "server/tools/stop_signal.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using std::chrono::steady_clock;

constexpr std::string_view kAboutConsoleConsumer =
    "This tool helps to read data from Kafka topics and outputs it to standard output.";
constexpr std::string_view kConsumerLogger = "org.apache.kafka.tools.consumer.ConsoleConsumer";
constexpr std::chrono::milliseconds kPause{100};  // between looks for a signal and a reader

constexpr OptionSpec kConsoleConsumerOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the consumer."},
    {"command-property", Takes::kValue, "name=value", "A setting of the consumer."},
    {"consumer-property", Takes::kValue, "name=value", "Old name of --command-property."},
    {"consumer.config", Takes::kValue, "file", "Old name of --command-config."},
    {"enable-systest-events", Takes::kNothing, "", "Say shutdown_complete at the end."},
    {"formatter", Takes::kValue, "class",
     "DefaultMessageFormatter, LoggingMessageFormatter or NoOpMessageFormatter."},
    {"formatter-config", Takes::kValue, "file", "A properties file with formatter properties."},
    {"formatter-property", Takes::kValue, "name=value",
     "What is printed: print.key=true, print.timestamp, print.partition, print.offset, "
     "print.headers, print.value=false, key.separator=, line.separator=, headers.separator=, "
     "null.literal=, key.deserializer=, value.deserializer=, headers.deserializer=."},
    {"from-beginning", Takes::kNothing, "", "Begin with the oldest records, not with new ones."},
    {"group", Takes::kValue, "group", "Read as a member of this group."},
    {"include", Takes::kValue, "regex", "Instead of --topic: an expression for topics."},
    {"isolation-level", Takes::kValue, "level",
     "read_uncommitted (the default) or read_committed."},
    {"key-deserializer", Takes::kValue, "class", "How keys are read."},
    {"max-messages", Takes::kValue, "number", "End after so many records."},
    {"offset", Takes::kValue, "offset", "With --partition: a number, earliest or latest."},
    {"partition", Takes::kValue, "number", "Read this partition only."},
    {"property", Takes::kValue, "name=value", "Old name of --formatter-property."},
    {"skip-message-on-error", Takes::kNothing, "", "Leave out records that cannot be printed."},
    {"timeout-ms", Takes::kValue, "ms", "End when no record came for so long."},
    {"topic", Takes::kValue, "topic", "The topic to read."},
    {"value-deserializer", Takes::kValue, "class", "How values are read."},
};

void CheckConsoleConsumerOptions(const Options& options) {
  if (options.Has("topic") == options.Has("include")) {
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

// The name under which an option was given: `name`, or `old_name` with a word about it.
std::string_view GivenName(const Options& options, std::string_view name,
                           std::string_view old_name) {
  if (!options.Has(old_name)) return name;
  if (options.Has(name)) {
    options.Refuse("Options --" + std::string(old_name) + " and --" + std::string(name) +
                   " cannot be specified together.");
  }
  std::cout << "Option --" << old_name
            << " is deprecated and will be removed in a future version. Use --" << name
            << " instead.\n";
  return old_name;
}

// The groups that options and settings name have to be one.
std::string ChosenGroup(const Options& options, const Settings& file, const Settings& given) {
  std::set<std::string> groups;
  if (options.Has("group")) groups.insert(options.Get("group"));
  for (const Settings* settings : {&file, &given}) {
    if (const auto id = settings->find("group.id"); id != settings->end()) {
      groups.insert(id->second);
    }
  }
  if (groups.size() > 1) {
    options.Refuse(
        "The group ids provided in different places (directly using '--group', via "
        "'--consumer-property', or via '--consumer.config') do not match. Detected group ids: " +
        Join(groups, ", ", [](const std::string& id) { return "'" + id + "'"; }));
  }
  if (!groups.empty() && options.Has("partition")) {
    options.Refuse("Options group and partition cannot be specified together.");
  }
  return groups.empty() ? "" : *groups.begin();
}

Settings ConsumerSettings(const Options& options, std::string& group) {
  const Settings given =
      ParseProperties(options.All(GivenName(options, "command-property", "consumer-property")));
  const Settings file =
      ReadSettings(options.Find(GivenName(options, "command-config", "consumer.config")));
  group = ChosenGroup(options, file, given);
  Settings settings = given;
  settings.insert(file.begin(), file.end());
  const bool from_beginning = options.Has("from-beginning");
  const std::string& reset =
      settings.try_emplace("auto.offset.reset", from_beginning ? "earliest" : "latest")
          .first->second;
  if (from_beginning && reset != "earliest") {
    std::cerr << "Can't simultaneously specify --from-beginning and 'auto.offset.reset=" << reset
              << "', please remove one option\n";
    throw Exit{1};
  }
  settings["bootstrap.servers"] = options.Get("bootstrap-server");
  settings.try_emplace("client.id", "console-consumer");
  if (options.Has("isolation-level") || !settings.contains("isolation.level")) {
    settings["isolation.level"] = options.Get("isolation-level", "read_uncommitted");
  }
  if (group.empty()) {
    constexpr std::uint32_t kNames = 100'000;
    settings["group.id"] = "console-consumer-" + std::to_string(std::random_device()() % kNames);
    settings.try_emplace("enable.auto.commit", "false");
  } else {
    settings["group.id"] = group;
  }
  return settings;
}

// Java's consumer has a missing topic created. So does librdkafka, if it is told to, but with every
// request for metadata: the last one may come to a broker that has just deleted the topic.
void CreateTopic(const std::string& topic, const Settings& settings) {
  const auto allowed = settings.find("allow.auto.create.topics");
  if (topic.empty() || (allowed != settings.end() && LowerCase(allowed->second) != "true")) return;
  try {
    Cluster cluster(settings.at("bootstrap.servers"), settings);
    cluster.set_impatient();
    cluster.CreateOnDemand(topic);
  } catch (const Failure&) {
    // The consumer itself waits for a broker, and tells what is wrong.
  }
}

std::int64_t FirstOffset(const Options& options, const Settings& settings) {
  const std::string text = options.Get("offset");
  if (text.empty()) {
    const bool earliest = options.Has("partition") ? options.Has("from-beginning")
                                                   : settings.at("auto.offset.reset") == "earliest";
    return earliest ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
  }
  if (LowerCase(text) == "earliest") return RD_KAFKA_OFFSET_BEGINNING;
  if (LowerCase(text) == "latest") return RD_KAFKA_OFFSET_END;
  const std::optional<std::int64_t> offset = ParseLong(text);
  if (!offset || *offset < 0) {
    options.Refuse(
        "The provided offset value '" + text +
        "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.");
  }
  return *offset;
}

enum class OutputFormat { kDefault, kLogging, kNone };

OutputFormat ReadFormat(const Options& options) {
  const std::string java_class = options.Get("formatter", "DefaultMessageFormatter");
  const std::string name = java_class.substr(java_class.rfind('.') + 1);
  if (name == "DefaultMessageFormatter") return OutputFormat::kDefault;
  if (name == "LoggingMessageFormatter") return OutputFormat::kLogging;
  if (name == "NoOpMessageFormatter") return OutputFormat::kNone;
  options.Refuse(java_class + " is not known to this tool");
}

RecordPrinter MakePrinter(const Options& options) {
  Settings properties = ReadSettings(options.Find("formatter-config"));
  for (const std::string part : {"key", "value"}) {
    const std::string java_class = options.Get(part + "-deserializer");
    if (!java_class.empty()) properties[part + ".deserializer"] = java_class;
  }
  const std::string_view name = GivenName(options, "formatter-property", "property");
  for (const auto& [key, value] : ParseProperties(options.All(name))) properties[key] = value;
  return RecordPrinter(properties);
}

// Reader prints records until there were enough, none came for too long, or a signal came.
class Reader {
 public:
  Reader(const Options& options, ConsoleSource& source, const RecordPrinter& printer)
      : options_(options),
        source_(source),
        printer_(printer),
        format_(ReadFormat(options)),
        count_max_(options.FindInt("max-messages").value_or(-1)),
        timeout_(options.FindLong("timeout-ms").value_or(-1)) {}

  std::int64_t count() const { return count_; }

  void Run() {
    while ((count_max_ < 0 || count_ < count_max_) && StopSignalReceived() == 0) {
      const Message message = Next();
      if (!message) return;
      ++count_;
      Print(*message);
      if (!std::cout) return ReportNoReader();
    }
  }

 private:
  static void ReportNoReader() {
    std::cerr << "Unable to write to standard out, closing consumer.\n";
  }

  // False once the other end of a pipe is closed, as `head` does.
  static bool HasReader() {
    pollfd out{STDOUT_FILENO, 0, 0};
    return ::poll(&out, 1, 0) <= 0 || (out.revents & POLLERR) == 0;
  }

  // Nothing: it is time to end.
  Message Next() {
    Message message = source_.Receive(std::chrono::milliseconds(0));
    if (!message) std::cout.flush();
    const steady_clock::time_point started = steady_clock::now();
    while (StopSignalReceived() == 0) {
      if (message && message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return message;
      if (message && !Passes(*message)) return nullptr;
      if (timeout_ >= 0 && steady_clock::now() - started > std::chrono::milliseconds(timeout_)) {
        Log(LogLevel::kError,
            "Error processing message, terminating consumer process: ", kConsumerLogger);
        std::cerr << "org.apache.kafka.common.errors.TimeoutException\n";
        return nullptr;
      }
      if (!HasReader()) {
        ReportNoReader();
        return nullptr;
      }
      message = source_.Receive(kPause);
    }
    return nullptr;
  }

  // Whether to go on after an error: a topic may still come into being.
  static bool Passes(const rd_kafka_message_t& message) {
    switch (message.err) {
      case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
      case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
      case RD_KAFKA_RESP_ERR__AUTHENTICATION:
      case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET:
      case RD_KAFKA_RESP_ERR__FATAL:
        Log(LogLevel::kError,
            "Error processing message, terminating consumer process: ", kConsumerLogger);
        std::cerr << FailureOf(message.err).ToString() << "\n";
        return false;
      default:
        Log(LogLevel::kWarn, rd_kafka_message_errstr(&message), kConsumerLogger);
        return true;
    }
  }

  void Print(const rd_kafka_message_t& message) const {
    if (format_ == OutputFormat::kNone) return;
    try {
      const std::string text = printer_.Print(message);
      std::cout.write(text.data(), static_cast<std::streamsize>(text.size()));
      if (format_ == OutputFormat::kLogging) std::cerr << "INFO " << text;
    } catch (const Failure& failure) {
      if (!options_.Has("skip-message-on-error")) throw;
      Log(LogLevel::kError, "Error processing message, skipping this message: ", kConsumerLogger);
      std::cerr << failure.ToString() << "\n";
    }
  }

  const Options& options_;
  ConsoleSource& source_;
  const RecordPrinter& printer_;
  const OutputFormat format_;
  const std::int64_t count_max_;
  const std::int64_t timeout_;
  std::int64_t count_ = 0;
};

}  // namespace

int RunConsoleConsumer(const Arguments& arguments) {
  const Options options(kConsoleConsumerOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutConsoleConsumer);
  CheckConsoleConsumerOptions(options);
  std::string group;
  const Settings settings = ConsumerSettings(options, group);
  Source from{options.Get("topic"), options.Get("include"), options.FindInt("partition"),
              FirstOffset(options, settings), !group.empty()};
  const RecordPrinter printer = MakePrinter(options);
  CreateTopic(from.topic, settings);
  CatchStopSignals();
  std::int64_t count = 0;
  int code = 0;
  try {
    ConsoleSource source(settings, std::move(from));
    Reader reader(options, source, printer);
    try {
      reader.Run();
    } catch (const Failure& failure) {
      Log(LogLevel::kError, "Unknown error when running consumer: ", kConsumerLogger);
      std::cerr << failure.ToString() << "\n";
      code = 1;
    }
    count = reader.count();
  } catch (const Failure& failure) {
    std::cerr << failure.ToString() << "\n";
    return 1;
  }
  std::cout.flush();
  std::cerr << "Processed a total of " << count << " messages\n";
  if (options.Has("enable-systest-events")) std::cout << "shutdown_complete\n";
  const int signal = StopSignalReceived();
  return signal == 0 ? code : 128 + signal;
}

}  // namespace gneiss::tools
