// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/group_backlog.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gneiss::server {

void GroupFacts::Add(GroupFacts other) {
  records.merge(other.records);
  offsets.merge(other.offsets);
}

bool GroupBacklog::Wait(Done& done) {
  if (IsIdle()) return false;
  (due_.facts.empty() ? on_its_way_->waiting : due_.waiting).push_back(std::move(done));
  return true;
}

GroupFacts GroupBacklog::Unwritten() const {
  GroupFacts facts = due_.facts;
  if (on_its_way_ != nullptr) facts.Add(on_its_way_->facts);
  return facts;
}

GroupBacklog::WritePtr GroupBacklog::Begin() {
  if (on_its_way_ != nullptr || due_.facts.empty()) return nullptr;
  on_its_way_ = std::make_shared<Write>(std::exchange(due_, {}));
  return on_its_way_;
}

GroupBacklog::WritePtr GroupBacklog::BeginAtOnce() {
  auto write = std::make_shared<Write>();
  write->waiting = TakeWaiting();
  write->facts = std::exchange(due_.facts, {});
  if (on_its_way_ != nullptr) write->facts.Add(std::move(on_its_way_->facts));
  on_its_way_ = std::move(write);
  return on_its_way_;
}

bool GroupBacklog::End(const WritePtr& write, ErrorCode error) {
  if (!IsOnItsWay(write)) return false;
  on_its_way_.reset();
  if (error != ErrorCode::kNone) Note(std::move(write->facts));
  return true;
}

std::vector<GroupBacklog::Done> GroupBacklog::TakeWaiting() {
  std::vector<Done> waiting;
  if (on_its_way_ != nullptr) waiting = std::exchange(on_its_way_->waiting, {});
  std::ranges::move(std::exchange(due_.waiting, {}), std::back_inserter(waiting));
  return waiting;
}

}  // namespace gneiss::server
