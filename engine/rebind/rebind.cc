// SPDX-License-Identifier: Apache-2.0
#include "engine/rebind/rebind.h"

#include <glog/logging.h>
#include <rocksdb/file_system.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/format/damage_format.h"
#include "engine/format/format.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/state/partition_state.h"
#include "engine/store/store.h"
#include "engine/stores/data_directory.h"

// Topic ids stand in three places: in the bindings of families, in the keys of facts, and in the
// metadata store, beside the log. The stores come first, each with one write. A store whose write
// is done has nothing of the old ids, so doing it again changes nothing. The metadata store comes
// last, with the properties that say whose the data are: from then on everything is found.

namespace gneiss::engine {
namespace {

using format::FactKind;
using format::PartitionRef;

constexpr LeaderEpoch kFirstEpoch{0};

// Only sizes beyond 4 GB fail.
void Put(rocksdb::WriteBatch& batch, rocksdb::ColumnFamilyHandle* family, const std::string& key,
         std::string_view value) {
  const rocksdb::Status status = batch.Put(family, key, rocksdb::Slice(value.data(), value.size()));
  CHECK(status.ok()) << status.ToString();
}
void Delete(rocksdb::WriteBatch& batch, rocksdb::ColumnFamilyHandle* family,
            const std::string& key) {
  const rocksdb::Status status = batch.Delete(family, key);
  CHECK(status.ok()) << status.ToString();
}

// StoreRebinding collects what changes in the state family of one store.
class StoreRebinding {
 public:
  StoreRebinding(const RebindOptions& options, const Store& store)
      : options_(options), store_(store), facts_(store.state().handle()) {}

  Status TakeAll() {
    for (const PartitionRef& from : store_.Partitions()) {
      const auto topic = options_.topics.find(from.topic_id);
      if (topic == options_.topics.end()) continue;
      GNEISS_RETURN_IF_ERROR(Take(from, {topic->second, from.partition}));
    }
    return {};
  }
  Status Write() {
    if (batch_.Count() == 0) return {};
    rocksdb::WriteOptions options;
    options.sync = true;
    return FromRocks(store_.db().Write(options, &batch_), "rebind " + store_.path().string());
  }

 private:
  Status Take(const PartitionRef& from, const PartitionRef& to) {
    const std::shared_ptr<Family> family = store_.FindFamily(from);
    GNEISS_ASSIGN_OR_RETURN(
        const PartitionState state,
        PartitionState::Load(store_.state(), family.get(), from, PartitionState::Gaps::kCompacted));
    GNEISS_RETURN_IF_ERROR(MoveFacts(from, to));
    const format::StateFact binding = Store::BindingFact(*family, to);
    Put(batch_, facts_, binding.key, *binding.value);
    const LeaderEpoch latest = state.epochs().latest();
    if (latest == kNoLeaderEpoch) return {};  // nothing was written
    Put(batch_, facts_, format::LeaderEpochKey(to, kFirstEpoch),
        format::EncodeEpochStart(state.log_start()));
    const auto before = state.earlier_epochs().value_or(format::EarlierEpochs());
    const format::EarlierEpochs earlier{
        .end = state.next_offset(),
        .last = std::max(latest, before.last),
        .producers_from = std::max(options_.producers_from, before.producers_from)};
    if (earlier.last > kFirstEpoch || earlier.producers_from > ProducerId(0)) {
      Put(batch_, facts_, format::EarlierEpochsKey(to, earlier.producers_from),
          format::EncodeEarlierEpochs(earlier));
    }
    return {};
  }

  Status MoveFacts(const PartitionRef& from, const PartitionRef& to) {
    const std::string prefix = format::PartitionPrefix(from);
    const std::unique_ptr<rocksdb::Iterator> it(
        store_.db().NewIterator(rocksdb::ReadOptions(), facts_));
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      const std::string key = it->key().ToString();
      GNEISS_ASSIGN_OR_RETURN(const format::FactKey fact, format::DecodeFactKey(key));
      GNEISS_ASSIGN_OR_RETURN(const bool holds, HoldsOn(fact));
      Delete(batch_, facts_, key);
      if (!holds) continue;
      Put(batch_, facts_, format::PartitionPrefix(to) + key.substr(prefix.size()),
          ToText(it->value()));
    }
    return FromRocks(it->status(), "read partition state");
  }

  Result<bool> HoldsOn(const format::FactKey& fact) const {
    switch (fact.kind) {
      case FactKind::kLogStart:
      case FactKind::kCheckpoint:
      case FactKind::kAbortedTransaction:
      case FactKind::kFirstDirty:
      case FactKind::kCut:
      case FactKind::kEvents:
      case FactKind::kArrivals:
        return true;
      case FactKind::kProducer: {
        GNEISS_ASSIGN_OR_RETURN(const ProducerId id, format::DecodeProducerKey(fact.rest));
        return id >= options_.producers_from;
      }
      case FactKind::kLeaderEpoch:
      case FactKind::kEarlierEpochs:
      case FactKind::kHole:
      case FactKind::kProducersAt:  // for cuts of what was written before
        return false;
      case FactKind::kTier:
        return Fail(Errc::kInvalidArgument, "a tiered partition cannot get another topic id");
      case FactKind::kSegmented:
        break;
    }
    return Fail(Errc::kStorage,
                store_.path().string() +
                    " was not shut down cleanly: start the broker as it was before, run gneiss "
                    "flush, stop it with SIGTERM, and repeat the command");
  }

  const RebindOptions& options_;
  const Store& store_;
  rocksdb::ColumnFamilyHandle* const facts_;
  rocksdb::WriteBatch batch_;
};

Status RebindStore(const RebindOptions& options, const std::filesystem::path& path) {
  StoreOptions how;
  how.path = path;
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<Store> store, Store::Open(how));
  Status done;
  {
    StoreRebinding rebinding(options, *store);
    done = rebinding.TakeAll();
    if (done) done = rebinding.Write();
  }
  store->Stop();
  if (done) done = store->Sync();
  store->Release();
  return done;
}

Status RebindStores(const RebindOptions& options, const DataDirectory& directory) {
  for (const int number : directory.stores()) {
    GNEISS_RETURN_IF_ERROR(RebindStore(options, directory.StorePath(number)));
  }
  return {};
}

// MetadataRebinding collects what changes beside the metadata log.
class MetadataRebinding {
 public:
  MetadataRebinding(const RebindOptions& options, RocksMetadataLog& log)
      : options_(options), log_(log) {}

  Status Write() {
    GNEISS_RETURN_IF_ERROR(Move<PartitionRef>(format::PlacementsBegin(), format::DecodePlacementKey,
                                              format::PlacementKey));
    GNEISS_RETURN_IF_ERROR(
        Move<PartitionRef>(format::LogEndsBegin(), format::DecodeLogEndKey, format::LogEndKey));
    GNEISS_RETURN_IF_ERROR(Move<PartitionRef>(
        format::StateBackupsBegin(), format::DecodeStateBackupKey, format::StateBackupKey));
    GNEISS_RETURN_IF_ERROR(
        Move<PartitionRef>(format::MovesBegin(), format::DecodeMoveKey, format::MoveKey));
    GNEISS_RETURN_IF_ERROR(
        Move<format::Copy>(format::CopiesBegin(), format::DecodeCopyKey, format::CopyKey));
    for (const auto& [name, value] : options_.properties) {
      const std::string key = format::MetadataPropertyKey(name);
      value ? Put(batch_, family(), key, *value) : Delete(batch_, family(), key);
    }
    return log_.Write(batch_, "rebind partitions to new topic ids");
  }

 private:
  static PartitionRef& RefIn(PartitionRef& ref) { return ref; }
  static PartitionRef& RefIn(format::Copy& copy) { return copy.partition; }

  rocksdb::ColumnFamilyHandle* family() const { return log_.db().DefaultColumnFamily(); }

  // The keys of one space that name these topics.
  template <class Named>
  Status Move(const std::string& begin, Result<Named> (*decode)(std::string_view),
              std::string (*encode)(const Named&)) {
    const std::unique_ptr<rocksdb::Iterator> it(log_.db().NewIterator(rocksdb::ReadOptions()));
    for (it->Seek(begin); it->Valid() && it->key().starts_with(begin); it->Next()) {
      const std::string key = it->key().ToString();
      GNEISS_ASSIGN_OR_RETURN(Named named, decode(key));
      const auto topic = options_.topics.find(RefIn(named).topic_id);
      if (topic == options_.topics.end()) continue;
      RefIn(named).topic_id = topic->second;
      Delete(batch_, family(), key);
      Put(batch_, family(), encode(named), ToText(it->value()));
    }
    return FromRocks(it->status(), "read partition placements");
  }

  const RebindOptions& options_;
  RocksMetadataLog& log_;
  rocksdb::WriteBatch batch_;
};

}  // namespace

Status Rebind(const RebindOptions& options) {
  std::vector<std::unique_ptr<DataDirectory>> claims;
  for (const std::filesystem::path& path : options.data_dirs) {
    GNEISS_ASSIGN_OR_RETURN(auto claim, DataDirectory::Claim(path));
    claims.push_back(std::move(claim));
  }
  const bool has_own_place =
      std::ranges::find(options.data_dirs, options.metadata_dir) == options.data_dirs.end();
  if (has_own_place) {
    GNEISS_ASSIGN_OR_RETURN(auto claim, DataDirectory::Claim(options.metadata_dir));
    claims.push_back(std::move(claim));
  }
  if (!options.topics.empty()) {
    for (const auto& directory : claims) GNEISS_RETURN_IF_ERROR(RebindStores(options, *directory));
  }
  GNEISS_ASSIGN_OR_RETURN(const std::unique_ptr<RocksMetadataLog> log,
                          RocksMetadataLog::Open(options.metadata_dir / format::kMetadataDirectory,
                                                 rocksdb::FileSystem::Default()));
  return MetadataRebinding(options, *log).Write();
}

}  // namespace gneiss::engine
