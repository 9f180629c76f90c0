// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/remote_reader.h"

#include <glog/logging.h>

#include <algorithm>
#include <vector>

#include "engine/files/data_blocks.h"
#include "protocol/records/record_times.h"

namespace gneiss::engine::tier {
namespace {

using Downloaded = Result<std::vector<DownloadCache::Value>>;
using BestRecord = std::optional<TimestampOffset>;

constexpr std::size_t kRequestsPerWindow = 4;
constexpr std::size_t kObjectsAheadMax = 8;

template <class T>
Result<std::shared_ptr<const T>> CachedAs(const DownloadCache::Value& value) {
  if (!value) return std::unexpected(value.error());
  return std::static_pointer_cast<const T>(*value);
}

// Adds the batches from `next` on that are within the limits. Returns whether that was all of them.
bool AddBatches(const std::shared_ptr<const std::string>& block, const ReadLimits& limits,
                Offset& next, ReadView& view) {
  view.batches.BeginRun(block, BatchList::Storage::kHeap, block->size());
  for (sst::DataBlockReader reader(AsBytes(*block)); reader.NextBatch();) {
    if (reader.last_offset() < next) continue;
    const bool fits =
        view.bytes + reader.batch().size() <= std::min(limits.bytes_max, limits.memory_max) ||
        (view.batches.empty() && limits.at_least_one_batch);
    if (!fits || reader.base_offset() >= limits.upper_bound) return false;
    view.batches.Add(reader.batch());
    view.bytes += reader.batch().size();
    next = reader.last_offset() + 1;
  }
  return true;
}

// Whether [begin, end), with no greater timestamp than this, may hold a better record than `best`.
bool MayImprove(const RemoteLog::TimeQuery& query, const BestRecord& best, Offset begin, Offset end,
                TimestampMs timestamp) {
  if (end <= query.from || begin >= query.to || timestamp < query.target) return false;
  if (!best) return true;
  if (query.wants_greatest && timestamp != best->timestamp) return timestamp > best->timestamp;
  return begin < best->offset;
}

// Searches those objects or blocks that may improve `best`, the most promising first.
template <class Part, class Search>
Status SearchParts(const std::vector<Part>& parts, const RemoteLog::TimeQuery& query,
                   const BestRecord& best, const Search& search) {
  std::vector<const Part*> order;
  for (const Part& part : parts) {
    if (part.max_timestamp >= query.target) order.push_back(&part);
  }
  if (query.wants_greatest) std::ranges::stable_sort(order, std::greater(), &Part::max_timestamp);
  for (const Part* part : order) {
    if (MayImprove(query, best, part->begin, part->end, part->max_timestamp))
      GNEISS_RETURN_IF_ERROR(search(*part));
  }
  return {};
}

Status SearchBlock(std::string_view bytes, const RemoteLog::TimeQuery& query, BestRecord& best) {
  for (sst::DataBlockReader reader(AsBytes(bytes)); reader.NextBatch();) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, records::RecordBatchView::Parse(reader.batch()));
    const records::BatchHeader& header = batch.header();
    if (!MayImprove(query, best, header.base_offset, header.next_offset(), header.max_timestamp))
      continue;
    for (records::RecordTimes times(batch);;) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, times.Next());
      if (!record) break;
      if (MayImprove(query, best, record->offset, record->offset + 1, record->timestamp))
        best = {record->timestamp, record->offset, header.leader_epoch};
    }
  }
  return {};
}

}  // namespace

void RemoteReader::SetManifest(std::shared_ptr<const Manifest> manifest) {
  const MutexLock lock(mutex_);
  manifest_ = std::move(manifest);
}

// Interpolates between the greatest timestamps of two objects.
std::optional<TimestampMs> RemoteReader::TimestampNear(Offset offset) {
  const auto manifest = ManifestOf(offset, offset + 1, nullptr);
  if (!manifest) return std::nullopt;
  const RemoteObject* const object = (*manifest)->From(offset).data();
  const TimestampMs last = object->max_timestamp;
  if (last < 0) return std::nullopt;
  const TimestampMs first = object == (*manifest)->objects.data() ? last : object[-1].max_timestamp;
  if (first < 0 || first >= last) return last;
  const double rest = static_cast<double>(object->end - offset - 1) /
                      static_cast<double>(object->end - object->begin);
  return last - static_cast<TimestampMs>(rest * static_cast<double>(last - first));
}

std::optional<std::uint64_t> RemoteReader::StoredBytes() {
  const MutexLock lock(mutex_);
  return manifest_ == nullptr ? std::nullopt : std::optional(manifest_->StoredBytes());
}

Result<ReadView> RemoteReader::Read(Offset from, const ReadLimits& limits) {
  return ReadOrWatch(from, limits, nullptr);
}

bool RemoteReader::Watch(Offset from, const Wake& wake) {
  const auto view = ReadOrWatch(from, {.upper_bound = from + 1, .at_least_one_batch = false}, wake);
  return !view && view.error().code == Errc::kRemotePending;
}

// A view is of one object, and ends before the first block that is not cached.
Result<ReadView> RemoteReader::ReadOrWatch(Offset from, const ReadLimits& limits,
                                           const Wake& wake) {
  GNEISS_ASSIGN_OR_RETURN(const auto manifest, ManifestOf(from, from + 1, wake));
  const RemoteObject& object = manifest->From(from).front();
  if (object.state == ObjectState::kSkipped)
    return ViewOfLost(from, std::min(object.end, limits.upper_bound), manifest->EpochAt(from));
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(object, Need::kNow, wake));
  const bool is_probe = limits.bytes_max <= 1;
  if (!is_probe) ReadAhead(*manifest, from, limits.upper_bound);
  ReadView view;
  Offset next = from;
  for (const Block& block : tail->From(from)) {
    const DownloadCache::Key key{object.nonce, block.at};
    const auto bytes = view.batches.empty() ? BytesOf(object, block, wake)
                                            : CachedAs<std::string>(cache_->Find(key, nullptr));
    if (!bytes && view.batches.empty()) return std::unexpected(bytes.error());
    if (!bytes || !AddBatches(*bytes, limits, next, view)) break;
    cache_->NoteConsumed(key);
  }
  if (next == object.end) cache_->NoteConsumed({object.nonce, object.tail_at});
  view.aborted.emplace();
  for (const AbortedTransaction& txn : tail->aborted) {
    if (txn.first_offset >= next) break;
    if (txn.last_offset >= from) view.aborted->push_back(txn);
  }
  return view;
}

void RemoteReader::ReadAhead(const Manifest& manifest, Offset from, Offset to) {
  const std::size_t window = cache_->WindowOf(this);
  const std::span<const RemoteObject> objects = manifest.From(from);
  std::size_t ahead = 0;
  for (const RemoteObject& object : objects.first(std::min(objects.size(), kObjectsAheadMax))) {
    if (ahead >= window || object.begin >= to || object.is_lost()) return;
    const auto tail = TailOf(object, Need::kAhead, nullptr);
    if (!tail) {
      ahead += object.tail_at;
      continue;
    }
    const auto is_missing = [&](const Block& block) {
      return block.begin < to && !cache_->Has({object.nonce, block.at});
    };
    for (auto rest = (*tail)->From(from); !rest.empty() && ahead < window;) {
      std::size_t count = 1, bytes = rest.front().bytes;
      if (is_missing(rest.front())) {
        while (count < rest.size() && bytes + rest[count].bytes <= window / kRequestsPerWindow &&
               is_missing(rest[count])) {
          bytes += rest[count++].bytes;
        }
        if (!StartBlocks(object, rest.first(count), Need::kAhead)) return;
      }
      ahead += bytes;
      rest = rest.subspan(count);
    }
  }
}

Result<BestRecord> RemoteReader::Find(const TimeQuery& query) {
  GNEISS_ASSIGN_OR_RETURN(const auto manifest, ManifestOf(query.from, query.to, nullptr));
  BestRecord best;
  const auto search = [&](const RemoteObject& object) { return SearchObject(object, query, best); };
  GNEISS_RETURN_IF_ERROR(SearchParts(manifest->objects, query, best, search));
  return best;
}

Status RemoteReader::SearchObject(const RemoteObject& object, const TimeQuery& query,
                                  BestRecord& best) {
  if (object.state == ObjectState::kSkipped) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto tail, TailOf(object, Need::kNow, nullptr));
  return SearchParts(tail->blocks, query, best, [&](const Block& block) -> Status {
    GNEISS_ASSIGN_OR_RETURN(const auto bytes, BytesOf(object, block, nullptr));
    cache_->NoteConsumed({object.nonce, block.at});
    return SearchBlock(*bytes, query, best);
  });
}

// ---- Downloads ----

template <class T, class Decode>
void RemoteReader::StartDecoded(const DownloadCache::Part& part, Need need, std::string key,
                                std::optional<ObjectStore::Range> range, Decode decode) {
  auto download = [self = shared_from_this(), key = std::move(key), range, decode]() -> Downloaded {
    const auto stored = self->store_->Get(key, range);
    Result<T> decoded = stored ? decode(stored->bytes) : std::unexpected(stored.error());
    if (!decoded) return self->Report(key, decoded.error());
    return std::vector{DownloadCache::Value(std::make_shared<const T>(std::move(*decoded)))};
  };
  cache_->Start({part}, need, std::move(download));
}

RemoteReader::Cached<Manifest> RemoteReader::ManifestOf(Offset from, Offset to, const Wake& wake) {
  std::shared_ptr<const Manifest> manifest;
  {
    const MutexLock lock(mutex_);
    manifest = manifest_;
  }
  if (manifest == nullptr) {
    StartDecoded<Manifest>({manifest_key_}, Need::kNow, ManifestKey(prefix_), std::nullopt,
                           DecodeManifest);
    GNEISS_ASSIGN_OR_RETURN(manifest, CachedAs<Manifest>(cache_->Find(manifest_key_, wake)));
  }
  if (from >= manifest->log_start && to <= manifest->end()) return manifest;
  return Fail(Errc::kStorage, ManifestKey(prefix_) + " lacks these offsets");
}

RemoteReader::Cached<ObjectTail> RemoteReader::TailOf(const RemoteObject& object, Need need,
                                                      const Wake& wake) {
  const DownloadCache::Key key{object.nonce, object.tail_at};
  if (!cache_->Has(key)) {
    StartDecoded<ObjectTail>(
        {key, object.tail_bytes}, need, ObjectKey(prefix_, object),
        ObjectStore::Range{object.tail_at, object.tail_bytes},
        [object](std::string_view bytes) { return DecodeTail(bytes, object); });
  }
  return CachedAs<ObjectTail>(cache_->Find(key, wake));
}

RemoteReader::Cached<std::string> RemoteReader::BytesOf(const RemoteObject& object,
                                                        const Block& block, const Wake& wake) {
  const DownloadCache::Key key{object.nonce, block.at};
  if (!cache_->Has(key)) StartBlocks(object, {&block, 1}, Need::kNow);
  return CachedAs<std::string>(cache_->Find(key, wake));
}

bool RemoteReader::StartBlocks(const RemoteObject& object, std::span<const Block> blocks,
                               Need need) {
  std::vector<DownloadCache::Part> parts;
  ObjectStore::Range range{.at = blocks.front().at};
  for (const Block& block : blocks) {
    parts.push_back({{object.nonce, block.at}, block.bytes});
    range.bytes += block.bytes;
  }
  auto download = [self = shared_from_this(), key = ObjectKey(prefix_, object), range,
                   wanted = std::vector(blocks.begin(), blocks.end())]() -> Downloaded {
    const auto stored = self->store_->Get(key, range);
    if (!stored) return self->Report(key, stored.error());
    std::vector<DownloadCache::Value> values;
    for (const Block& block : wanted) {
      auto bytes = std::make_shared<std::string>(stored->bytes, block.at - range.at, block.bytes);
      const Status intact = VerifyBlock(*bytes, block);
      values.push_back(intact ? DownloadCache::Value(std::move(bytes))
                              : self->Report(key, intact.error()));
    }
    return values;
  };
  return cache_->Start(std::move(parts), need, std::move(download));
}

// Always kStorage: other codes would make a consumer reset its offset, or give up.
std::unexpected<Error> RemoteReader::Report(const std::string& key, const Error& error) {
  if (error.code == Errc::kNotFound) {
    has_missed_ = true;
    wake_();
  }
  LOG_EVERY_T(ERROR, 10) << "tiered storage: cannot read key=" << key << " error=" << error.detail;
  return Fail(Errc::kStorage, error.detail);
}

}  // namespace gneiss::engine::tier
