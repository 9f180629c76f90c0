// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/mirror_formatters.h"

#include "protocol/wire/reader.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

// Reads the fields of a key or a value in order, as text.
class MirrorFields {
 public:
  explicit MirrorFields(std::optional<std::string_view> bytes) : in_(AsBytes(bytes.value_or(""))) {}

  void SkipVersion() { in_.ReadInt16(); }
  std::string Text() { return Checked(in_.ReadString(wire::Form::kClassic)); }
  std::string Long() { return Checked(std::to_string(in_.ReadInt64())); }

  std::string Partition() {
    const std::string topic = Text();
    return Checked("topicPartition=" + topic + "-" + std::to_string(in_.ReadInt32()));
  }

  std::string Offsets() {
    const std::string upstream = Long();
    return "upstreamOffset=" + upstream + ", downstreamOffset=" + Long();
  }

 private:
  std::string Checked(std::string text) const {
    if (in_.ok()) return text;
    throw Failure("org.apache.kafka.common.protocol.types.SchemaException",
                  "Invalid MirrorMaker record: " + in_.status().error().detail);
  }

  wire::Reader in_;
};

}  // namespace

void FormatMirrorCheckpoint(const ConsumerRecord& record, std::string& out) {
  MirrorFields key(record.key);
  MirrorFields value(record.value);
  value.SkipVersion();
  const std::string group = key.Text();
  const std::string offsets = value.Offsets();
  out += "Checkpoint{consumerGroupId=" + group + ", " + key.Partition() + ", " + offsets +
         ", metadata=" + value.Text() + "}\n";
}

void FormatMirrorHeartbeat(const ConsumerRecord& record, std::string& out) {
  MirrorFields key(record.key);
  MirrorFields value(record.value);
  value.SkipVersion();
  const std::string source = key.Text();
  out += "Heartbeat{sourceClusterAlias=" + source + ", targetClusterAlias=" + key.Text() +
         ", timestamp=" + value.Long() + "}\n";
}

void FormatMirrorOffsetSync(const ConsumerRecord& record, std::string& out) {
  out += "OffsetSync{" + MirrorFields(record.key).Partition() + ", " +
         MirrorFields(record.value).Offsets() + "}\n";
}

}  // namespace gneiss::tools::consumer
