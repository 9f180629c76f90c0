// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <zlib.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/compression.h"
#include "protocol/records/control_record.h"
#include "server/net/client/calls/fetch.h"
#include "server/tools/consumer/date_format.h"
#include "server/tools/consumer/deserializer.h"
#include "server/tools/consumer/embedded_protocol.h"
#include "server/tools/consumer/formatter.h"
#include "server/tools/failure.h"
#include "server/tools/text.h"

namespace gneiss::tools::consumer {
namespace {

using namespace std::string_view_literals;

// Each character is a record.
std::string BatchOf(std::int64_t offset, std::string_view values,
                    records::BatchOptions options = {}) {
  options.base_offset = Offset(offset);
  records::BatchBuilder builder(options);
  for (const char& c : values) builder.Add(std::nullopt, std::string_view(&c, 1), 1);
  return *builder.Build();
}

std::string ReadValues(FetchReader& reader) {
  return Join(reader.Read(), "", [](const ConsumerRecord& record) { return *record.value; });
}

TEST(FetchReaderTest, StartsInsideABatchAndIgnoresATruncatedOne) {
  const std::string bytes = BatchOf(0, "abcd", {.codec = records::Codec::kGzip}) + BatchOf(4, "e") +
                            BatchOf(5, "f").substr(0, 65);
  FetchReader reader({.start = {1}, .batches = SharedBytes::Own(bytes)}, {.records_max = 2});
  for (const auto* expected : {"bc", "d", "e", ""}) EXPECT_EQ(ReadValues(reader), expected);
  EXPECT_EQ(reader.position().offset, 5);
  EXPECT_EQ(EndOf(reader.fetch()).offset, 5);
}

TEST(FetchReaderTest, SkipsAnAbortedTransactionButNotTheProducersNext) {
  const records::BatchOptions transaction{.producer_id = ProducerId(7),
                                          .producer_epoch = 0,
                                          .base_sequence = 0,
                                          .is_transactional = true};
  std::string marker = records::BuildMarkerBatch({}, ProducerId(7), 0, 1);
  marker[7] = 3;  // the base offset
  const std::string bytes =
      BatchOf(0, "ab", transaction) + BatchOf(2, "c") + marker + BatchOf(4, "d", transaction);
  const std::vector<protocol::FetchResponse::AbortedTransaction> aborted{{7, 0}};
  FetchReader reader(
      {.batches = SharedBytes::Own(bytes), .aborted = records::AbortedFilter(aborted)},
      {.records_max = 9});
  EXPECT_EQ(ReadValues(reader), "cd");
}

TEST(FetchReaderTest, ReportsAWrongCrcAfterTheRecordsBeforeIt) {
  std::string bytes = BatchOf(0, "a") + BatchOf(1, "b");
  bytes[bytes.size() - 2] = 'x';
  FetchReader checked({.batches = SharedBytes::Own(bytes)}, {.records_max = 9});
  EXPECT_EQ(ReadValues(checked), "a");
  EXPECT_THROW(checked.Read(), Failure);
  EXPECT_EQ(checked.position().offset, 1);
  FetchReader unchecked({.batches = SharedBytes::Own(bytes)},
                        {.check_crcs = false, .records_max = 9});
  EXPECT_EQ(ReadValues(unchecked), "ax");
}

std::string BigEndian(std::uint64_t number, int size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(number >> (8 * size));
  return bytes;
}

// It has no key. In format v1, its timestamp is 100 + offset.
std::string LegacyEntry(char magic, std::uint64_t offset, const std::string& value,
                        char attributes = 0) {
  const std::string body = std::string{magic, attributes} + BigEndian(100 + offset, 8 * magic) +
                           BigEndian(UINT32_MAX, 4) + BigEndian(value.size(), 4) + value;
  const auto crc = ::crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size());
  return BigEndian(offset, 8) + BigEndian(body.size() + 4, 4) + BigEndian(crc, 4) + body;
}

std::string Gzipped(const std::string& bytes) {
  return *records::Compress(records::Codec::kGzip, 1, AsBytes(bytes));
}

std::string PrintAll(const std::string& bytes) {
  FetchReader reader({.batches = SharedBytes::Own(bytes)}, {.records_max = 9});
  const Formatter format = MakeFormatter(
      "DefaultMessageFormatter",
      {{"print.timestamp", "true"}, {"print.offset", "true"}, {"key.separator", " "}});
  std::string out;
  for (auto read = reader.Read(); !read.empty(); read = reader.Read()) {
    for (const ConsumerRecord& record : read) format(record, out);
  }
  EXPECT_EQ(reader.position(), EndOf(reader.fetch()));
  return out;
}

TEST(FetchReaderTest, ReadsOldMessageFormatsAmongBatches) {
  std::string lz4 = *records::Compress(records::Codec::kLz4, 1, AsBytes(LegacyEntry(0, 1, "b")));
  lz4[6] = '\x1a';  // the header checksum that Kafka wrote in format v0
  const std::string compacted = Gzipped(LegacyEntry(1, 1, "d") + LegacyEntry(1, 3, "e"));
  EXPECT_EQ(PrintAll(LegacyEntry(0, 0, "a") + LegacyEntry(0, 1, lz4, 3) + BatchOf(2, "c") +
                     LegacyEntry(1, 6, compacted, 1) +
                     LegacyEntry(1, 10, compacted, 1 | records::kLogAppendTimeBit) +
                     LegacyEntry(1, 11, std::string(99, 'x')).substr(0, 80)),
            "NO_TIMESTAMP Offset:0 a\nNO_TIMESTAMP Offset:1 b\nCreateTime:1 Offset:2 c\n"
            "CreateTime:101 Offset:4 d\nCreateTime:103 Offset:6 e\n"
            "LogAppendTime:110 Offset:8 d\nLogAppendTime:110 Offset:10 e\n");
}

TEST(FetchReaderTest, RejectsCorruptOldMessages) {
  std::string message = LegacyEntry(1, 0, "a");
  for (const std::string& inner :
       {std::string(), message + message, message + "x", LegacyEntry(1, 6, "a"),
        LegacyEntry(1, 0, Gzipped(message), 1)}) {
    EXPECT_THROW(PrintAll(LegacyEntry(1, 5, Gzipped(inner), 1)), Failure);
  }
  EXPECT_THROW(PrintAll(LegacyEntry(1, 0, "a", 7)), Failure);
  message.back() = 'b';
  EXPECT_THROW(PrintAll(message), Failure);
}

std::string Shown(const MemberAssignments& assignments) {
  return Join(assignments, " | ", [](const auto& entry) {
    return Join(entry.second, " ", std::mem_fn(&TopicPartition::ToString));
  });
}

TEST(ClientAssignorTest, RangeAndRoundRobinPutStaticMembersFirst) {
  const std::vector<MemberSubscription> members{
      {.member_id = "a", .topics = {"t", "u"}},
      {.member_id = "b", .instance_id = "z", .topics = {"t"}}};
  const PartitionCounts counts{{"t", 3}, {"u", 2}};
  EXPECT_EQ(Shown(AssignPartitions(kRangeAssignor, members, counts)), "t-2 u-0 u-1 | t-0 t-1");
  EXPECT_EQ(Shown(AssignPartitions(kRoundRobinAssignor, members, counts)), "t-1 u-0 u-1 | t-0 t-2");
}

TEST(ClientAssignorTest, CooperativeStickyMovesAPartitionInTwoRebalances) {
  std::vector<MemberSubscription> members{
      {.member_id = "a", .topics = {"t"}},
      {.member_id = "b", .topics = {"t"}, .owned = {{"t", PartitionId(0)}, {"t", PartitionId(1)}}}};
  const MemberAssignments first = AssignPartitions(kCooperativeStickyAssignor, members, {{"t", 2}});
  EXPECT_EQ(Shown(first), " | t-0");
  members[1].owned = first.at("b");
  EXPECT_EQ(Shown(AssignPartitions(kCooperativeStickyAssignor, members, {{"t", 2}})), "t-1 | t-0");
}

TEST(EmbeddedProtocolTest, CarriesTheOwnedPartitionsOfStickyAssignors) {
  const MemberSubscription sent{.topics = {"t"}, .owned = {{"t", PartitionId(4)}}, .generation = 9};
  for (const std::string_view assignor : {kStickyAssignor, kCooperativeStickyAssignor}) {
    const SharedBytes bytes = EncodeSubscription(assignor, sent);
    EXPECT_EQ(DecodeSubscription(assignor, bytes).owned, sent.owned);
    EXPECT_THROW(DecodeSubscription(assignor, bytes.Slice(0, 5)), Failure);
  }
}

std::string Deserialized(const std::string& type, std::string_view bytes,
                         const std::string& encoding = "UTF8") {
  std::string out;
  MakeDeserializer({{"key.deserializer", type + "Deserializer"},
                    {"key.deserializer.deserializer.encoding", encoding}},
                   "key")(bytes, out);
  return out;
}

TEST(DeserializerTest, PrintsAsJava) {
  EXPECT_EQ(Deserialized("Short", "\xff\xfe"), "-2");
  EXPECT_EQ(Deserialized("Float", "\x3d\xcc\xcc\xcd"), "0.1");
  EXPECT_EQ(Deserialized("Bytes", "a\\\xff"), "a\\x5C\\xFF");
  EXPECT_EQ(Deserialized("UUID", "A-2-3-4-5"), "0000000a-0002-0003-0004-000000000005");
  EXPECT_EQ(Deserialized("String", "\xe9"), "\ufffd");
  EXPECT_EQ(Deserialized("String", "\xe9", "ISO-8859-1"), "\u00e9");
  EXPECT_EQ(Deserialized("String", "\xff\xfe\x3d\xd8\x01\xde", "UTF-16"), "\U0001f601");
  for (const char* type : {"Long", "Boolean", "UUID", "Void"})
    EXPECT_THROW(Deserialized(type, "x"), Failure);
}

std::string DeserializedList(const std::string& type, std::string_view bytes) {
  std::string out;
  MakeDeserializer({{"key.deserializer", "ListDeserializer"},
                    {"key.deserializer.default.list.key.serde.type", "java.util.ArrayList"},
                    {"key.deserializer.default.list.key.serde.inner", "Serdes$" + type + "Serde"}},
                   "key")(bytes, out);
  return out;
}

TEST(DeserializerTest, PrintsListsWithNulls) {
  constexpr auto kShorts = "\0\0\0\0\1\0\0\0\1\0\0\0\3\0\5\0\7"sv;
  EXPECT_EQ(DeserializedList("Short", kShorts), "[5, null, 7]");
  EXPECT_EQ(DeserializedList("String", "\1\0\0\0\2\0\0\0\1x\xff\xff\xff\xff"sv), "[x, null]");
  EXPECT_THROW(DeserializedList("String", kShorts), Failure);
  EXPECT_THROW(DeserializedList("String", "\1\x7f\xff\xff\xff"), Failure);
}

std::string Formatted(std::string_view java_class, std::string_view key,
                      std::optional<std::string_view> value) {
  ConsumerRecord record;
  record.key = key;
  record.value = value;
  std::string out;
  MakeFormatter(java_class, {})(record, out);
  return out;
}

TEST(FormatterTest, ReadsOffsetCommits) {
  constexpr auto kKey = "\0\1\0\1g\0\1t\0\0\0\2"sv;
  EXPECT_EQ(Formatted("OffsetsMessageFormatter", kKey, std::nullopt),
            R"({"key":{"type":1,"data":{"group":"g","topic":"t","partition":2}},"value":null})");
  EXPECT_EQ(Formatted("kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter", kKey,
                      "\0\0\0\0\0\0\0\0\0\5\0\0\0\0\0\0\0\0\0\7"sv),
            "[g,t,2]::OffsetAndMetadata(offset=5, leaderEpoch=Optional.empty, metadata=, "
            "commitTimestamp=7, expireTimestamp=None)\n");
  EXPECT_EQ(Formatted("GroupMetadataMessageFormatter", kKey, "x"), "");
  EXPECT_THROW(Formatted("OffsetsMessageFormatter", kKey, "x"), Failure);
}

TEST(FormatterTest, ReadsMirrorMakerRecords) {
  const std::string version = BigEndian(0, 2);
  const std::string offsets = BigEndian(5, 8) + BigEndian(7, 8);
  EXPECT_EQ(Formatted("OffsetSyncFormatter", "\0\1t\0\0\0\2"sv, offsets),
            "OffsetSync{topicPartition=t-2, upstreamOffset=5, downstreamOffset=7}\n");
  EXPECT_EQ(Formatted("CheckpointFormatter", "\0\1g\0\1t\0\0\0\2"sv,
                      version + offsets + BigEndian(1, 2) + "m"),
            "Checkpoint{consumerGroupId=g, topicPartition=t-2, upstreamOffset=5, "
            "downstreamOffset=7, metadata=m}\n");
  EXPECT_EQ(Formatted("HeartbeatFormatter", "\0\1a\0\1b"sv, version + BigEndian(9, 8)),
            "Heartbeat{sourceClusterAlias=a, targetClusterAlias=b, timestamp=9}\n");
  EXPECT_THROW(Formatted("HeartbeatFormatter", "\0\1a\0\1b"sv, std::nullopt), Failure);
}

TEST(DateFormatTest, FollowsSimpleDateFormat) {
  EXPECT_EQ(FormatDate("yy MMM 'o''c' ss:SSS", 1'700'000'000'007), "23 Nov o'c 20:007");
  EXPECT_THROW(FormatDate("q", 0), Failure);
  EXPECT_THROW(FormatDate("'", 0), Failure);
}

}  // namespace

}  // namespace gneiss::tools::consumer
