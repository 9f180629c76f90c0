// SPDX-License-Identifier: Apache-2.0
#include "server/net/dispatch/charge.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "protocol/messages/metadata.h"
#include "protocol/messages/write_txn_markers.h"
#include "server/net/dispatch/broker.h"
#include "server/quota/client_quotas.h"
#include "server/quota/quota_names.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::server {
namespace {

TEST(ChargeTest, OtherBrokersDoNotPayForTheTransactionsThatTheyEndHere) {
  testing::InProcessBroker broker;
  ClientQuotas& quotas = broker.broker().quotas();
  quotas.Set({{{{"user", std::nullopt}}, {{std::string(kRequestPercentage), 1e-6}}}});
  testing::RawClient client = broker.Connect();
  client.Call<protocol::WriteTxnMarkersRequest, protocol::WriteTxnMarkersResponse>({}, 1);
  EXPECT_EQ(quotas.metrics(QuotaKind::kRequest).pauses, 0U);
  client.Call<protocol::MetadataRequest, protocol::MetadataResponse>({}, 12);
  EXPECT_EQ(quotas.metrics(QuotaKind::kRequest).pauses, 1U);
}

}  // namespace
}  // namespace gneiss::server
