// SPDX-License-Identifier: Apache-2.0
#include "engine/state/stored_producers.h"

#include <memory>
#include <string>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/state/read_fact.h"

namespace gneiss::engine {
namespace {

template <class T>
Result<T> AsRetriable(Result<T> read) {
  if (!read) read.error().code = Errc::kStorage;
  return read;
}

}  // namespace

std::string StoredProducers::KeyPrefix(const format::PartitionRef& ref) {
  return format::PartitionPrefix(ref) + static_cast<char>(format::FactKind::kProducer);
}

// Segments first, here and below: ingestion writes to the state family before it removes them.
Result<std::optional<format::ProducerFact>> StoredProducers::Find(ProducerId id) const {
  if (family_ == nullptr) return std::nullopt;
  const std::string key = format::ProducerKey(ref_, id);
  const auto newer = family_->segments().FactsIn(key, format::PrefixEnd(key), 1);
  if (newer.empty()) return AsRetriable(ReadFact(state_, key, format::DecodeProducer));
  const std::optional<std::string>& value = newer.begin()->second;
  if (!value) return std::nullopt;
  GNEISS_ASSIGN_OR_RETURN(auto fact, AsRetriable(format::DecodeProducer(*value)));
  return fact;
}

Result<StoredProducers::Page> StoredProducers::Read(ProducerId first, std::size_t count_max) const {
  Page page;
  if (family_ == nullptr) return page;
  const std::string prefix = KeyPrefix(ref_);
  const std::string begin = format::ProducerKey(ref_, first), end = format::PrefixEnd(prefix);
  SegmentList::Facts facts = family_->segments().FactsIn(begin, end, count_max + 1);
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> it(state_.db().NewIterator(options, state_.handle()));
  it->Seek(begin);
  for (std::size_t i = 0; i <= count_max && it->Valid(); ++i, it->Next()) {
    facts.try_emplace(facts.end(), it->key().ToString(), it->value().ToString());
  }
  GNEISS_RETURN_IF_ERROR(AsRetriable(FromRocks(it->status(), "read producer state")));
  for (const auto& [key, value] : facts) {
    GNEISS_ASSIGN_OR_RETURN(const ProducerId id,
                            AsRetriable(format::DecodeProducerKey(key.substr(prefix.size()))));
    if (count_max-- == 0) {
      page.next = id;
      break;
    }
    if (!value) continue;
    GNEISS_ASSIGN_OR_RETURN(auto fact, AsRetriable(format::DecodeProducer(*value)));
    page.producers.emplace_back(id, std::move(fact));
  }
  return page;
}

}  // namespace gneiss::engine
