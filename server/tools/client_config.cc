// SPDX-License-Identifier: Apache-2.0
#include "server/tools/client_config.h"

#include <algorithm>
#include <limits>
#include <string_view>

#include "server/base/text.h"
#include "server/net/client/client_properties.h"
#include "server/tools/client_settings.h"
#include "server/tools/properties.h"
#include "server/tools/time_text.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kCaseInsensitiveClientKeys[] = {"buffer.memory.allocation.strategy",
                                                           "group.protocol",
                                                           "metadata.recovery.strategy",
                                                           "sasl.oauthbearer.assertion.algorithm",
                                                           "security.protocol",
                                                           "share.acknowledgement.mode",
                                                           "share.acquire.mode"};

// These return why a value is invalid, or "".

std::string ChoiceFault(const server::ConfigKey& key, std::string_view value) {
  const bool any_case = server::IsAmong(kCaseInsensitiveClientKeys, key.name);
  const std::vector<std::string_view> choices = Split(key.allowed, '|');
  const auto matches = [&](std::string_view choice) {
    return any_case ? server::EqualsIgnoringCase(choice, value) : choice == value;
  };
  if (std::ranges::any_of(choices, matches)) return "";
  return std::string("String must be one of") + (any_case ? " (case insensitive): " : ": ") +
         Join(choices, ", ");
}

std::string InstanceIdFault(std::string_view id) {
  constexpr std::size_t kLengthMax = 249;
  const bool is_valid =
      !id.empty() && id.size() <= kLengthMax && id != "." && id != ".." &&
      LowerCase(id).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == id.npos;
  return is_valid ? "" : "it must be 1 to 249 of the characters a-z A-Z 0-9 . _ -";
}

std::string ClientTextFault(const server::ConfigKey& key, const std::string& value) {
  if (!key.allowed.empty()) return ChoiceFault(key, value);
  if (key.name == "group.instance.id") return InstanceIdFault(value);
  if (key.name == "transactional.id" && value.empty()) return "String must be non-empty";
  if (key.type == server::ConfigType::kClass && !value.starts_with("org.apache.kafka.")) {
    return "Class " + server::Quotable(value) + " could not be found. Custom classes need a JVM.";
  }
  if (key.name == "auto.offset.reset" && value != "earliest" && value != "latest" &&
      value != "none" && !ResetDurationOf(value)) {
    return "it must be earliest, latest, none or by_duration:PnDTnHnMn.nS";
  }
  return "";
}

std::string ParseClientValue(const server::ConfigKey& key, std::string value) {
  if (key.type == server::ConfigType::kString || key.type == server::ConfigType::kClass) {
    const std::string fault = ClientTextFault(key, value);
    if (fault.empty()) return value;
    throw InvalidClientConfig("Invalid value " + server::Quotable(value) + " for configuration " +
                              std::string(key.name) + ": " + fault);
  }
  if (key.name == "bootstrap.servers") {  // older Kafka releases skip empty elements
    std::vector<std::string_view> servers = server::SplitList(value);
    std::erase(servers, "");
    value = Join(servers, ",");
  }
  if (const Status valid = server::CheckConfigValue(key, value); !valid) {
    throw ConfigFailure(valid.error());
  }
  return server::CanonicalConfigValue(key, value);
}

}  // namespace

ClientConfig::ClientConfig(ClientKind kind, const Settings& given)
    : kind_(kind), given_(ResolveClientSettings(given)) {
  const ClientKeys keys = ClientKeysOf(kind);
  TranslateLibrdkafkaSettings(keys, given_);
  RefuseNearMisses(
      given_, {"acks", "auto.offset.reset", "enable.auto.commit", "enable.idempotence", "group.id",
               "isolation.level", "security.protocol", "transactional.id"});
  for (const auto& [name, key] : keys) {
    if (IsGiven(name)) {
      values_[name] = ParseClientValue(key, given_.at(name));
    } else if (key.default_value) {
      values_[name] = *key.default_value;
    }
  }
  ApplyCommonRules();
  if (kind == ClientKind::kProducer) ApplyProducerRules();
  if (kind == ClientKind::kConsumer) ApplyConsumerRules();
}

void ClientConfig::ApplyCommonRules() {
  if (kind_ != ClientKind::kAdmin && String("bootstrap.servers").empty()) {
    throw InvalidClientConfig("Missing required configuration \"bootstrap.servers\"");
  }
  if (UsesSasl(ValueOrThrow(server::ReadClientProtocol(given_))) &&
      String("sasl.mechanism").empty()) {
    throw InvalidClientConfig("sasl.mechanism must not be empty if security.protocol enables SASL");
  }
  if (IsGiven("reconnect.backoff.ms") && !IsGiven("reconnect.backoff.max.ms")) {
    values_["reconnect.backoff.max.ms"] = String("reconnect.backoff.ms");
  }
}

void ClientConfig::ApplyProducerRules() {
  constexpr std::int32_t kIdempotentInFlightMax = 5;
  if (String("acks") == "all") values_["acks"] = "-1";
  if (Bool("enable.idempotence")) {
    if (Int("max.in.flight.requests.per.connection") > kIdempotentInFlightMax) {
      throw InvalidClientConfig(
          "max.in.flight.requests.per.connection must be set to at most 5 unless "
          "enable.idempotence=false");
    }
    const bool is_possible = Int("retries") != 0 && Int("acks") == -1;
    if (!is_possible && IsGiven("enable.idempotence")) {
      throw InvalidClientConfig(std::string("Must set ") +
                                (Int("retries") == 0 ? "retries to non-zero" : "acks to all") +
                                " for the idempotent producer (enable.idempotence=true)");
    }
    if (!is_possible) values_["enable.idempotence"] = "false";
  }
  if (IsGiven("transactional.id") && !Bool("enable.idempotence")) {
    throw InvalidClientConfig("transactional.id needs enable.idempotence, acks=all and retries");
  }
  if (Bool("transaction.two.phase.commit.enable") && IsGiven("transaction.timeout.ms")) {
    throw InvalidClientConfig(
        "transaction.timeout.ms cannot be set when transaction.two.phase.commit.enable=true");
  }
}

void ClientConfig::ApplyConsumerRules() {
  if (!IsGiven("group.id")) {
    if (IsGiven("enable.auto.commit") && Bool("enable.auto.commit")) {
      throw KafkaError("InvalidConfigurationException",
                       "enable.auto.commit cannot be set to true without a group.id");
    }
    values_["enable.auto.commit"] = "false";
  }
  const std::string group_protocol = UpperCase(String("group.protocol"));
  std::vector<std::string> excluded = {"group.remote.assignor"};
  if (group_protocol == "CONSUMER") {
    excluded = {"partition.assignment.strategy", "heartbeat.interval.ms", "session.timeout.ms"};
  }
  excluded.emplace_back("share.acknowledgement.mode");
  excluded.emplace_back("share.acquire.mode");
  std::erase_if(excluded, [this](const std::string& key) { return ValueOf(given_, key).empty(); });
  if (excluded.empty()) return;
  throw InvalidClientConfig(Join(excluded, ", ") +
                            " cannot be set when group.protocol=" + group_protocol);
}

std::optional<std::string> ClientConfig::Find(const std::string& key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? std::nullopt : std::optional(found->second);
}

bool ClientConfig::Bool(const std::string& key) const {
  return server::ConfigBoolean(values_.at(key));
}

std::int32_t ClientConfig::Int(const std::string& key) const {
  return static_cast<std::int32_t>(Long(key));
}

std::int64_t ClientConfig::Long(const std::string& key) const {
  return server::ConfigInteger(values_.at(key));
}

std::vector<std::string> ClientConfig::List(const std::string& key) const {
  const std::vector<std::string_view> elements = server::SplitList(values_.at(key));
  return {elements.begin(), elements.end()};
}

std::chrono::milliseconds ClientConfig::Millis(const std::string& key) const {
  return std::chrono::milliseconds(
      std::clamp<std::int64_t>(Long(key), 0, std::numeric_limits<std::int32_t>::max()));
}

Backoff ClientConfig::RetryBackoff() const {
  constexpr std::chrono::milliseconds kMin{1};
  return {std::max(kMin, Millis("retry.backoff.ms")),
          std::max(kMin, Millis("retry.backoff.max.ms")), /*jitter=*/0.2};
}

std::optional<std::chrono::milliseconds> ResetDurationOf(const std::string& auto_offset_reset) {
  constexpr std::string_view kByDuration = "by_duration:";
  if (!auto_offset_reset.starts_with(kByDuration)) return std::nullopt;
  const auto duration = ParseDuration(auto_offset_reset.substr(kByDuration.size()));
  return duration && duration->count() >= 0 ? duration : std::nullopt;
}

}  // namespace gneiss::tools
