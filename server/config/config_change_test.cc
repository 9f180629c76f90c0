// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_change.h"

#include <gtest/gtest.h>

#include <vector>

#include "protocol/base/process_limits.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using enum ConfigOp;

ConfigChange Change(ConfigOp op, std::string name, std::optional<std::string> value) {
  return {std::move(name), static_cast<std::int8_t>(op), std::move(value)};
}

class ConfigChangeTest : public ::testing::Test {
 protected:
  ConfigResult<ConfigMap> Alter(std::vector<ConfigChange> changes,
                                ConfigResourceType type = ConfigResourceType::kTopic) {
    return AlterIncrementally({type, name_, current_, &beside_}, changes, broker_);
  }
  ErrorCode Code(std::vector<ConfigChange> changes,
                 ConfigResourceType type = ConfigResourceType::kTopic) {
    const ConfigResult<ConfigMap> result = Alter(std::move(changes), type);
    return result ? ErrorCode::kNone : result.error().code;
  }

  ConfigResult<ConfigMap> Replace(const ConfigMap& current,
                                  const std::vector<NamedConfig>& configs) {
    return ReplaceConfigs({ConfigResourceType::kTopic, name_, current}, configs, broker_);
  }

  ConfigMap current_{{"retention.ms", "1000"}};
  ConfigMap beside_;        // of a broker: the defaults of all, and the other way round
  std::string name_ = "1";  // of the resource
  BrokerConfig broker_;
};

TEST_F(ConfigChangeTest, SetDeleteAppendAndSubtractChangeTheOverrides) {
  EXPECT_EQ(*Alter({Change(kSet, "retention.ms", "5")}), (ConfigMap{{"retention.ms", "5"}}));
  EXPECT_EQ(*Alter({Change(kDelete, "retention.ms", std::nullopt)}), ConfigMap());
  EXPECT_EQ(Alter({Change(kAppend, "cleanup.policy", "compact")})->at("cleanup.policy"),
            "delete,compact");
  current_["cleanup.policy"] = "compact,delete";
  EXPECT_EQ(Alter({Change(kSubtract, "cleanup.policy", "delete")})->at("cleanup.policy"),
            "compact");
}

TEST_F(ConfigChangeTest, AppendingWhatIsThereAndSubtractingWhatIsNotChangesNothing) {
  EXPECT_EQ(Alter({Change(kAppend, "cleanup.policy", "delete")})->at("cleanup.policy"), "delete");
  EXPECT_EQ(Alter({Change(kSubtract, "cleanup.policy", "compact")})->at("cleanup.policy"),
            "delete");
  EXPECT_EQ(Code({Change(kDelete, "segment.bytes", std::nullopt)}), ErrorCode::kNone);
}

TEST_F(ConfigChangeTest, AConfigThatKafkaHasRemovedMayStayButNotChange) {
  current_["message.format.version"] = "3.0-IV1";
  EXPECT_EQ(Code({Change(kSet, "retention.ms", "5")}), ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "message.format.version", "2.8")}), ErrorCode::kInvalidConfig);
}

TEST_F(ConfigChangeTest, TopicRefusalsCarryKafkasCodes) {
  EXPECT_EQ(Code({Change(kSet, "nope", "1")}), ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(kSet, "retention.ms", "abc")}), ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(kSet, "retention.ms", std::nullopt)}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "retention.ms", "1"), Change(kDelete, "retention.ms", "")}),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kAppend, "retention.ms", "1")}), ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(static_cast<ConfigOp>(9), "retention.ms", "1")}),
            ErrorCode::kUnknownServerError);
  EXPECT_EQ(Code({Change(kSet, "min.compaction.lag.ms", "11"),
                  Change(kSet, "max.compaction.lag.ms", "10")}),
            ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(kSet, "remote.storage.enable", "true")}), ErrorCode::kInvalidConfig);
}

// Programs compare these.
TEST_F(ConfigChangeTest, WhyASettingIsRefusedBeginsInKafkasWords) {
  const auto begins = [this](std::vector<ConfigChange> changes, const std::string& words,
                             ConfigResourceType type = ConfigResourceType::kTopic) {
    const ConfigResult<ConfigMap> result = Alter(std::move(changes), type);
    ASSERT_FALSE(result.has_value());
    EXPECT_EQ(result.error().message.substr(0, words.size()), words);
  };
  begins({Change(kSet, "compression.type", "zip")},
         "Invalid value zip for configuration compression.type");
  begins({Change(kSet, "min.cleanable.dirty.ratio", "1.1")},
         "Invalid value 1.1 for configuration min.cleanable.dirty.ratio: Value must be no more "
         "than 1");
  begins({Change(kSet, "segment.ms", "0")},
         "Invalid value 0 for configuration segment.ms: Value must be at least 1");
  begins({Change(kSet, "compression.gzip.level", "0")},
         "Invalid value 0 for configuration compression.gzip.level: it is out of range");
  begins({Change(kAppend, "compression.type", "gzip")},
         "Can't APPEND to key compression.type because its type is not LIST.");
  begins({Change(kSubtract, "compression.type", "gzip")},
         "Can't SUBTRACT to key compression.type because its type is not LIST.");
  begins({Change(kSet, "retention.bytes", std::nullopt)},
         "Null value not supported for : retention.bytes");
  begins({Change(kSet, "retention.ms", "1"), Change(kSet, "retention.ms", "2")},
         "Error due to duplicate config keys");
  begins({Change(kSet, "node.id", "2")}, "Cannot update these configs dynamically: [node.id]",
         ConfigResourceType::kBroker);
}

TEST_F(ConfigChangeTest, BrokerRefusalsCarryKafkasCodes) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  current_.clear();
  EXPECT_EQ(Code({Change(kSet, "log.retention.ms", "5")}, kBroker), ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "num.partitions", "5")}, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "message.max.bytes", "x")}, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "a.plugins.own", "x")}, kBroker), ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "num.io.threads", "16")}, kBroker), ErrorCode::kNone);
  const std::string too_many = std::to_string((2 * std::max<std::size_t>(8, UsableCores())) + 1);
  EXPECT_EQ(Code({Change(kSet, "num.io.threads", too_many)}, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "controller.performance.sample.period.ms", "9")}, kBroker),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kAppend, "unknown.list", "x")}, kBroker), ErrorCode::kInvalidConfig);
}

TEST_F(ConfigChangeTest, ListenersComeMoveAndGoByKafkasRules) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  const ConfigChange map =
      Change(kSet, "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,MORE:PLAINTEXT");
  const auto set = [&](const char* listeners) {
    return Code({Change(kSet, "listeners", listeners), map}, kBroker);
  };
  broker_.static_values = {{"listeners", "PLAINTEXT://127.0.0.1:9092"}};
  current_.clear();
  for (const char* listeners :
       {"PLAINTEXT://:9092", "PLAINTEXT://127.0.0.1:1", "MORE://:1,PLAINTEXT://127.0.0.1:9092",
        "PLAINTEXT://127.0.0.1:1,MORE://[::1]:1", "PLAINTEXT://:0,more://:0"}) {
    EXPECT_EQ(set(listeners), ErrorCode::kNone) << listeners;
  }
  for (const char* listeners : {"", "nonsense", "MORE://:1", "PLAINTEXT://:1,MORE://:1",
                                "PLAINTEXT://:1,PLAINTEXT://:2", "PLAINTEXT://:1,OTHER://:2"}) {
    EXPECT_EQ(set(listeners), ErrorCode::kInvalidRequest) << listeners;
  }
  for (const char* protocols :
       {"", "nonsense", "PLAINTEXT:SSL", "PLAINTEXT:PLAINTEXT,MORE:NONE", "MORE:PLAINTEXT"}) {
    EXPECT_EQ(Code({Change(kSet, "listener.security.protocol.map", protocols)}, kBroker),
              ErrorCode::kInvalidRequest)
        << protocols;
  }
  name_ = "";
  EXPECT_EQ(set("PLAINTEXT://:9092"), ErrorCode::kInvalidRequest);
}

// Kafka would begin with its default, PLAINTEXT://:9092, and open the broker to everybody.
TEST_F(ConfigChangeTest, AListenerIsAppendedToThoseOfTheFile) {
  broker_.static_values = {{"listeners", "PLAINTEXT://127.0.0.1:9092"},
                           {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,A:PLAINTEXT"}};
  current_.clear();
  const auto changed = Alter({Change(kAppend, "listeners", "A://:1")}, ConfigResourceType::kBroker);
  ASSERT_TRUE(changed) << changed.error().message;
  EXPECT_EQ(changed->at("listeners"), "PLAINTEXT://127.0.0.1:9092,A://:1");
}

TEST_F(ConfigChangeTest, SettingsOfOneListenerAreCheckedAsTheOnesBehindTheirPrefix) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  const auto set = [&](const char* name, const char* value) {
    return Code({Change(kSet, std::string("listener.name.plaintext.") + name, value)}, kBroker);
  };
  current_.clear();
  EXPECT_EQ(set("max.connections", "5"), ErrorCode::kNone);
  EXPECT_EQ(set("max.connections", "0"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("max.connections", "x"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("ssl.client.auth", "none"), ErrorCode::kNone);
  name_ = "";
  EXPECT_EQ(set("max.connections", "5"), ErrorCode::kNone);
  EXPECT_EQ(set("ssl.client.auth", "none"), ErrorCode::kInvalidRequest);
}

// What counts is the present value, wherever it comes from, and what it becomes.
TEST_F(ConfigChangeTest, WithTieringTheCopyLagStaysWithinTheLocalRetention) {
  const auto set = [&](const char* name, const char* value) {
    return Code({Change(kSet, name, value)}, ConfigResourceType::kBroker);
  };
  current_ = {{"log.local.retention.bytes", "100"}};
  EXPECT_EQ(set("log.remote.copy.lag.bytes", "101"), ErrorCode::kNone);
  broker_.static_values["remote.log.storage.system.enable"] = "true";
  EXPECT_EQ(set("log.remote.copy.lag.bytes", "101"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("log.remote.copy.lag.ms", "604800000"), ErrorCode::kNone);
  EXPECT_EQ(set("log.remote.copy.lag.ms", "604800001"), ErrorCode::kInvalidRequest);
  current_["log.remote.copy.lag.bytes"] = "101";
  EXPECT_EQ(set("log.retention.ms", "5"), ErrorCode::kNone);
}

TEST_F(ConfigChangeTest, ThreadCountsGoFromHalfToDoubleOfWhatIsInForce) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  const auto set = [&](const char* value) {
    return Code({Change(kSet, "num.io.threads", value)}, kBroker);
  };
  current_.clear();
  beside_ = {{"num.io.threads", "16"}};
  EXPECT_EQ(set("32"), ErrorCode::kNone);
  EXPECT_EQ(set("7"), ErrorCode::kInvalidRequest);
  current_ = {{"num.io.threads", "32"}};
  EXPECT_EQ(set("64"), ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kDelete, "num.io.threads", std::nullopt)}, kBroker), ErrorCode::kNone);
  beside_ = {};
  EXPECT_EQ(Code({Change(kDelete, "num.io.threads", std::nullopt)}, kBroker),
            UsableCores() < 16 ? ErrorCode::kInvalidRequest : ErrorCode::kNone);  // to the default
  name_ = "";
  current_ = {};
  beside_ = {{"num.io.threads", "32"}};
  EXPECT_EQ(set("1000"), ErrorCode::kNone);  // the broker's own stays in force
}

TEST_F(ConfigChangeTest, SettingsThatActTogetherAreCheckedTogether) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  const ErrorCode refused = ErrorCode::kInvalidRequest;
  current_.clear();
  EXPECT_EQ(Code({Change(kSet, "max.connections", "5")}, kBroker), ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "max.connections", "0")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "max.connection.creation.rate", "0")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "max.connections.per.ip", "0")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "max.connections.per.ip", "0"),
                  Change(kSet, "max.connections.per.ip.overrides", "127.0.0.1:3")},
                 kBroker),
            ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "max.connections.per.ip.overrides", "a:b")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "log.cleaner.threads", "0")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "log.cleaner.dedupe.buffer.size", "1048576")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "log.cleaner.dedupe.buffer.size", "1048577")}, kBroker),
            ErrorCode::kNone);
  EXPECT_EQ(Code({Change(kSet, "log.cleaner.threads", "2"),
                  Change(kSet, "log.cleaner.dedupe.buffer.size", "1572864")},
                 kBroker),
            refused);
  EXPECT_EQ(Code({Change(kSet, "cordoned.log.dirs", "/nowhere")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "metric.reporters", "no.such.Class")}, kBroker), refused);
  EXPECT_EQ(Code({Change(kSet, "leader.replication.throttled.rate", "-1")}, kBroker), refused);
}

TEST_F(ConfigChangeTest, WhatIsOneBrokersOwnCannotBeADefaultForAll) {
  constexpr auto kBroker = ConfigResourceType::kBroker;
  const std::vector<ConfigChange> mechanisms{Change(kSet, "sasl.enabled.mechanisms", "PLAIN")};
  current_.clear();
  EXPECT_EQ(Code(mechanisms, kBroker), ErrorCode::kNone);
  name_ = "";
  EXPECT_EQ(Code(mechanisms, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "ssl.client.auth", "none")}, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "cordoned.log.dirs", "")}, kBroker), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Code({Change(kSet, "log.retention.ms", "5")}, kBroker), ErrorCode::kNone);
  name_ = "1";  // and this is one listener's own
  EXPECT_EQ(Code({Change(kSet, "ssl.keystore.location", "/k")}, kBroker),
            ErrorCode::kInvalidRequest);
}

TEST_F(ConfigChangeTest, SubscriptionsOfClientMetricsAreCheckedAsKafkaDoes) {
  constexpr auto kMetrics = ConfigResourceType::kClientMetrics;
  current_.clear();
  const auto set = [&](const char* name, const char* value) {
    return Code({Change(kSet, name, value)}, kMetrics);
  };
  for (const char* interval : {"100", "3600000"}) {
    EXPECT_EQ(set("interval.ms", interval), ErrorCode::kNone);
  }
  for (const char* interval : {"99", "3600001"}) {
    EXPECT_EQ(set("interval.ms", interval), ErrorCode::kInvalidRequest);
  }
  EXPECT_EQ(set("interval.ms", "x"), ErrorCode::kInvalidConfig);
  EXPECT_EQ(set("no.such", "x"), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("metrics", "*"), ErrorCode::kNone);
  for (const char* match : {"", "client_id=a.*,client_software_name=b", " client_id = a "}) {
    EXPECT_EQ(set("match", match), ErrorCode::kNone) << match;
  }
  for (const char* match : {"zork=1", "client_id=[", "client_id", "client_id=a=b"}) {
    EXPECT_EQ(set("match", match), ErrorCode::kInvalidConfig) << match;
  }
  EXPECT_EQ(Code({Change(kAppend, "metrics", "a.b")}, kMetrics), ErrorCode::kInvalidConfig);
}

TEST_F(ConfigChangeTest, ReplacingDropsWhatIsNotNamed) {
  const std::vector<NamedConfig> configs{{"segment.bytes", "1048576"}};
  EXPECT_EQ(*Replace({}, configs), (ConfigMap{{"segment.bytes", "1048576"}}));
}

// What a topic was cloned from does not change afterwards; a tool that writes back all that it has
// read must not stumble over it.
TEST_F(ConfigChangeTest, CreationSettingsStayOrGoButDoNotChange) {
  const ConfigMap current{{"gneiss.clone.source", "orders"}};
  const std::vector<NamedConfig> same{{"gneiss.clone.source", "orders"}, {"retention.ms", "7"}};
  EXPECT_TRUE(Replace(current, same));
  EXPECT_TRUE(Replace(current, {}));
  EXPECT_FALSE(Replace({}, same));
  const std::vector<NamedConfig> other{{"gneiss.clone.source", "payments"}};
  EXPECT_FALSE(Replace(current, other));
}

TEST_F(ConfigChangeTest, ANewTopicsConfigsAreCheckedAndMayNotBeNull) {
  const auto create = [this](const NamedConfig& config) {
    return ConfigsOfNewTopic(std::vector<NamedConfig>{config}, broker_);
  };
  EXPECT_EQ(create({"retention.ms", "7"})->size(), 1u);
  EXPECT_EQ(create({"retention.ms", std::nullopt}).error().code, ErrorCode::kInvalidConfig);
  EXPECT_EQ(create({"nope", "7"}).error().code, ErrorCode::kInvalidConfig);
}

TEST_F(ConfigChangeTest, ATopicsLagsAgreeWithThoseOfTheBrokersFile) {
  broker_.static_values["log.cleaner.max.compaction.lag.ms"] = "3600000";
  const auto create = [this](const char* lag) {
    return ConfigsOfNewTopic(std::vector<NamedConfig>{{"min.compaction.lag.ms", lag}}, broker_);
  };
  EXPECT_TRUE(create("3600000"));
  EXPECT_EQ(create("7200000").error().code, ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(kSet, "min.compaction.lag.ms", "7200000")}), ErrorCode::kInvalidConfig);
  EXPECT_EQ(Code({Change(kSet, "min.compaction.lag.ms", "7200000"),
                  Change(kSet, "max.compaction.lag.ms", "7200000")}),
            ErrorCode::kNone);
}

}  // namespace
}  // namespace gneiss::server
