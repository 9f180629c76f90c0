// SPDX-License-Identifier: Apache-2.0
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "engine/testing/temp_dir.h"
#include "protocol/base/crc32c.h"
#include "server/base/text.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/cluster/migration/initial_snapshot.h"
#include "server/cluster/migration/kafka_log.h"
#include "server/cluster/raft/snapshot_builder.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

constexpr Offset kFuzzedSnapshotEnd{10};
constexpr LeaderEpoch kFuzzedEpoch{1};

std::string BatchWith(Offset offset, char kind, std::string_view bytes) {
  const bool is_control = kind == 'C' && bytes.size() >= 4;
  records::BatchBuilder builder(
      {.base_offset = offset, .leader_epoch = kFuzzedEpoch, .is_control = is_control});
  const std::string_view key = bytes.substr(0, is_control ? 4 : 0);
  builder.Add(records::NewRecord{0, key, bytes.substr(key.size()), {}});
  return builder.Build().value();
}

// `patch` is a position, and the bytes for it.
void PatchBatch(std::string& batch, std::string_view patch) {
  if (batch.empty() || patch.empty()) return;
  batch.replace(static_cast<unsigned char>(patch[0]) % batch.size(), patch.size() - 1,
                patch.substr(1));
  const std::uint32_t crc = Crc32c(AsBytes(batch).subspan(records::kCrcStart));
  for (std::size_t i = 0; i < 4; ++i) {
    batch[records::kCrcPosition + i] = static_cast<char>(crc >> (24 - 8 * i));
  }
}

// Random files would fail their checksums. So the input has parts, separated by '|', of these
// kinds: S a record of the snapshot, C a control record, P a patch for the last batch, T the log's
// raw tail, any other a record of the log.
void WriteKafkaFiles(std::string_view input, const std::filesystem::path& partition) {
  std::filesystem::remove_all(partition);
  std::filesystem::create_directory(partition);
  SnapshotBuilder builder(kFuzzedSnapshotEnd, kFuzzedEpoch, 0);
  std::ofstream log(partition / "00000000000000000010.log", std::ios::binary);
  Offset offset = kFuzzedSnapshotEnd;
  std::string batch;
  std::string tail;
  for (const std::string_view part : Split(input, '|')) {
    if (part.starts_with('S')) {
      builder.Add(part.substr(1));
    } else if (part.starts_with('P')) {
      PatchBatch(batch, part.substr(1));
    } else if (part.starts_with('T')) {
      tail += part.substr(1);
    } else if (!part.empty()) {
      log << std::exchange(batch, BatchWith(offset, part[0], part.substr(1)));
      ++offset;
    }
  }
  log << batch << tail;
  const RaftSnapshot snapshot = builder.Finish();
  std::ofstream(partition / KafkaSnapshotName(snapshot), std::ios::binary) << snapshot.data.text();
}

// An import is refused, or gives a snapshot that a controller can load, with the same topics.
void FuzzKafkaMetadata(std::string_view input) {
  static const engine::testing::TempDir directory;
  WriteKafkaFiles(input, directory.path() / kKafkaMetadataPartition);
  const Result<SourceLog> source = ReadKafkaLog(directory.path());
  if (!source) return;
  CHECK_GE(source->end_offset, kFuzzedSnapshotEnd);
  const Result<RaftSnapshot> snapshot = MigrationSnapshot(*source);
  if (!snapshot) return;
  MetadataFold fold;
  const auto read =
      ApplyBatches(snapshot->data.view(), Offset(std::numeric_limits<std::int64_t>::max()), fold,
                   nullptr, snapshot->end_offset - 1);
  CHECK(read) << read.error().detail;
  CHECK(fold.CheckComplete());
  CHECK_EQ(fold.image().topics().size(), source->image->topics().size());
  for (const auto& [name, topic] : source->image->topics()) {
    CHECK_EQ(fold.image().topics().at(name)->partitions.size(), topic->partitions.size());
  }
  CHECK_EQ(fold.image().acls().size(), source->image->acls().size());
  CHECK_EQ(fold.image().next_producer_id(), source->image->next_producer_id());
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  gneiss::server::FuzzKafkaMetadata({reinterpret_cast<const char*>(data), size});
  return 0;
}
