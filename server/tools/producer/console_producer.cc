// SPDX-License-Identifier: Apache-2.0
// kafka-console-producer

#include <iostream>
#include <optional>

#include <unistd.h>

#include "server/tools/input_lines.h"
#include "server/tools/line_reader.h"
#include "server/tools/producer/producer.h"
#include "server/tools/properties.h"
#include "server/tools/stop_signal.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutConsoleProducer =
    "This tool helps to read data from standard input and publish it to Kafka.";

constexpr OptionSpec kConsoleProducerOptions[] = {
    {"batch-size", Takes::kValue, "bytes", "The size of a batch; default: 16384."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the producer."},
    {"command-property", Takes::kValue, "name=value", "A setting of the producer."},
    {"compression-codec", Takes::kMaybeValue, "codec",
     "none, gzip (the default without a value), snappy, lz4 or zstd."},
    {"line-reader", Takes::kValue, "class", "Only the default is known."},
    {"max-block-ms", Takes::kValue, "ms", "How long to wait for a broker; default: 60000."},
    {"max-memory-bytes", Takes::kValue, "bytes", "The producer's buffer memory."},
    {"max-partition-memory-bytes", Takes::kValue, "bytes", "Old name of --batch-size."},
    {"message-send-max-retries", Takes::kValue, "number", "Attempts after a failure; default: 3."},
    {"metadata-expiry-ms", Takes::kValue, "ms", "The metadata refresh interval; default: 300000."},
    {"producer-property", Takes::kValue, "name=value", "Old name of --command-property."},
    {"producer.config", Takes::kValue, "file", "Old name of --command-config."},
    {"property", Takes::kValue, "name=value", "Old name of --reader-property."},
    {"reader-config", Takes::kValue, "file", "A properties file with reader properties."},
    {"reader-property", Takes::kValue, "name=value",
     "How lines are read: parse.key=true, key.separator=, parse.headers=true, headers.delimiter=, "
     "headers.separator=, headers.key.separator=, null.marker=, ignore.error=true."},
    {"request-required-acks", Takes::kValue, "acks", "-1 (all, the default), 0 or 1."},
    {"request-timeout-ms", Takes::kValue, "ms", "How long a broker may take; default: 1500."},
    {"retry-backoff-ms", Takes::kValue, "ms", "The pause before another attempt; default: 100."},
    {"socket-buffer-size", Takes::kValue, "bytes", "The socket's buffer; default: 102400."},
    {"sync", Takes::kNothing, "", "Wait for each record to be stored."},
    {"timeout", Takes::kValue, "ms", "How long to gather records for a batch; default: 1000."},
    {"topic", Takes::kValue, "topic", "The topic to write to. Required."},
};

// Options of 4.2 with the names that they had before.
struct OldName {
  std::string_view old_name;
  std::string_view name;
};
constexpr OldName kOldNames[] = {
    {"producer-property", "command-property"},
    {"producer.config", "command-config"},
    {"property", "reader-property"},
};

void CheckConsoleProducerOptions(const Options& options) {
  options.Require({"topic"});
  for (const auto& [old_name, name] : kOldNames) {
    if (options.Has(old_name) && options.Has(name)) {
      options.Refuse("Options --" + std::string(name) + " and --" + std::string(old_name) +
                     " cannot be specified together.");
    }
  }
  for (const auto& [old_name, name] : kOldNames) {
    if (!options.Has(old_name)) continue;
    std::cout << "Warning: --" << old_name
              << " is deprecated and will be removed in a future version. Use --" << name
              << " instead.\n";
  }
  if (options.Has("max-partition-memory-bytes")) {
    std::cout
        << "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache "
           "Kafka 5.0. Use --batch-size instead.\n";
  }
  if (!options.Has("bootstrap-server")) {
    options.Refuse("Error while validating the bootstrap address\n");
  }
  try {
    ParseServers(options.Get("bootstrap-server"));
  } catch (const Failure&) {
    options.Refuse("Please provide valid host:port like host1:9091,host2:9092\n");
  }
}

std::string EitherName(const Options& options, std::string_view name) {
  for (const OldName& pair : kOldNames) {
    if (pair.name == name && options.Has(pair.old_name)) return std::string(pair.old_name);
  }
  return std::string(name);
}

// An option wins over a property, and a property over the option's default.
void Merge(const Options& options, std::string_view option, const std::string& setting,
           std::string_view otherwise, Settings& settings) {
  if (options.Has(option)) {
    settings[setting] = options.Get(option);
  } else {
    settings.try_emplace(setting, otherwise);
  }
}

Settings ProducerSettings(const Options& options) {
  Settings settings = ReadSettings(options.Find(EitherName(options, "command-config")));
  for (const auto& [name, value] :
       ParseProperties(options.All(EitherName(options, "command-property")))) {
    settings[name] = value;
  }
  settings["bootstrap.servers"] = options.Get("bootstrap-server");
  const std::string codec =
      options.Has("compression-codec") ? options.Get("compression-codec") : "none";
  settings["compression.type"] = codec.empty() ? "gzip" : codec;
  settings.erase("key.serializer");
  settings.erase("value.serializer");
  settings.try_emplace("client.id", "console-producer");
  Merge(options, "timeout", "linger.ms", "1000", settings);
  Merge(options, "request-required-acks", "acks", "-1", settings);
  Merge(options, "request-timeout-ms", "request.timeout.ms", "1500", settings);
  Merge(options, "message-send-max-retries", "retries", "3", settings);
  Merge(options, "retry-backoff-ms", "retry.backoff.ms", "100", settings);
  Merge(options, "socket-buffer-size", "send.buffer.bytes", "102400", settings);
  Merge(options, "max-memory-bytes", "buffer.memory", "33554432", settings);
  Merge(options, "batch-size", "batch.size", "16384", settings);
  Merge(options, "max-partition-memory-bytes", "batch.size", "16384", settings);
  Merge(options, "metadata-expiry-ms", "metadata.max.age.ms", "300000", settings);
  Merge(options, "max-block-ms", "max.block.ms", "60000", settings);
  // Without idempotence, only this keeps the lines in order across retries.
  if (settings["acks"] == "1" || LowerCase(ValueOf(settings, "enable.idempotence")) == "false") {
    settings.try_emplace("max.in.flight.requests.per.connection", "1");
  }
  return settings;
}

Settings ReaderProperties(const Options& options) {
  const std::optional<std::string> reader = options.Find("line-reader");
  if (reader && *reader != "org.apache.kafka.tools.LineMessageReader" &&
      *reader != "kafka.tools.ConsoleProducer$LineMessageReader") {
    throw Failure("java.lang.ClassNotFoundException", *reader);
  }
  Settings properties = ReadSettings(options.Find("reader-config"));
  properties["topic"] = options.Get("topic");
  for (const auto& [name, value] :
       ParseProperties(options.All(EitherName(options, "reader-property")))) {
    properties[name] = value;
  }
  return properties;
}

// LineSender logs the records that fail. With --sync it throws at the first one instead.
class LineSender {
 public:
  LineSender(const Options& options, std::string topic)
      : topic_(std::move(topic)),
        sync_(options.Has("sync")),
        producer_(ClientConfig(ClientKind::kProducer, ProducerSettings(options)), topic_,
                  std::bind_front(&LineSender::OnCompletion, this)) {}

  void Send(const LineRecord& record) {
    std::vector<records::HeaderView> headers;
    for (const auto& [name, value] : record.headers) headers.push_back({name, value});
    producer_.Send({.key = record.key, .value = record.value, .headers = headers});
    if (!sync_) return;
    Flush();
    if (failure_) throw Failure(*failure_);
  }

  void Flush() { producer_.Flush(); }
  std::size_t failed_count() const { return failed_count_; }  // after Flush

 private:
  void OnCompletion(std::span<const producer::SentRecord> sent, const Failure* failure) {
    if (failure == nullptr) return;
    if (sync_) {
      failure_ = *failure;
      return;
    }
    failed_count_ += sent.size();
    const auto size = [](std::int32_t bytes) {
      return bytes < 0 ? "null" : std::to_string(bytes) + " bytes";
    };
    for (const producer::SentRecord& record : sent) {
      Log(LogLevel::kError,
          "Error when sending message to topic " + topic_ + " with key: " + size(record.key_size) +
              ", value: " + size(record.value_size) + " with error:",
          "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback");
      std::cerr << failure->ToString() + "\n";
    }
  }

  const std::string topic_;
  const bool sync_;
  std::optional<Failure> failure_;
  std::size_t failed_count_ = 0;
  producer::Producer producer_;
};

void SendLines(LineReader& reader, LineSender& sender) {
  const bool prompt = ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0;
  InputLines lines(STDIN_FILENO);
  while (true) {
    if (prompt) std::cout << ">" << std::flush;
    const std::optional<std::string> line = lines.Next();
    if (!line) return;
    sender.Send(reader.Parse(*line));
  }
}

}  // namespace

int RunConsoleProducer(const Arguments& arguments) {
  const Options options(kConsoleProducerOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutConsoleProducer);
  CheckConsoleProducerOptions(options);
  std::cout.flush();
  std::cerr.tie(nullptr);  // the producer's threads log while this one prints the prompt
  int exit_code = 0;
  try {
    const Settings properties = ReaderProperties(options);
    LineReader reader(properties);
    CatchStopSignals();
    LineSender sender(options, properties.at("topic"));
    try {
      SendLines(reader, sender);
    } catch (const Failure&) {
      sender.Flush();  // what was read before goes out
      throw;
    }
    sender.Flush();
    if (sender.failed_count() > 0) {
      std::cerr << "Records that were not acknowledged: " << sender.failed_count() << "\n";
      exit_code = 1;
    }
  } catch (const Failure& failure) {
    std::cerr << failure.Trace() << "\n";
    exit_code = 1;
  }
  const int signal = StopSignalReceived();
  return signal == 0 ? exit_code : 128 + signal;
}

}  // namespace gneiss::tools
