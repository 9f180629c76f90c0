// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_owner.h"

#include <glog/logging.h>

#include "engine/files/small_files.h"
#include "engine/tier/broker_reports.h"
#include "engine/tier/partition_bucket.h"

namespace gneiss::engine {
namespace {

// ON DISK: never rename.
constexpr char kRemoteUrlProperty[] = "remote.url";
constexpr char kRemoteOwnerProperty[] = "remote.owner";

Result<std::string> PropertyOrEmpty(MetadataLog& metadata, const char* name) {
  Result<std::string> text = metadata.GetProperty(name);
  if (!text && text.error().code == Errc::kNotFound) return std::string();
  return text;
}

std::unexpected<Error> UnreadableCatalog(const std::string& url, const Error& error) {
  return Fail(Errc::kStorage, url + ": " + error.detail + ": check gneiss.remote.url");
}

std::unexpected<Error> MissingCatalog(const std::string& url) {
  return Fail(Errc::kStorage, url +
                                  " lacks this broker's catalog: mount the volume, or set "
                                  "gneiss.remote.url to where the objects are");
}

}  // namespace

Result<std::string> LastRemoteUrl(MetadataLog& metadata) {
  return PropertyOrEmpty(metadata, kRemoteUrlProperty);
}

Result<bool> IsDetachedCopy(MetadataLog& metadata, const std::filesystem::path& directory) {
  GNEISS_ASSIGN_OR_RETURN(const auto owner, PropertyOrEmpty(metadata, kRemoteOwnerProperty));
  if (owner.empty()) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(directory / kRemoteOwnerFile));
  return !text || !tier::DecodeCatalogHead(*text);
}

namespace tier {

Result<StoredCatalog> ReadCatalog(ObjectStore& store, const std::string& url) {
  const auto read = [&store](const char* key, std::string& etag) -> Result<Catalog> {
    GNEISS_ASSIGN_OR_RETURN(auto stored, store.Get(key, std::nullopt));
    etag = std::move(stored.etag);
    return DecodeCatalog(stored.bytes);
  };
  std::string etag, copy_etag;
  Result<Catalog> catalog = read(kCatalogKey, etag);
  if (catalog) return StoredCatalog{std::move(*catalog), etag};
  if (!IsLoss(catalog)) return std::unexpected(catalog.error());
  Result<Catalog> copy = read(kCatalogCopyKey, copy_etag);
  if (copy) return StoredCatalog{std::move(*copy), etag, true};
  if (!IsLoss(copy)) return std::unexpected(copy.error());
  if (!etag.empty()) return UnreadableCatalog(url, catalog.error());
  return StoredCatalog{};
}

// A directory that is nearly full still takes conditional writes.
Status Overwrite(ObjectStore& store, const std::string& key, std::string_view bytes) {
  const auto stored = store.Get(key, std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  if (!stored || stored->bytes != bytes)
    GNEISS_RETURN_IF_ERROR(store.PutIf(key, bytes, stored ? stored->etag : ""));
  return {};
}

Status ProbeConditions(ObjectStore& store, const std::string& url) {
  constexpr char kKey[] = "probe";
  const auto created = store.PutIf(kKey, "first", "");  // a crash may have left it
  if (!created && created.error().code != Errc::kAlreadyExists)
    return std::unexpected(created.error());
  Status replaced = Overwrite(store, kKey, Uuid::Random().ToString());
  if (!replaced && replaced.error().code == Errc::kAlreadyExists)
    return Fail(Errc::kStorage, url + " refuses an If-Match with the right ETag");
  GNEISS_RETURN_IF_ERROR(replaced);
  for (const char* const etag : {"", "\"00000000000000000000000000000000\""}) {
    const auto written = store.PutIf(kKey, "second", etag);
    if (written) {
      return Fail(Errc::kStorage, url +
                                      " ignores If-Match or If-None-Match: use a server that "
                                      "supports conditional writes");
    }
    if (written.error().code != Errc::kAlreadyExists) return std::unexpected(written.error());
  }
  return store.Delete(kKey);
}

Status RecordOwner(MetadataLog& metadata, const RemoteOwner& owner, const std::string& url) {
  GNEISS_RETURN_IF_ERROR(metadata.SetProperty(kRemoteUrlProperty, url));
  return metadata.SetProperty(kRemoteOwnerProperty, owner.id.ToString());
}

Status BucketOwner::Follow(const RemoteMembership& membership) {
  if (!membership.owner) {
    return Fail(Errc::kStorage,
                "all records stay local: this needs Gneiss controllers of 0.4.0 or later, and then "
                "a restart of a broker");
  }
  if (membership.owner != followed_.owner || membership.is_detached != followed_.is_detached) {
    is_attached_ = false;
    is_detached_ = false;
    if (options_.is_read_only) Detach("gneiss.remote.read.only is set");
    if (membership.is_detached) Detach("the metadata are a copy of those of the bucket's owner");
    GNEISS_RETURN_IF_ERROR(LoadOwn(*membership.owner));
    followed_ = membership;
  }
  if (membership.has_catalog) has_bucket_ = true;
  return {};
}

Status BucketOwner::LoadOwn(const RemoteOwner& owner) {
  GNEISS_ASSIGN_OR_RETURN(const auto known, PropertyOrEmpty(metadata_, kRemoteOwnerProperty));
  GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(options_.metadata_dir / kRemoteOwnerFile));
  const Result<CatalogHead> stored = DecodeCatalogHead(text.value_or(""));
  {
    const MutexLock lock(mutex_);
    own_ = {owner, stored ? stored->serial : 0};
    cached_ = std::make_shared<const StoredCatalog>();
  }
  if (known != owner.id.ToString()) {
    GNEISS_RETURN_IF_ERROR(SaveOwn({owner}));
    GNEISS_RETURN_IF_ERROR(RecordOwner(metadata_, owner, ""));
  } else if (!stored && options_.is_standalone) {
    Detach("this data directory is a snapshot or a copy; --restore takes the bucket over");
  } else if (!stored) {
    GNEISS_RETURN_IF_ERROR(SaveOwn({owner}));  // a snapshot has rejoined its cluster
  }
  GNEISS_ASSIGN_OR_RETURN(const std::string url, LastRemoteUrl(metadata_));
  has_bucket_ = !url.empty();
  return {};
}

Status BucketOwner::SaveOwn(const CatalogHead& head) {
  GNEISS_RETURN_IF_ERROR(
      ReplaceSmallFile(options_.metadata_dir / kRemoteOwnerFile, EncodeCatalogHead(head)));
  const MutexLock lock(mutex_);
  own_ = head;
  return {};
}

Status BucketOwner::Refresh() {
  const bool had_bucket = has_bucket_;
  const auto stored = options_.store->Get(kCatalogKey, ObjectStore::Range{0, kCatalogHeadBytes});
  if (!stored && stored.error().code == Errc::kNotFound) {
    if (!had_bucket) return {};
    return MissingCatalog(options_.url);
  }
  GNEISS_RETURN_IF_ERROR(stored);
  const Result<CatalogHead> head = DecodeCatalogHead(stored->bytes);
  if (!head) return UnreadableCatalog(options_.url, head.error());
  GNEISS_RETURN_IF_ERROR(CheckHead(*head));
  if (head->serial != catalog()->catalog.head.serial) {
    GNEISS_ASSIGN_OR_RETURN(StoredCatalog whole, ReadCatalog(*options_.store, options_.url));
    GNEISS_RETURN_IF_ERROR(CheckHead(whole.catalog.head));
    Cache(std::move(whole));
  }
  return options_.is_standalone ? Status() : Attach();
}

Result<StoredCatalog> BucketOwner::Reload() {
  const bool had_bucket = has_bucket_;
  const auto cached = catalog();
  GNEISS_ASSIGN_OR_RETURN(StoredCatalog stored, ReadCatalog(*options_.store, options_.url));
  const bool exists = stored.exists();
  CatalogHead& head = stored.catalog.head;
  if (!exists) {
    if (!had_bucket) return stored;
    GNEISS_ASSIGN_OR_RETURN(const auto reports, ReadReports(*options_.store, owner().id));
    // An empty directory may be a mount point, but S3 cannot be swapped under a running broker.
    const bool is_emptied = options_.url.starts_with("s3:") && cached->exists();
    if (reports.empty() && !is_emptied) return MissingCatalog(options_.url);
    head = cached->catalog.head;
    for (const auto& [key, report] : reports) {
      if (report.head.serial >= head.serial) head = report.head;
    }
  }
  GNEISS_RETURN_IF_ERROR(CheckHead(head));
  if (!exists || head.serial < cached->catalog.head.serial) {
    head.serial = std::max(head.serial, cached->catalog.head.serial);
    stored.catalog.content = cached->catalog.content;
    stored.is_lost = true;
  }
  if (stored.is_lost) return stored;
  Cache(stored);
  if (!options_.is_standalone) GNEISS_RETURN_IF_ERROR(Attach());
  return stored;
}

Status BucketOwner::CheckHead(const CatalogHead& head) {
  const CatalogHead mine = own();
  if (head.owner.id != mine.owner.id) {
    return Fail(Errc::kInvalidArgument,
                options_.url +
                    " belongs to another broker or cluster: choose another prefix in "
                    "gneiss.remote.url, or take it over with --restore");
  }
  if (head.owner.generation > mine.owner.generation) {
    Detach("another broker has taken the bucket over; gneiss backup take-back reverts that");
  } else if (options_.is_standalone && head.owner == mine.owner && head.serial > mine.serial) {
    Detach("a newer copy of this data directory has written to the bucket");
    std::error_code ignored;  // or the next start comes here again
    std::filesystem::remove(options_.metadata_dir / kRemoteOwnerFile, ignored);
  }
  if (is_detached_) return Fail(Errc::kStorage, "this broker only reads " + options_.url);
  return {};
}

Status BucketOwner::Verify() {
  if (!is_attached()) return Fail(Errc::kStorage, "this broker may not write to the bucket now");
  return Refresh();
}

// The file comes first, so that after a crash the catalog is never ahead of it.
Status BucketOwner::Write(const StoredCatalog& before, Catalog next) {
  if (!has_probed_) GNEISS_RETURN_IF_ERROR(ProbeConditions(*options_.store, options_.url));
  has_probed_ = true;
  next.head = {owner(), std::max(before.catalog.head.serial, own().serial) + 1};
  if (options_.is_standalone) GNEISS_RETURN_IF_ERROR(SaveOwn(next.head));
  GNEISS_ASSIGN_OR_RETURN(std::string etag,
                          options_.store->PutIf(kCatalogKey, EncodeCatalog(next), before.etag));
  Cache({std::move(next), std::move(etag)});
  return Attach();
}

Status BucketOwner::Attach() {
  if (is_attached_) return {};
  GNEISS_RETURN_IF_ERROR(metadata_.SetProperty(kRemoteUrlProperty, options_.url));
  has_bucket_ = true;
  is_attached_ = true;
  return {};
}

void BucketOwner::Detach(const char* why) {
  LOG_IF(WARNING, !is_detached_.exchange(true))
      << "tiered storage: read-only, so new records stay local: " << why << " url=" << options_.url;
}

// A slow response must not bring an older one back.
void BucketOwner::Cache(StoredCatalog stored) {
  const MutexLock lock(mutex_);
  const CatalogHead& head = stored.catalog.head;
  if (head.owner.id == own_.owner.id && head.serial > cached_->catalog.head.serial)
    cached_ = std::make_shared<const StoredCatalog>(std::move(stored));
}

std::shared_ptr<const StoredCatalog> BucketOwner::catalog() const {
  const MutexLock lock(mutex_);
  return cached_;
}

bool BucketOwner::Lists(const RemoteTopicId& topic, RemoteUse use) const {
  const auto stored = catalog();
  const auto& topics = stored->catalog.content.topics;
  const auto found = topics.find(topic);
  return found != topics.end() && found->second.is_live && found->second.use >= use;
}

CatalogHead BucketOwner::own() const {
  const MutexLock lock(mutex_);
  return own_;
}

}  // namespace tier
}  // namespace gneiss::engine
