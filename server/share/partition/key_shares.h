// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace gneiss::server {

// KeyShares divides the unblocked records of a share partition with order by key among its members.
// Whoever holds the first record of a key holds up all of its records, so one fetch must not take
// them all. Threads: its owner's.
class KeyShares {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // A member that has not fetched yet is unknown. So each starts with this allowance, which doubles
  // while it returns quickly, and halves while it does not.
  static constexpr std::int64_t kAllowanceMin = 32;
  static constexpr std::chrono::milliseconds kQuickReturn{250};
  static constexpr std::chrono::seconds kMemberTimeout{30};

  // Also for a fetch that finds nothing.
  void OnFetch(std::string_view member, TimePoint now);
  void OnAcquired(std::string_view member, TimePoint now);
  void Remove(std::string_view member);

  // How many records the member may acquire now; at least one, so that no fetch waits in vain.
  // `unblocked` includes those that are held, and `held` are this member's. REQUIRES: OnFetch.
  std::int64_t Limit(std::string_view member, std::int64_t unblocked, std::int64_t held,
                     TimePoint now) const;

 private:
  struct Member {
    TimePoint fetched_at{};
    TimePoint acquired_at = TimePoint::min();
    std::int64_t allowance = kAllowanceMin;

    std::int64_t AllowanceAt(TimePoint now) const;
  };

  std::map<std::string, Member, std::less<>> members_;
  TimePoint next_expiry_{};
};

}  // namespace gneiss::server
