// SPDX-License-Identifier: Apache-2.0
// kafka-console-producer

#include <array>
#include <iostream>
#include <optional>

#include <unistd.h>

#include "server/tools/input_lines.h"
#include "server/tools/line_reader.h"
#include "server/tools/rdkafka_client.h"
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
  settings["compression.type"] =
      options.Has("compression-codec") ? options.Get("compression-codec", "gzip") : "none";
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
  settings.try_emplace("delivery.timeout.ms", settings["max.block.ms"]);
  settings.try_emplace("max.request.size", "1048576");
  // The partitions that Java's producer would choose, and its order also after a retry.
  settings.try_emplace("partitioner", "murmur2_random");
  // As there, no record is stored twice, unless what a user asks for rules that out.
  const std::string& acks = settings["acks"];
  if ((acks == "-1" || acks == "all") && settings["retries"] != "0") {
    settings.try_emplace("enable.idempotence", "true");
  } else {
    settings.try_emplace("max.in.flight.requests.per.connection", "1");
  }
  return settings;
}

LineReader MakeReader(const Options& options) {
  Settings properties = ReadSettings(options.Find("reader-config"));
  for (const auto& [name, value] :
       ParseProperties(options.All(EitherName(options, "reader-property")))) {
    properties[name] = value;
  }
  return LineReader(properties);
}

// Sender hands records to the client and tells of those that did not arrive.
class Sender {
 public:
  explicit Sender(const Options& options)
      : topic_(options.Get("topic")),
        sync_(options.Has("sync")),
        client_(MakeClient(RD_KAFKA_PRODUCER, ProducerSettings(options),
                           {.on_delivery = OnDelivery, .opaque = this})) {}
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  void Send(const LineRecord& record) {
    while (!TryToSend(record)) rd_kafka_poll(client_.get(), kPollMs);
    if (sync_) {
      Flush();
      if (refused_) throw *refused_;
    }
    rd_kafka_poll(client_.get(), 0);
  }

  void Flush() {
    while (rd_kafka_flush(client_.get(), kPollMs) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
    }
  }

 private:
  static constexpr int kPollMs = 100;

  static void OnDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* self) {
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      static_cast<Sender*>(self)->Report(FailureOf(message->err), *message);
    }
  }

  void Report(const Failure& failure, const rd_kafka_message_t& message) {
    if (sync_) {
      refused_ = failure;
      return;
    }
    const auto size = [](const void* data, std::size_t bytes) {
      return data == nullptr ? "null" : std::to_string(bytes) + " bytes";
    };
    Log(LogLevel::kError,
        "Error when sending message to topic " + topic_ +
            " with key: " + size(message.key, message.key_len) +
            ", value: " + size(message.payload, message.len) + " with error:",
        "org.apache.kafka.clients.producer.internals.ErrorLoggingCallback");
    std::cerr << failure.ToString() << "\n";
  }

  // False: the client's queue is full.
  bool TryToSend(const LineRecord& record) {
    rd_kafka_headers_t* headers = nullptr;
    if (!record.headers.empty()) headers = rd_kafka_headers_new(record.headers.size());
    for (const auto& [name, value] : record.headers) {
      rd_kafka_header_add(headers, name.data(), static_cast<ssize_t>(name.size()),
                          value ? value->data() : nullptr,
                          value ? static_cast<ssize_t>(value->size()) : 0);
    }
    std::array<rd_kafka_vu_t, 5> parts{};
    parts[0].vtype = RD_KAFKA_VTYPE_TOPIC;
    parts[0].u.cstr = topic_.c_str();
    parts[1].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
    parts[1].u.i = RD_KAFKA_MSG_F_COPY;
    const auto set = [](rd_kafka_vu_t& part, const std::optional<std::string>& bytes) {
      part.u.mem.ptr = bytes ? const_cast<char*>(bytes->data()) : nullptr;
      part.u.mem.size = bytes ? bytes->size() : 0;
    };
    parts[2].vtype = RD_KAFKA_VTYPE_KEY;
    set(parts[2], record.key);
    parts[3].vtype = RD_KAFKA_VTYPE_VALUE;
    set(parts[3], record.value);
    parts[4].vtype = RD_KAFKA_VTYPE_HEADERS;
    parts[4].u.headers = headers;
    rd_kafka_error_t* error =
        rd_kafka_produceva(client_.get(), parts.data(), headers == nullptr ? 4 : 5);
    if (error == nullptr) return true;
    if (headers != nullptr) rd_kafka_headers_destroy(headers);  // they are still ours
    const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    rd_kafka_error_destroy(error);
    if (code == RD_KAFKA_RESP_ERR__QUEUE_FULL) return false;
    rd_kafka_message_t refused{};
    refused.key = parts[2].u.mem.ptr;
    refused.key_len = parts[2].u.mem.size;
    refused.payload = parts[3].u.mem.ptr;
    refused.len = parts[3].u.mem.size;
    Report(FailureOf(code), refused);
    return true;
  }

  const std::string topic_;
  const bool sync_;
  std::optional<Failure> refused_;
  RdKafka client_;
};

void SendLines(LineReader& reader, Sender& sender) {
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
  try {
    LineReader reader = MakeReader(options);
    CatchStopSignals();
    Sender sender(options);
    try {
      SendLines(reader, sender);
    } catch (const Failure&) {
      sender.Flush();  // what was read before goes out
      throw;
    }
    sender.Flush();
  } catch (const Failure& failure) {
    std::cerr << failure.ToString() << "\n";
    return 1;
  }
  const int signal = StopSignalReceived();
  return signal == 0 ? 0 : 128 + signal;
}

}  // namespace gneiss::tools
