// SPDX-License-Identifier: Apache-2.0
#include "engine/log/earlier_epochs.h"

#include <utility>

#include "engine/log/inherited_producers.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

constexpr LeaderEpoch kFirst{0};

SharedBytes ServedBatch(const SharedBytes& bytes, const format::EarlierEpochs& earlier) {
  const auto batch = records::RecordBatchView::Parse(bytes.view());
  if (!batch) return bytes;  // readers find out what is wrong
  const records::BatchHeader& header = batch->header();
  if (header.base_offset >= earlier.end) return bytes;
  const ProducerId id = ServedProducerId(earlier, header.producer_id, header.base_offset);
  const bool is_unchanged = header.leader_epoch == kFirst && id == header.producer_id;
  return is_unchanged ? bytes : RestampedBatch(*batch, kFirst, id);
}

}  // namespace

ProducerId ServedProducerId(const format::EarlierEpochs& earlier, ProducerId id, Offset offset) {
  return offset < earlier.end && id < earlier.producers_from ? InheritedProducerId(id) : id;
}

void RestampEarlierBatches(ReadView& view, const format::EarlierEpochs& earlier) {
  const BatchList stored = std::exchange(view.batches, {});
  for (std::size_t i = 0; i < stored.size(); ++i) {
    const SharedBytes batch = stored[i], served = ServedBatch(batch, earlier);
    served.data() == batch.data() ? view.batches.AddFrom(stored, i)
                                  : view.batches.push_back(served);
  }
}

}  // namespace gneiss::engine
