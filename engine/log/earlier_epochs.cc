// SPDX-License-Identifier: Apache-2.0
#include "engine/log/earlier_epochs.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/base/shared_bytes.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

constexpr LeaderEpoch kFirst{0};
constexpr std::int64_t kEarlierProducerBit = std::int64_t{1} << 62;

SharedBytes Restamped(const records::RecordBatchView& batch, ProducerId producer_id) {
  records::BatchHeader header = batch.header();
  header.leader_epoch = kFirst;
  // The CRC covers the producer id, and a new one must not hide damage.
  const bool renames = producer_id != header.producer_id && batch.VerifyCrc();
  if (renames) header.producer_id = producer_id;
  records::StampedHeader stamped(header);
  if (renames) stamped.Seal(batch.records());
  std::string copy(AsText(batch.bytes()));
  std::ranges::copy(AsText(stamped.bytes()), copy.begin());
  return SharedBytes::Own(std::move(copy));
}

SharedBytes ServedBatch(const SharedBytes& bytes, const format::EarlierEpochs& earlier) {
  const auto batch = records::RecordBatchView::Parse(bytes.view());
  if (!batch) return bytes;  // readers find out what is wrong
  const records::BatchHeader& header = batch->header();
  if (header.base_offset >= earlier.end) return bytes;
  const ProducerId id = ServedProducerId(earlier, header.producer_id, header.base_offset);
  return header.leader_epoch != kFirst || id != header.producer_id ? Restamped(*batch, id) : bytes;
}

}  // namespace

ProducerId ServedProducerId(const format::EarlierEpochs& earlier, ProducerId id, Offset offset) {
  if (offset >= earlier.end || id < ProducerId(0) || id >= earlier.producers_from) return id;
  return ProducerId(id.value() | kEarlierProducerBit);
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
