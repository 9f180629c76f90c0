// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/formatter.h"

#include <iostream>

#include "server/tools/consumer/coordinator_formatters.h"
#include "server/tools/consumer/deserializer.h"
#include "server/tools/consumer/mirror_formatters.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools::consumer {
namespace {

bool IsTrue(const Properties& properties, const std::string& name,
            std::string_view otherwise = "false") {
  return LowerCase(Trim(ValueOf(properties, name, otherwise))) == "true";
}

std::string TimestampColumn(const ConsumerRecord& record) {
  if (!record.has_timestamp) return "NO_TIMESTAMP";
  const bool is_create_time = record.timestamp_type == records::TimestampType::kCreateTime;
  return (is_create_time ? "CreateTime:" : "LogAppendTime:") + std::to_string(record.timestamp);
}

class DefaultFormatter {
 public:
  explicit DefaultFormatter(const Properties& properties)
      : timestamp_(IsTrue(properties, "print.timestamp")),
        partition_(IsTrue(properties, "print.partition")),
        offset_(IsTrue(properties, "print.offset")),
        delivery_(IsTrue(properties, "print.delivery")),
        epoch_(IsTrue(properties, "print.epoch")),
        headers_(IsTrue(properties, "print.headers")),
        key_(IsTrue(properties, "print.key")),
        value_(IsTrue(properties, "print.value", "true")),
        separator_(ValueOf(properties, "key.separator", "\t")),
        line_separator_(ValueOf(properties, "line.separator", "\n")),
        headers_separator_(ValueOf(properties, "headers.separator", ",")),
        null_literal_(ValueOf(properties, "null.literal", "null")),
        key_deserializer_(MakeDeserializer(properties, "key")),
        value_deserializer_(MakeDeserializer(properties, "value")),
        headers_deserializer_(MakeDeserializer(properties, "headers")) {}

  void operator()(const ConsumerRecord& record, std::string& out) const {
    bool started = false;
    const auto column = [&](bool wanted) {
      if (wanted && std::exchange(started, true)) out += separator_;
      return wanted;
    };
    if (column(timestamp_)) out += TimestampColumn(record);
    if (column(partition_)) out += "Partition:" + std::to_string(record.partition.value());
    if (column(offset_)) out += "Offset:" + std::to_string(record.offset.value());
    if (column(delivery_))
      out += "Delivery:" +
             (record.delivery_count > 0 ? std::to_string(record.delivery_count) : "NOT_PRESENT");
    // Kafka's console consumers do not pass the leader epoch to their formatter.
    if (column(epoch_)) out += "Epoch:NOT_PRESENT";
    if (column(headers_)) AppendHeaders(record.headers, out);
    if (column(key_)) Append(key_deserializer_, record.key, out);
    if (column(value_)) Append(value_deserializer_, record.value, out);
    if (started) out += line_separator_;
  }

 private:
  void AppendHeaders(const records::HeaderRange& headers, std::string& out) const {
    if (headers.empty()) out += "NO_HEADERS";
    bool started = false;
    for (const records::HeaderView& header : headers) {
      if (std::exchange(started, true)) out += headers_separator_;
      out.append(header.key).append(":");
      Append(headers_deserializer_, header.value, out);
    }
  }

  void Append(const Deserializer& deserializer, std::optional<std::string_view> bytes,
              std::string& out) const {
    if (bytes) return deserializer(*bytes, out);
    out += null_literal_;
  }

  bool timestamp_;
  bool partition_;
  bool offset_;
  bool delivery_;
  bool epoch_;
  bool headers_;
  bool key_;
  bool value_;
  std::string separator_;
  std::string line_separator_;
  std::string headers_separator_;
  std::string null_literal_;
  Deserializer key_deserializer_;
  Deserializer value_deserializer_;
  Deserializer headers_deserializer_;
};

Formatter WithLogging(Formatter formatter) {
  return [format = std::move(formatter)](const ConsumerRecord& record, std::string& out) {
    const std::size_t start = out.size();
    format(record, out);
    std::cerr << "INFO " + out.substr(start);
  };
}

Formatter WithLineEnds(Formatter formatter) {
  return [format = std::move(formatter)](const ConsumerRecord& record, std::string& out) {
    const std::size_t start = out.size();
    format(record, out);
    if (out.size() > start) out += '\n';
  };
}

}  // namespace

Formatter MakeFormatter(std::string_view java_class, const Properties& properties) {
  RefuseNearMisses(properties,
                   {"print.delivery", "print.epoch", "print.headers", "print.key", "print.offset",
                    "print.partition", "print.timestamp", "print.value"});
  const std::string_view name = SimpleClassName(java_class);
  if (name == "DefaultMessageFormatter") return DefaultFormatter(properties);
  if (name == "LoggingMessageFormatter") return WithLogging(DefaultFormatter(properties));
  if (name == "NoOpMessageFormatter") return [](const ConsumerRecord&, std::string&) {};
  if (name == "OffsetsMessageFormatter") return FormatOffsetCommit;
  if (name == "GroupMetadataMessageFormatter") return FormatGroupMetadata;
  if (name == "TransactionLogMessageFormatter") return FormatTransactionLog;
  if (name == "ShareGroupMessageFormatter") return FormatShareGroup;
  if (name == "ShareGroupStateMessageFormatter") return FormatShareGroupState;
  if (name == "CheckpointFormatter") return FormatMirrorCheckpoint;
  if (name == "HeartbeatFormatter") return FormatMirrorHeartbeat;
  if (name == "OffsetSyncFormatter") return FormatMirrorOffsetSync;
  // The names before Kafka 4.0.
  if (name == "GroupMetadataManager$OffsetsMessageFormatter")
    return WithLineEnds(FormatOffsetCommitAsText);
  if (name == "GroupMetadataManager$GroupMetadataMessageFormatter")
    return WithLineEnds(FormatGroupMetadata);
  if (name == "TransactionLog$TransactionLogMessageFormatter")
    return WithLineEnds(FormatTransactionLog);
  return nullptr;
}

}  // namespace gneiss::tools::consumer
