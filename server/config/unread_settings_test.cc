// SPDX-License-Identifier: Apache-2.0
#include "server/config/unread_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/text.h"

namespace gneiss::server {
namespace {

// Whether there is a warning, which then has to end with that setting.
bool IsReportedAsUnread(const std::string& name, const ConfigMap& others, bool is_broker = true) {
  BrokerConfig config;
  config.has_broker_role = is_broker;
  config.static_values = others;
  config.static_values[name] = "secret";
  const std::string text = Join(UnreadSettingsWarnings(config), "\n");
  EXPECT_TRUE(text.empty() || text.ends_with(": " + name)) << text;
  return !text.empty();
}

TEST(UnreadSettingsTest, EachModeNamesWhatItIgnores) {
  const ConfigMap upstream{{"upstream.bootstrap.servers", "a:1"}};
  const ConfigMap proxy{*upstream.begin(), {"upstream.proxy.enable", "true"}};
  for (const char* const name :
       {"delete.topic.enable", "message.max.bytes", "upstream.groups", "super.users"}) {
    EXPECT_TRUE(IsReportedAsUnread(name, proxy)) << name;
    EXPECT_FALSE(IsReportedAsUnread(name, upstream)) << name;
  }
  for (const char* const name :
       {"upstream.proxy.node.ids", "max.connections.per.ip", "ssl.client.auth"})
    EXPECT_FALSE(IsReportedAsUnread(name, proxy)) << name;
  for (const char* const name : {"upstream.proxy.node.ids", "upstream.tunnel.password",
                                 "upstream.ssl.key.password", "replica.lag.time.max.ms"})
    EXPECT_TRUE(IsReportedAsUnread(name, upstream)) << name;
  EXPECT_TRUE(IsReportedAsUnread("upstream.read.only", {}));
  EXPECT_TRUE(IsReportedAsUnread("console.allow", {}, /*is_broker=*/false));
  EXPECT_FALSE(IsReportedAsUnread("delete.topic.enable", {}, /*is_broker=*/false));
}

}  // namespace
}  // namespace gneiss::server
