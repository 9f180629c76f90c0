// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/console_command.h"

#include <algorithm>
#include <iostream>
#include <set>

#include "server/tools/cluster.h"
#include "server/tools/consumer/consumer.h"
#include "server/tools/consumer/formatter.h"
#include "server/tools/consumer/record_output.h"
#include "server/tools/files.h"
#include "server/tools/stop_signal.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using std::chrono::steady_clock;

constexpr std::string_view kConsumerLogger = "org.apache.kafka.tools.consumer.ConsoleConsumer";
constexpr std::string_view kUnknownConsumerError = "Unknown error when running consumer: ";
constexpr std::chrono::milliseconds kPause{100};  // between looks for a signal and a reader

constexpr OptionSpec kConsoleCommandOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the consumer."},
    {"command-property", Takes::kValue, "name=value", "A setting of the consumer."},
    {"consumer-property", Takes::kValue, "name=value", "Old name of --command-property."},
    {"enable-systest-events", Takes::kNothing, "", "Say shutdown_complete at the end."},
    {"formatter", Takes::kValue, "class",
     "DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter, "
     "OffsetsMessageFormatter, GroupMetadataMessageFormatter, TransactionLogMessageFormatter, "
     "ShareGroupMessageFormatter or ShareGroupStateMessageFormatter."},
    {"formatter-config", Takes::kValue, "file", "A properties file with formatter properties."},
    {"formatter-property", Takes::kValue, "name=value",
     "What is printed: print.key=true, print.timestamp, print.partition, print.offset, "
     "print.headers, print.value=false, key.separator=, line.separator=, headers.separator=, "
     "null.literal=, key.deserializer=, value.deserializer=, headers.deserializer=."},
    {"group", Takes::kValue, "group", "Read as a member of this group."},
    {"key-deserializer", Takes::kValue, "class", "How keys are read."},
    {"max-messages", Takes::kValue, "number", "End after so many records."},
    {"property", Takes::kValue, "name=value", "Old name of --formatter-property."},
    {"timeout-ms", Takes::kValue, "ms", "End when no record came for so long."},
    {"topic", Takes::kValue, "topic", "The topic to read."},
    {"value-deserializer", Takes::kValue, "class", "How values are read."},
};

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
std::optional<std::string> ChosenGroup(const Options& options, const Settings& file,
                                       const Settings& given) {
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
  return groups.empty() ? std::nullopt : std::optional(*groups.begin());
}

consumer::Formatter ChosenFormatter(const Options& options) {
  Settings properties = ReadSettings(options.Find("formatter-config"));
  for (const std::string part : {"key", "value"}) {
    const std::string java_class = options.Get(part + "-deserializer");
    if (!java_class.empty()) properties[part + ".deserializer"] = java_class;
  }
  const std::string_view name = GivenName(options, "formatter-property", "property");
  for (const auto& [key, value] : ParseProperties(options.All(name))) properties[key] = value;
  const std::string formatter_class = options.Get("formatter", "DefaultMessageFormatter");
  consumer::Formatter formatter = consumer::MakeFormatter(formatter_class, properties);
  if (!formatter) options.Refuse(formatter_class + " is not known to this tool");
  return formatter;
}

void LogConsumerError(std::string_view message, const std::string& exception) {
  Log(LogLevel::kError, message, kConsumerLogger);
  std::cerr << exception << "\n";
}

// PrintLoop prints records until --max-messages, --timeout-ms, a signal or an error.
class PrintLoop {
 public:
  explicit PrintLoop(const Options& options)
      : formatter_(ChosenFormatter(options)),
        skip_on_error_(options.Has("skip-message-on-error") ||
                       options.Has("reject-message-on-error")),
        count_max_(options.FindInt("max-messages").value_or(-1)),
        timeout_(options.FindLong("timeout-ms").value_or(-1)) {}

  std::int64_t count() const { return count_; }

  // Returns the exit code.
  int Run(consumer::RecordSource& client) {
    while (count_max_ == -1 || count_ < count_max_) {
      Records polled = Receive(client);
      if (polled.empty()) break;
      if (count_max_ >= 0)
        polled =
            polled.first(std::min(polled.size(), static_cast<std::size_t>(count_max_ - count_)));
      const std::optional<Failure> failure = Format(client, polled);
      const std::size_t written = consumer::WriteRecords(text_, ends_);
      client.Acknowledge(written);
      count_ += static_cast<std::int64_t>(written);
      if (written < ends_.size()) {
        if (StopSignalReceived() == 0) ReportClosedOutput();
        return IsOutputClosed() ? 0 : 1;
      }
      if (failure) {
        ++count_;
        LogConsumerError(kUnknownConsumerError, failure->ToString());
        return 1;
      }
    }
    return has_failed_ ? 1 : 0;
  }

 private:
  using Records = std::span<const consumer::ConsumerRecord>;

  static void ReportClosedOutput() {
    std::cerr << "Unable to write to standard out, closing consumer.\n";
  }

  // None: it is time to end.
  Records Receive(consumer::RecordSource& client) {
    constexpr std::string_view kTerminating =
        "Error processing message, terminating consumer process: ";
    const steady_clock::time_point started = steady_clock::now();
    while (StopSignalReceived() == 0) {
      try {
        if (const Records polled = client.Poll(kPause); !polled.empty()) return polled;
      } catch (const Failure& failure) {
        LogConsumerError(kTerminating, failure.ToString());
        has_failed_ = true;
        break;
      }
      const auto waited =
          std::chrono::floor<std::chrono::milliseconds>(steady_clock::now() - started);
      if (timeout_ >= 0 && waited.count() >= timeout_) {
        const std::optional<std::string> why = client.WhyNotAtEnd();
        has_failed_ = why.has_value();
        LogConsumerError(kTerminating, "org.apache.kafka.common.errors.TimeoutException" +
                                           (why ? ": There may be more records: " + *why : ""));
        break;
      }
      if (IsOutputClosed()) {
        ReportClosedOutput();
        break;
      }
    }
    return {};
  }

  // Fills text_ and ends_, up to a record whose failure ends the tool.
  std::optional<Failure> Format(consumer::RecordSource& client, Records polled) {
    text_.clear();
    ends_.clear();
    for (const consumer::ConsumerRecord& record : polled) {
      const std::size_t start = text_.size();
      try {
        formatter_(record, text_);
      } catch (const Failure& failure) {
        if (!skip_on_error_) return failure;
        text_.resize(start);
        client.Reject(ends_.size());
        LogConsumerError("Error processing message, skipping this message: ", failure.ToString());
      }
      ends_.push_back(text_.size());
    }
    return std::nullopt;
  }

  const consumer::Formatter formatter_;
  const bool skip_on_error_;
  const std::int64_t count_max_;
  const std::int64_t timeout_;
  std::int64_t count_ = 0;
  bool has_failed_ = false;
  std::string text_;
  std::vector<std::size_t> ends_;
};

}  // namespace

std::vector<OptionSpec> ConsoleOptionsWith(std::span<const OptionSpec> own) {
  return MergeOptions(kConsoleCommandOptions, own);
}

Settings ConsoleClientSettings(const Options& options, std::string_view old_config_option) {
  const Settings given =
      ParseProperties(options.All(GivenName(options, "command-property", "consumer-property")));
  const Settings file =
      ReadSettings(options.Find(GivenName(options, "command-config", old_config_option)));
  const std::optional<std::string> group = ChosenGroup(options, file, given);
  Settings settings = given;
  settings.insert(file.begin(), file.end());
  settings["bootstrap.servers"] = options.Get("bootstrap-server");
  if (group) settings["group.id"] = *group;
  return settings;
}

int PrintRecords(const Options& options,
                 const std::function<std::unique_ptr<consumer::RecordSource>()>& open) {
  PrintLoop loop(options);
  std::cout.flush();  // records bypass the stream
  CatchStopSignals();
  int code = 0;
  try {
    const std::unique_ptr<consumer::RecordSource> client = open();
    code = loop.Run(*client);
    if (!client->Close()) code = 1;
  } catch (const Failure& failure) {
    LogConsumerError(kUnknownConsumerError, failure.Trace());
    return 1;
  }
  std::cerr << "Processed a total of " << loop.count() << " messages\n";
  if (options.Has("enable-systest-events")) std::cout << "shutdown_complete\n";
  consumer::ExitProcess(code);
}

}  // namespace gneiss::tools
