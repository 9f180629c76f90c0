// SPDX-License-Identifier: Apache-2.0
#include "server/tools/client_settings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/config/config_providers.h"
#include "server/net/client/client_properties.h"
#include "server/tools/options.h"
#include "server/tools/properties.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

struct Renamed {
  std::string_view java;
  std::string_view here;
};
constexpr Renamed kRenamed[] = {
    {"send.buffer.bytes", "socket.send.buffer.bytes"},
    {"receive.buffer.bytes", "socket.receive.buffer.bytes"},
    {"max.request.size", "message.max.bytes"},
    {"fetch.max.wait.ms", "fetch.wait.max.ms"},
    {"delivery.timeout.ms", "message.timeout.ms"},

};

// Of no use outside of a JVM, or always so in librdkafka: not worth a warning.
constexpr std::string_view kSilent[] = {
    "allow.auto.create.topics", "client.dns.lookup",  "group.protocol",
    "key.deserializer",         "key.serializer",     "max.block.ms",
    "max.poll.records",         "value.deserializer", "value.serializer",

};

std::string OneOf(std::string_view value, std::string_view name, std::string_view otherwise) {
  return std::string(value == name ? otherwise : value);
}

// Java's classes of assignors by the names of their strategies.
std::string Assignors(const std::string& classes) {
  std::vector<std::string> names;
  for (const std::string_view name : Split(classes, ',')) {
    if (name.ends_with("RoundRobinAssignor")) {
      names.emplace_back("roundrobin");
    } else if (name.ends_with("CooperativeStickyAssignor")) {
      names.emplace_back("cooperative-sticky");
    } else {
      names.emplace_back(name.ends_with("Assignor") ? "range" : TrimWhitespace(name));
    }
  }
  // Cooperative members and others do not go together, and Java's default names both.
  if (names.size() > 1) std::erase(names, "cooperative-sticky");
  return Join(names, ",");
}

void AddCredentials(const Settings& java, Settings& settings) {
  const server::SaslLogin login = ValueOrThrow(server::ReadClientCredentials(java));
  if (login.user.empty() && !login.by_token) return;  // librdkafka says if its mechanism needs one
  if (login.by_token) {
    throw Failure("org.apache.kafka.common.config.ConfigException",
                  "tokenauth=true: this tool cannot authenticate with a delegation token");
  }
  settings["sasl.username"] = login.user;
  settings["sasl.password"] = login.password;
}

}  // namespace

Settings ResolveClientSettings(const Settings& given) {
  Result<Settings> settings = server::ResolveVariables(given);
  if (!settings) {
    throw ConfigFailure({Errc::kInvalidArgument, "config.providers: " + settings.error().detail});
  }
  std::erase_if(*settings,
                [](const auto& one) { return one.first.starts_with("config.providers"); });
  for (auto& [name, value] : *settings) value = std::string(TrimWhitespace(value));
  return std::move(*settings);
}

Settings ForRdKafka(const Settings& java_settings, std::vector<std::string>& unused) {
  const Settings java = ResolveClientSettings(java_settings);
  const server::SecurityProtocol protocol = ValueOrThrow(server::ReadClientProtocol(java));
  Settings settings;
  for (const auto& [name, value] : java) {
    if (std::ranges::count(kSilent, name) > 0 || name.starts_with("ssl.truststore.") ||
        name.starts_with("ssl.keystore.") || name == "sasl.jaas.config") {
      continue;
    }
    const auto renamed = std::ranges::find(kRenamed, name, &Renamed::java);
    if (renamed != std::end(kRenamed)) {
      settings[std::string(renamed->here)] = value;
    } else if (name == "buffer.memory") {
      constexpr std::int64_t kKilo = 1024;
      settings["queue.buffering.max.kbytes"] =
          std::to_string(std::max<std::int64_t>(1, ParseLong(value).value_or(0) / kKilo));
    } else if (name == "partition.assignment.strategy") {
      settings[name] = Assignors(value);
    } else if (name == "auto.offset.reset") {
      settings[name] = OneOf(value, "none", "error");
    } else if (name == "ssl.endpoint.identification.algorithm") {
      settings[name] = OneOf(value, "", "none");
    } else if (name.find("interceptor") != std::string::npos || name.ends_with(".class") ||
               name.starts_with("metrics.")) {
      unused.push_back(name);
    } else {
      settings[name] = value;
    }
  }
  if (UsesTls(protocol)) settings.merge(ValueOrThrow(server::ReadClientStoresAsPem(java)));
  if (UsesSasl(protocol)) AddCredentials(java, settings);
  return settings;
}

}  // namespace gneiss::tools
