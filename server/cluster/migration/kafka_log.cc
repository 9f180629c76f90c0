// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/migration/kafka_log.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <system_error>
#include <utility>

#include <glog/logging.h>
#include <re2/re2.h>

#include "protocol/messages/data/voters_record.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "protocol/wire/reader.h"
#include "server/base/read_file.h"
#include "server/cluster/member/metadata_batches.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// Types of control records.
constexpr std::int16_t kKafkaSnapshotFooter = 4;
constexpr std::int16_t kKafkaVoters = 6;

constexpr std::size_t kKafkaBatchBytesMax = 2 * kRaftBatchBytesMax;
constexpr std::int64_t kKafkaOffsetMax = std::numeric_limits<std::int64_t>::max() / 2;

struct KafkaLogFiles {
  std::map<std::pair<Offset, LeaderEpoch>, fs::path> snapshots;
  std::map<Offset, fs::path> segments;  // by base offset
};

Result<KafkaLogFiles> ListKafkaLog(const fs::path& partition) {
  const RE2 snapshot(R"((\d{20})-(\d{10})\.checkpoint)");
  const RE2 segment(R"((\d{20})\.log)");
  KafkaLogFiles files;
  std::error_code error;
  for (fs::directory_iterator it(partition, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    std::int64_t offset = 0;
    std::int32_t epoch = 0;
    if (RE2::FullMatch(name, snapshot, &offset, &epoch) && offset < kKafkaOffsetMax) {
      files.snapshots[{Offset(offset), LeaderEpoch(epoch)}] = it->path();
    } else if (RE2::FullMatch(name, segment, &offset)) {
      files.segments[Offset(offset)] = it->path();
    }
  }
  if (error) return Fail(Errc::kStorage, partition.string() + ": " + error.message());
  return files;
}

// Nothing at the end of the file, and at a batch that is incomplete or invalid.
std::optional<records::RecordBatchView> ReadNextBatch(std::istream& file, std::string& buffer) {
  buffer.resize(records::kHeaderBytes);
  if (!file.read(buffer.data(), records::kHeaderBytes)) return std::nullopt;
  const auto header = records::BatchHeader::Parse(AsBytes(buffer));
  if (!header || header->size_in_bytes() > kKafkaBatchBytesMax) return std::nullopt;
  buffer.resize(header->size_in_bytes());
  const auto rest = static_cast<std::streamsize>(buffer.size() - records::kHeaderBytes);
  if (!file.read(buffer.data() + records::kHeaderBytes, rest)) return std::nullopt;
  const auto batch = records::RecordBatchView::Parse(AsBytes(buffer));
  if (!batch || !batch->VerifyCrc()) return std::nullopt;
  return *batch;
}

// An invalid batch is a torn write only if nothing but zeros follows it.
Status VisitFileBatches(const fs::path& path,
                        const std::function<Status(const records::RecordBatchView&)>& visit) {
  std::ifstream file(path, std::ios::binary);
  std::string buffer;
  while (const auto batch = ReadNextBatch(file, buffer)) {
    const Status visited = visit(*batch);
    if (!visited) return Fail(visited.error().code, path.string() + ": " + visited.error().detail);
  }
  for (char byte = 0; file.get(byte);) {
    if (byte != 0) return Fail(Errc::kCorrupt, path.string() + " has a corrupt record batch");
  }
  return file.eof() ? Status() : Fail(Errc::kStorage, path.string() + " cannot be read");
}

// With kraft.version 0 the voter set is not in the log.
std::set<BrokerId> StaticKafkaVoters(const fs::path& partition) {
  const std::string state = ReadFileBytes(partition / "quorum-state").value_or("");
  const RE2 voter(R"("voterId"\s*:\s*(\d+))");
  re2::StringPiece rest(state);
  std::set<BrokerId> voters;
  for (std::int32_t id = 0; RE2::FindAndConsume(&rest, voter, &id);) voters.emplace(id);
  return voters;
}

class KafkaLogReplay {
 public:
  Status LoadSnapshot(const fs::path& path, Offset end_offset, LeaderEpoch epoch) {
    GNEISS_RETURN_IF_ERROR(VisitFileBatches(path, std::bind_front(&KafkaLogReplay::Apply, this)));
    if (!has_footer_) return Fail(Errc::kCorrupt, path.string() + " is truncated");
    // The first leader copies the records of the bootstrap snapshot into the log.
    if (end_offset == Offset(0)) fold_ = MetadataFold();
    Advance(epoch, end_offset);
    snapshot_end_ = end_offset;
    return {};
  }

  Status ReplaySegment(const fs::path& path, Offset base_offset) {
    if (base_offset > log_.end_offset) {
      return Fail(Errc::kCorrupt, "records before " + path.string() + " are missing");
    }
    return VisitFileBatches(path, [this](const records::RecordBatchView& batch) -> Status {
      const records::BatchHeader& header = batch.header();
      if (header.base_offset < snapshot_end_) return {};
      if (header.base_offset != log_.end_offset || header.leader_epoch < log_.last_epoch) {
        return Fail(Errc::kCorrupt, "the log does not continue at offset " +
                                        std::to_string(log_.end_offset.value()));
      }
      Advance(header.leader_epoch, header.next_offset());
      return Apply(batch);
    });
  }

  Offset snapshot_end() const { return snapshot_end_; }

  Result<SourceLog> Finish() {
    GNEISS_RETURN_IF_ERROR(fold_.CheckComplete());
    log_.image = fold_.Publish();
    return std::move(log_);
  }

 private:
  void Advance(LeaderEpoch epoch, Offset end_offset) {
    if (!log_.epoch_ends.empty() && log_.last_epoch == epoch) log_.epoch_ends.pop_back();
    log_.epoch_ends.push_back({epoch, end_offset});
    log_.last_epoch = epoch;
    log_.end_offset = end_offset;
  }

  Status Apply(const records::RecordBatchView& batch) {
    if (batch.header().is_control()) return ApplyControlRecords(batch);
    GNEISS_RETURN_IF_ERROR(ApplyBatches(batch.bytes(), Offset(kKafkaOffsetMax), fold_, nullptr));
    return {};
  }

  Status ApplyControlRecords(const records::RecordBatchView& batch) {
    GNEISS_ASSIGN_OR_RETURN(auto iterator, records::RecordIterator::Open(batch));
    while (true) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
      if (!record) return {};
      wire::Reader key(AsBytes(record->key.value_or("")));
      key.ReadInt16();  // the version of the key
      const std::int16_t type = key.ReadInt16();
      has_footer_ = type == kKafkaSnapshotFooter;
      if (type != kKafkaVoters) continue;
      wire::Reader value(AsBytes(record->value.value_or("")));
      GNEISS_ASSIGN_OR_RETURN(const auto decoded, protocol::VotersRecord::Decode(value, 0));
      log_.voters.clear();
      for (const auto& voter : decoded.voters) log_.voters.emplace(voter.voter_id);
    }
  }

  MetadataFold fold_;
  SourceLog log_;
  Offset snapshot_end_{0};
  bool has_footer_ = false;
};

std::string ZeroPadded(std::int64_t number, std::size_t width) {
  const std::string digits = std::to_string(number);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

}  // namespace

Result<SourceLog> ReadKafkaLog(const fs::path& directory) {
  const fs::path partition = directory / kKafkaMetadataPartition;
  GNEISS_ASSIGN_OR_RETURN(const KafkaLogFiles files, ListKafkaLog(partition));
  KafkaLogReplay replay;
  if (!files.snapshots.empty()) {
    const auto& [id, path] = *files.snapshots.rbegin();
    GNEISS_RETURN_IF_ERROR(replay.LoadSnapshot(path, id.first, id.second));
  }
  auto segment = files.segments.upper_bound(replay.snapshot_end());
  if (segment != files.segments.begin()) --segment;
  for (; segment != files.segments.end(); ++segment) {
    GNEISS_RETURN_IF_ERROR(replay.ReplaySegment(segment->second, segment->first));
  }
  GNEISS_ASSIGN_OR_RETURN(SourceLog log, replay.Finish());
  if (log.voters.empty()) log.voters = StaticKafkaVoters(partition);
  LOG(INFO) << "read the metadata log of a Kafka controller directory=" << directory.string()
            << " epoch=" << log.last_epoch << " end_offset=" << log.end_offset;
  return log;
}

std::string KafkaSnapshotName(const RaftSnapshot& snapshot) {
  return ZeroPadded(snapshot.end_offset.value(), 20) + "-" +
         ZeroPadded(snapshot.epoch.value(), 10) + ".checkpoint";
}

}  // namespace gneiss::server
