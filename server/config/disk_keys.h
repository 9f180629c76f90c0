// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// Our broker settings for the log directories. All are static.
inline constexpr const char* kStallTimeoutKey = "gneiss.log.dir.stall.timeout.ms";
inline constexpr const char* kSkipLostRecordsKey = "gneiss.log.skip.lost.records";
inline constexpr const char* kScanRateKey = "gneiss.log.scan.bytes.per.second";
inline constexpr const char* kScanIntervalKey = "gneiss.log.scan.interval.ms";
inline constexpr const char* kIdleFlushKey = "gneiss.log.idle.flush.ms";

}  // namespace gneiss::server
