// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/rebalance_log.h"

#include "protocol/base/utf8.h"
#include "server/base/burst_log.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

// A reason has a member id in it, which the client chooses.
std::string QuotedReason(const std::string& reason) {
  constexpr std::size_t kReasonBytesMax = 500;
  return '"' + PrintableText(Utf8Prefix(reason, kReasonBytesMax)) + '"';
}

}  // namespace

void LogRebalance(const std::string& name, const ClassicGroup& group, const Actions& actions) {
  if (!actions.rebalance_reason.empty()) {
    LOG_BURST(INFO, "rebalancing")
        << " group=" << Quotable(name) << " protocol=classic generation=" << group.generation()
        << " reason=" << QuotedReason(actions.rebalance_reason);
  }
  for (const std::string& member : actions.absent_members) {
    LOG_BURST(INFO, "removing a member that exceeded its rebalance timeout")
        << " group=" << Quotable(name) << " member=" << Quotable(member);
  }
  if (actions.has_stabilized) {
    LOG_BURST(INFO, "group is stable")
        << " group=" << Quotable(name) << " generation=" << group.generation()
        << " members=" << group.membership().size();
  }
}

void LogRebalance(const std::string& name, const ConsumerGroup& group,
                  const ConsumerGroupActions& actions) {
  if (actions.rebalance_reason.empty()) return;
  LOG_BURST(INFO, "rebalancing") << " group=" << Quotable(name)
                                 << " protocol=consumer epoch=" << group.epoch().epoch
                                 << " members=" << group.members().size()
                                 << " reason=" << QuotedReason(actions.rebalance_reason);
}

}  // namespace gneiss::server
