// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/bucket_owner.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "engine/api/remote_tier.h"
#include "engine/files/small_files.h"

namespace gneiss::engine::tier {

BucketOwner::BucketOwner(ObjectStore& store, MetadataLog& metadata,
                         const std::filesystem::path& directory, std::string url)
    : store_(store),
      metadata_(metadata),
      file_(directory / kRemoteOwnerFile),
      url_(std::move(url)) {}

Catalog BucketOwner::own() const {
  const MutexLock lock(mutex_);
  return own_;
}

void BucketOwner::SetOwn(const Catalog& catalog) {
  const MutexLock lock(mutex_);
  own_ = catalog;
}

void BucketOwner::Detach(const char* why) {
  is_attached_ = false;
  LOG_IF(WARNING, !is_detached_.exchange(true))
      << "tiered storage: read-only, so new records stay local: " << why << " url=" << url_;
}

Status BucketOwner::Load(bool is_read_only) {
  GNEISS_ASSIGN_OR_RETURN(const std::string last_url, LastRemoteUrl(metadata_));
  has_bucket_ = !last_url.empty();
  GNEISS_ASSIGN_OR_RETURN(const auto text, BeginningOf(file_));
  if (is_read_only) {
    is_paused_ = text.has_value();
    Detach("gneiss.remote.read.only is set");
  } else if (text) {
    const Result<Catalog> stored = DecodeCatalog(*text);
    stored ? SetOwn(*stored) : Detach("the file REMOTE_OWNER is damaged");
  } else if (has_bucket_) {
    Detach("this data directory is a snapshot or a copy");
  }
  return {};
}

Result<BucketOwner::StoredCatalog> BucketOwner::ReadCatalog() {
  const auto stored = store_.Get(kCatalogKey, std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  if (!stored && !has_bucket_) return StoredCatalog{};
  if (!stored) {
    return Fail(Errc::kStorage, url_ +
                                    " lacks this broker's catalog: mount the volume, or set "
                                    "gneiss.remote.url to where the objects are");
  }
  GNEISS_ASSIGN_OR_RETURN(const Catalog catalog, DecodeCatalog(stored->bytes));
  if (catalog.owner != id()) {
    return Fail(Errc::kInvalidArgument, url_ +
                                            " belongs to another broker: give each broker its "
                                            "own prefix in gneiss.remote.url");
  }
  if (catalog.serial > own().serial) {
    constexpr char kWhy[] = "a newer copy of this data directory has written to the bucket";
    Detach(kWhy);
    return Fail(Errc::kStorage, kWhy);
  }
  return StoredCatalog{catalog, stored->etag};
}

// Some servers ignore conditions and report success.
Status BucketOwner::ProbeConditions() {
  constexpr char kKey[] = "probe";
  const auto created = store_.PutIf(kKey, "first", "");  // a crash may have left it
  if (!created && created.error().code != Errc::kAlreadyExists)
    return std::unexpected(created.error());
  for (const char* const etag : {"", "\"00000000000000000000000000000000\""}) {
    const auto written = store_.PutIf(kKey, "second", etag);
    if (written) {
      return Fail(Errc::kStorage, url_ +
                                      " ignores If-Match or If-None-Match: use a server that "
                                      "supports conditional writes");
    }
    if (written.error().code != Errc::kAlreadyExists) return std::unexpected(written.error());
  }
  return store_.Delete(kKey);
}

// The file comes first, so that after a crash the catalog is never ahead of it.
Status BucketOwner::Attach() {
  GNEISS_ASSIGN_OR_RETURN(const StoredCatalog found, ReadCatalog());
  GNEISS_RETURN_IF_ERROR(ProbeConditions());
  const Catalog next{id(), std::max(own().serial, found.catalog.serial + 1)};
  GNEISS_RETURN_IF_ERROR(ReplaceSmallFile(file_, EncodeCatalog(next)));
  SetOwn(next);
  GNEISS_RETURN_IF_ERROR(store_.PutIf(kCatalogKey, EncodeCatalog(next), found.etag));
  GNEISS_RETURN_IF_ERROR(metadata_.SetProperty(kRemoteUrlProperty, url_));
  has_bucket_ = true;
  is_attached_ = true;
  return {};
}

Status BucketOwner::Verify() {
  if (!is_attached_) return Fail(Errc::kStorage, "this broker may not write to " + url_ + " now");
  GNEISS_RETURN_IF_ERROR(ReadCatalog());
  return {};
}

}  // namespace gneiss::engine::tier
