// SPDX-License-Identifier: Apache-2.0
#include "engine/log/in_doubt.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/database/batch_cursor.h"
#include "engine/format/lost_records.h"

namespace gneiss::engine {
namespace {

using TransactionRanges = std::multimap<ProducerId, format::OffsetRange>;

template <class Visit>
Status VisitTransactional(const std::shared_ptr<const Family>& family, format::OffsetRange range,
                          Visit visit) {
  const auto cursor = BatchCursor::Open(family, ReadTier::kAll, Pinning::kPass);
  GNEISS_RETURN_IF_ERROR(cursor->Seek(range.begin));
  while (cursor->valid() && cursor->base_offset() < range.end) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(cursor->bytes()));
    if (header.is_transactional()) GNEISS_RETURN_IF_ERROR(visit(header));
    GNEISS_RETURN_IF_ERROR(cursor->Next());
  }
  return {};
}

Result<TransactionRanges> FindInDoubt(const std::shared_ptr<const Family>& family, Offset from,
                                      const std::vector<format::OffsetRange>& lost) {
  TransactionRanges in_doubt;
  for (const format::OffsetRange& gap : lost) {
    std::map<ProducerId, Offset> open;
    const auto track = [&open](const records::BatchHeader& header) {
      open.try_emplace(header.producer_id, header.base_offset);
      if (header.is_control()) open.erase(header.producer_id);
      return Status();
    };
    GNEISS_RETURN_IF_ERROR(VisitTransactional(family, {from, gap.begin}, track));
    for (const auto& [id, first] : open) in_doubt.insert({id, {first, gap.begin}});
    from = std::max(from, gap.begin);
  }
  return in_doubt;
}

}  // namespace

Status RemoveTransactionsInDoubt(Store& store, const format::PartitionRef& ref, Offset log_start,
                                 const std::vector<format::OffsetRange>& lost,
                                 const std::function<Status(Offset)>& before_removal) {
  const std::shared_ptr<Family> family = store.FindFamily(ref);
  GNEISS_ASSIGN_OR_RETURN(const TransactionRanges in_doubt, FindInDoubt(family, log_start, lost));
  if (in_doubt.empty()) return {};
  format::OffsetRange all = in_doubt.begin()->second;
  for (const auto& [id, range] : in_doubt) {
    all = {std::min(all.begin, range.begin), std::max(all.end, range.end)};
    LOG(ERROR) << "the marker of a transaction may be lost, so its records are set aside family="
               << family->name() << " producer_id=" << id << " from=" << range.begin
               << " to=" << range.end;
  }
  GNEISS_RETURN_IF_ERROR(store.SetAside(ref, all.begin, SetAsideReason::kDamaged));
  GNEISS_RETURN_IF_ERROR(before_removal(all.begin));
  const std::string doing = "remove transactions from " + family->name();
  const auto remove = [&](const records::BatchHeader& header) {
    const auto [first, last] = in_doubt.equal_range(header.producer_id);
    const auto holds = [&header](const auto& entry) {
      return entry.second.begin <= header.base_offset && header.base_offset < entry.second.end;
    };
    if (std::none_of(first, last, holds)) return Status();
    const format::BatchKey key = format::EncodeBatchKey(header.last_offset());
    const auto empty = BatchOfLost(header.base_offset, header.next_offset(), header.leader_epoch);
    return FromRocks(store.db().Put(rocksdb::WriteOptions(), family->handle(),
                                    {key.data(), key.size()}, ToSlice(empty.bytes())),
                     doing);
  };
  GNEISS_RETURN_IF_ERROR(VisitTransactional(family, all, remove));
  // Readers rely on files that do not overlap.
  const format::BatchKey begin = format::EncodeBatchKey(all.begin),
                         end = format::EncodeBatchKey(all.end);
  const rocksdb::Slice from(begin.data(), begin.size()), to(end.data(), end.size());
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  return FromRocks(store.db().CompactRange(options, family->handle(), &from, &to), doing);
}

}  // namespace gneiss::engine
