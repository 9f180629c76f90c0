// SPDX-License-Identifier: Apache-2.0
#include "server/tools/client_settings.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <string_view>
#include <utility>

#include "server/base/text.h"
#include "server/config/config_providers.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

struct LibrdkafkaName {
  const char* librdkafka = "";
  const char* java = "";
  bool overrides = false;  // because the console producer always sets Java's name
};
constexpr LibrdkafkaName kLibrdkafkaNames[] = {
    {"compression.codec", "compression.type"},
    {"compression.level", "compression.gzip.level"},
    {"compression.level", "compression.lz4.level"},
    {"compression.level", "compression.zstd.level"},
    {"fetch.message.max.bytes", "max.partition.fetch.bytes"},
    {"fetch.wait.max.ms", "fetch.max.wait.ms"},
    {"max.in.flight", "max.in.flight.requests.per.connection"},
    {"message.max.bytes", "max.request.size"},
    {"message.send.max.retries", "retries"},
    {"metadata.broker.list", "bootstrap.servers"},
    {"queue.buffering.max.kbytes", "buffer.memory", true},
    {"queue.buffering.max.ms", "linger.ms", true},
    {"request.required.acks", "acks", true},
    {"sasl.mechanisms", "sasl.mechanism"},
    {"socket.timeout.ms", "request.timeout.ms"},
    {"topic.metadata.refresh.interval.ms", "metadata.max.age.ms"},
    {"message.timeout.ms", "delivery.timeout.ms"},  // last: it depends on others
};

void WarnOfClientSetting(const std::string& message) {
  Log(LogLevel::kWarn, message, "org.apache.kafka.common.config.AbstractConfig");
}

// Converts the unit of a number, and clamps it to what Java's cross-checks allow.
std::string InJavaRange(const ClientKeys& keys, const Settings& settings, std::string_view java,
                        const std::string& value) {
  const std::optional<std::int32_t> number = server::ParseNumber<std::int32_t>(value);
  if (!number) return value;
  if (java == "buffer.memory") return std::to_string(std::int64_t{*number} * 1024);
  if (java.starts_with("max.in.flight")) return std::to_string(std::min(*number, 5));
  if (java != "delivery.timeout.ms") return value;
  if (*number == 0) return std::to_string(std::numeric_limits<std::int32_t>::max());
  std::int64_t least = 0;
  for (const char* name : {"linger.ms", "request.timeout.ms"}) {
    const std::string part = ValueOf(settings, name, keys.at(name).default_value.value_or(""));
    least += server::ParseJavaNumber<std::int32_t>(part).value_or(0);
  }
  return std::to_string(std::max<std::int64_t>(*number, least));
}

std::string JavaAssignorClass(std::string_view name) {
  const std::string package = "org.apache.kafka.clients.consumer.";
  if (name == "range") return package + "RangeAssignor";
  if (name == "roundrobin") return package + "RoundRobinAssignor";
  return name == "cooperative-sticky" ? package + "CooperativeStickyAssignor" : std::string(name);
}

std::string JavaResetStrategy(const std::string& name) {
  if (name == "smallest" || name == "beginning") return "earliest";
  if (name == "largest" || name == "end") return "latest";
  return name == "error" ? "none" : name;
}

std::string SubstituteVariables(Settings providers, const std::string& name,
                                const std::string& value) {
  providers[name] = value;
  bool lacks_file = false;
  const auto resolved = server::ResolveVariables(providers, [&](const std::filesystem::path& file) {
    std::error_code ignored;
    lacks_file = !std::filesystem::exists(file, ignored);
    return Status();
  });
  if (resolved) return resolved->at(name);
  const std::string message = "config.providers: " + resolved.error().detail;
  if (lacks_file) throw InvalidClientConfig(message);
  WarnOfClientSetting(message);
  return value;
}

}  // namespace

Failure InvalidClientConfig(std::string message) {
  return ConfigFailure({Errc::kInvalidArgument, std::move(message)});
}

Settings ResolveClientSettings(const Settings& given) {
  Settings providers = given;
  std::erase_if(providers,
                [](const auto& one) { return !one.first.starts_with("config.providers"); });
  providers = ValueOrThrow(server::ResolveVariables(providers));
  Settings settings;
  for (const auto& [name, value] : given) {
    settings[name] = TrimWhitespace(SubstituteVariables(providers, name, value));
  }
  return settings;
}

void TranslateLibrdkafkaSettings(const ClientKeys& keys, Settings& settings) {
  for (const auto& [librdkafka, java, overrides] : kLibrdkafkaNames) {
    if (!settings.contains(librdkafka) || !keys.contains(java)) continue;
    if (settings.contains(java) && !overrides) continue;
    const std::string value = InJavaRange(keys, settings, java, settings.at(librdkafka));
    if (const Status valid = server::CheckConfigValue(keys.at(java), value)) {
      settings[java] = value;
    } else {
      WarnOfClientSetting(std::string(librdkafka) + " is ignored: " + valid.error().detail);
    }
  }
  for (auto& [name, value] : settings) {
    if (name == "auto.offset.reset") value = JavaResetStrategy(value);
    if (name == "partition.assignment.strategy") {
      value = Join(server::SplitList(value), ",", JavaAssignorClass);
    }
  }
}

}  // namespace gneiss::tools
