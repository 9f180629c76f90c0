// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/voters_records.h"

#include <algorithm>
#include <utility>

#include "protocol/records/control_record.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/record_iterator.h"
#include "protocol/wire/reader.h"
#include "server/cluster/raft/membership.h"

namespace gneiss::server {

using protocol::VotersRecord;

std::vector<VotersRecord> VotersRecordsIn(const SharedBytes& batches) {
  const auto batch = records::RecordBatchView::Parse(batches.view());
  if (!batch || !batch->header().is_control()) return {};
  auto iterator = records::RecordIterator::Open(*batch);
  if (!iterator) return {};
  std::vector<VotersRecord> found;
  while (const auto record = iterator->Next().value_or(std::nullopt)) {
    const auto type = records::ParseControlType(*record);
    if (!type || *type != records::ControlType::kKRaftVoters) continue;
    wire::Reader value(AsBytes(record->value.value_or("")));
    Result<VotersRecord> decoded = VotersRecord::Decode(value, 0);
    // A step can have the voters of two sets.
    if (!decoded || decoded->voters.size() > 2 * kRaftMembersMax) break;
    found.push_back(std::move(*decoded));
  }
  return found;
}

std::vector<VotersRecord> VoterSetSteps(VotersRecord last, const VotersRecord& next) {
  using Voter = VotersRecord::Voter;
  if (last.voters.empty()) return {next};
  std::vector<VotersRecord> steps;
  // Each voter of `next` moves to the back, which leaves the removed ones in front.
  for (const Voter& voter : next.voters) {
    const auto old = std::ranges::find(last.voters, voter.voter_id, &Voter::voter_id);
    const bool is_listed = old != last.voters.end();
    const bool is_same = is_listed && old->voter_directory_id == voter.voter_directory_id;
    if (is_listed) last.voters.erase(old);
    last.voters.push_back(voter);
    if (!is_same) steps.push_back(last);
  }
  while (last.voters.size() > next.voters.size()) {
    last.voters.erase(last.voters.begin());
    steps.push_back(last);
  }
  if (!steps.empty()) steps.pop_back();  // `next`, but for order and addresses
  steps.push_back(next);
  return steps;
}

}  // namespace gneiss::server
