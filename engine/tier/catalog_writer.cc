// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/catalog_writer.h"

#include <algorithm>

#include <glog/logging.h>

namespace gneiss::engine::tier {
namespace {

constexpr std::chrono::seconds kPurgeTurn{10};

}  // namespace

// Absence proves nothing, since the metadata may be from a backup.
CatalogContent CatalogWriter::Plan(const CatalogContent& before, const CatalogUpdate& update,
                                   TimestampMs now) const {
  const auto& live = update.content.topics;
  CatalogContent next = update.content;
  for (const auto& [id, topic] : before.topics) {
    if (live.contains(id)) {
      next.topics[id].use = std::max(next.topics[id].use, topic.use);
    } else if (topic.use != RemoteUse::kNone && !purged_.contains(id)) {
      CatalogTopic& kept = next.topics[id] = topic;
      kept.is_live = false;
      const auto later = live.upper_bound(id);
      const bool is_given_up = later != live.end() && later->first.id == id.id;
      if (kept.deleted_at == kNoTimestamp && (is_given_up || update.deleted.contains(id.id)))
        kept.deleted_at = now;
    }
  }
  return next;
}

Status CatalogWriter::Publish(const CatalogUpdate& update, TimestampMs now) {
  const auto is_unchanged = [&](const Catalog& stored) {
    return owner_.is_attached() && stored.head.owner == owner_.owner() &&
           Plan(stored.content, update, now) == stored.content;
  };
  if (is_current_ && is_unchanged(owner_.catalog()->catalog)) return {};
  is_current_ = false;
  GNEISS_ASSIGN_OR_RETURN(const StoredCatalog stored, owner_.Reload());
  const Catalog& before = stored.catalog;
  if (update.metadata_offset < before.metadata_offset && !update.may_rewind &&
      before.head.owner == owner_.owner())
    return Fail(Errc::kWouldBlock, "the catalog has newer metadata than this broker");
  if (stored.is_lost || !is_unchanged(before)) {
    GNEISS_RETURN_IF_ERROR(owner_.Write(stored, {.written_at = now,
                                                 .metadata_offset = update.metadata_offset,
                                                 .content = Plan(before.content, update, now)}));
    LOG_IF(WARNING, stored.is_lost) << "tiered storage: wrote a lost or outdated catalog again";
  }
  GNEISS_RETURN_IF_ERROR(
      Overwrite(store_, kCatalogCopyKey, EncodeCatalog(owner_.catalog()->catalog)));
  purged_.clear();
  is_current_ = true;
  return {};
}

// An upload may still end during a purge, so a topic stays until a later listing is empty.
Status CatalogWriter::Purge(const Clock& clock) {
  const TimePoint deadline = Clock::System().Now() + kPurgeTurn;
  const auto stored = owner_.catalog();
  for (const auto& [id, topic] : stored->catalog.content.topics) {
    if (topic.deleted_at == kNoTimestamp) continue;
    const std::int64_t delay_ms = delete_delay_(id, topic).count();
    if (clock.GuardedMs(delay_ms) - topic.deleted_at < delay_ms) continue;
    const std::string prefix = TopicPrefix(topic.name, id);
    GNEISS_ASSIGN_OR_RETURN(auto keys, store_.List(prefix));
    GNEISS_RETURN_IF_ERROR(owner_.Verify());
    if (owner_.catalog() != stored || Clock::System().Now() > deadline) return {};
    if (keys.empty()) purged_.insert(id);
    LOG_IF(INFO, keys.empty()) << "tiered storage: purged prefix=" << prefix;
    // Manifests sort after their objects and go first, so none names a deleted object.
    std::ranges::sort(keys, std::greater());
    for (const std::string& key : keys) {
      GNEISS_RETURN_IF_ERROR(store_.Delete(key));
      if (Clock::System().Now() > deadline) return {};
    }
  }
  return {};
}

}  // namespace gneiss::engine::tier
