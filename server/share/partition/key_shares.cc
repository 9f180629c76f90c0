// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/key_shares.h"

#include <algorithm>

namespace gneiss::server {

std::int64_t KeyShares::Member::AllowanceAt(TimePoint now) const {
  constexpr std::int64_t kAllowanceMax = 16'384;
  if (acquired_at > now - kQuickReturn) return std::min(2 * allowance, kAllowanceMax);
  return acquired_at > now - 2 * kQuickReturn ? allowance : std::max(allowance / 2, kAllowanceMin);
}

void KeyShares::OnFetch(std::string_view member, TimePoint now) {
  if (now >= next_expiry_) {
    std::erase_if(members_,
                  [now](const auto& one) { return now - one.second.fetched_at > kMemberTimeout; });
    next_expiry_ = now + std::chrono::seconds(1);
  }
  auto found = members_.find(member);
  if (found == members_.end()) found = members_.emplace(member, Member()).first;
  found->second.fetched_at = now;
}

void KeyShares::OnAcquired(std::string_view member, TimePoint now) {
  Member& known = members_.find(member)->second;
  known.allowance = known.AllowanceAt(now);
  known.acquired_at = now;
}

void KeyShares::Remove(std::string_view member) {
  if (const auto found = members_.find(member); found != members_.end()) members_.erase(found);
}

std::int64_t KeyShares::Limit(std::string_view member, std::int64_t unblocked, std::int64_t held,
                              TimePoint now) const {
  const std::int64_t share = (unblocked + std::ssize(members_) - 1) / std::ssize(members_);
  return std::clamp<std::int64_t>(share - held, 1, members_.find(member)->second.AllowanceAt(now));
}

}  // namespace gneiss::server
