// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/leader_epoch.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr const char* kLeaderEpochProperty = "leader.epoch";
constexpr TimestampMs kClockBegin = 1'767'225'600'000;  // 2026-01-01T00:00Z
// Reached in 2089. What is above it is left for counting, also when a clock has gone mad.
constexpr std::int64_t kClockEnd = 2'000'000'000;

// 0 when there was but the first start, and in directories of builds that had one epoch for ever.
Result<std::int32_t> LastEpoch(engine::MetadataLog& log) {
  const Result<std::string> text = log.GetProperty(kLeaderEpochProperty);
  if (!text && text.error().code == Errc::kNotFound) return 0;
  if (!text) return std::unexpected(text.error());
  const auto epoch = ParseNumber<std::int32_t>(*text);
  if (!epoch || *epoch < 0) {
    return Fail(Errc::kCorrupt, "the leader epoch in the metadata is not a number: " + *text);
  }
  return *epoch;
}

}  // namespace

Result<LeaderEpoch> BeginLeaderEpoch(engine::MetadataLog& log, TimestampMs now) {
  if (log.log_end() == Offset(0)) return LeaderEpoch(0);  // nobody has a partition yet
  GNEISS_ASSIGN_OR_RETURN(const std::int64_t last, LastEpoch(log));
  const std::int64_t of_clock = std::min((now - kClockBegin) / 1000, kClockEnd);
  const std::int64_t epoch = std::max(last + 1, of_clock);
  const Status written = log.SetProperty(kLeaderEpochProperty, std::to_string(epoch));
  // A broker starts on a full disk, too. The clock has the next start begin a newer one all the
  // same.
  if (!written && written.error().code != Errc::kDiskFull) return std::unexpected(written.error());
  return LeaderEpoch(static_cast<std::int32_t>(epoch));
}

Status SkipLeaderEpochs(engine::MetadataLog& log, LeaderEpoch last) {
  GNEISS_ASSIGN_OR_RETURN(const std::int32_t own, LastEpoch(log));
  return log.SetProperty(kLeaderEpochProperty, std::to_string(std::max(own, last.value())));
}

}  // namespace gneiss::server
