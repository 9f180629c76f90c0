// SPDX-License-Identifier: Apache-2.0
// The comparison with Kafka's own classes is in compat-tests/settings.
#include "server/tools/client_config.h"

#include <limits>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/tools/cluster.h"

namespace gneiss::tools {
namespace {

ClientConfig LoopbackConfig(ClientKind kind, Settings settings) {
  settings["bootstrap.servers"] = "127.0.0.1:0";
  return {kind, settings};
}

TEST(ClientConfigTest, ExtremeJavaValuesAreAccepted) {
  const ClientConfig config =
      LoopbackConfig(ClientKind::kConsumer, {{"max.poll.interval.ms", "2147483647 "},
                                             {"receive.buffer.bytes", "-1"},
                                             {"metadata.max.age.ms", "9223372036854775807"},
                                             {"auto.offset.reset", "by_duration:PT1H"},
                                             {"acks", "not a consumer setting"}});
  EXPECT_EQ(config.Int("max.poll.interval.ms"), std::numeric_limits<std::int32_t>::max());
  EXPECT_EQ(config.Millis("metadata.max.age.ms").count(), std::numeric_limits<std::int32_t>::max());
  EXPECT_EQ(ResetDurationOf(config.String("auto.offset.reset")).value().count(), 3'600'000);
}

TEST(ClientConfigTest, LibrdkafkaNamesAreTranslatedAndClamped) {
  const ClientConfig config =
      LoopbackConfig(ClientKind::kProducer, {{"request.required.acks", "1"},
                                             {"queue.buffering.max.kbytes", "2"},
                                             {"max.in.flight", "1000"},
                                             {"message.timeout.ms", "1000"},
                                             {"metadata.broker.list", "[::1]:0"},
                                             {"compression.codec", "inherit"}});
  EXPECT_EQ(config.Int("acks"), 1);
  EXPECT_FALSE(config.Bool("enable.idempotence"));
  EXPECT_EQ(config.Long("buffer.memory"), 2048);
  EXPECT_EQ(config.Int("max.in.flight.requests.per.connection"), 5);
  EXPECT_EQ(config.Int("delivery.timeout.ms"), 30'005);
  EXPECT_EQ(config.String("bootstrap.servers"), "127.0.0.1:0");
  EXPECT_EQ(config.String("compression.type"), "none");
}

TEST(ClientConfigTest, AdminApiTimeoutMustCoverARequest) {
  const Settings settings = {{"default.api.timeout.ms", "1000"}};
  EXPECT_THROW(Cluster("127.0.0.1:0", settings), Failure);
}

TEST(ClientConfigTest, BootstrapServersHaveJavasForms) {
  EXPECT_THAT(ParseServers("SASL_SSL://a_b:1 , [::1]:2,::1:3,:4,"),
              ::testing::ElementsAre(ServerAddress("a_b", 1), ServerAddress("::1", 2),
                                     ServerAddress("::1", 3), ServerAddress("localhost", 4)));
  for (const char* text :
       {"", "a", "a:", "a:+1", "a:65536", "a:1 b:2", "a:1;b:2", "'a:1'", "a:1/"}) {
    EXPECT_THROW(ParseServers(text), Failure) << text;
  }
}

}  // namespace
}  // namespace gneiss::tools
