// SPDX-License-Identifier: Apache-2.0
// Our reading of settings behind the lines of text that the README describes.
#include <algorithm>
#include <charconv>
#include <iostream>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/broker_config_parser.h"
#include "server/config/config_change.h"
#include "server/config/config_schema.h"
#include "server/config/properties_file.h"
#include "server/tools/client_keys.h"
#include "server/tools/failure.h"

namespace {

using namespace gneiss;          // NOLINT: a program of one file
using namespace gneiss::server;  // NOLINT

// One node that is broker and controller, with nothing set that it need not have.
ConfigMap PlainBroker() {
  return {{"process.roles", "broker,controller"},
          {"node.id", "1"},
          {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
          {"controller.listener.names", "CONTROLLER"},
          {"controller.quorum.voters", "1@127.0.0.1:9093"}};
}

std::string FromHex(std::string_view digits) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < digits.size(); i += 2) {
    unsigned char byte = 0;
    std::from_chars(digits.data() + i, digits.data() + i + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string Decoded(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const bool is_escape = text.front() == '%';
    decoded += is_escape ? FromHex(text.substr(1, 2)) : std::string(1, text.front());
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return decoded;
}

std::string Encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (c > ' ' && c < 0x7f && c != '%' && c != '=') {
      encoded += c;
    } else {
      const auto byte = static_cast<unsigned char>(c);
      encoded += '%';
      encoded += "0123456789ABCDEF"[byte >> 4];
      encoded += "0123456789ABCDEF"[byte & 15];
    }
  }
  return encoded;
}

ConfigMap Settings(std::span<const std::string_view> words) {
  ConfigMap settings;
  for (const std::string_view word : words) {
    const std::size_t equals = word.find('=');
    settings[Decoded(word.substr(0, equals))] = Decoded(word.substr(equals + 1));
  }
  return settings;
}

// The setting that the first word names, as DescribeConfigs tells it.
std::string Shown(const ConfigMap& settings, const ConfigKey* key) {
  if (key == nullptr) return "taken ";
  if (IsSensitive(*key)) return "taken [hidden]";
  return "taken " + Encoded(CanonicalConfigValue(*key, settings.at(std::string(key->name))));
}

std::string NameIn(std::string_view word) { return Decoded(word.substr(0, word.find('='))); }

std::string Refused(std::string_view why) { return "refused " + Encoded(why); }

std::string AnswerBroker(std::span<const std::string_view> words) {
  ConfigMap settings = Settings(words);
  settings.merge(PlainBroker());
  const Result<ParsedBrokerConfig> parsed = ParseBrokerConfig(settings);
  if (!parsed) return Refused(parsed.error().detail);
  ConfigMap shown = parsed->config.static_values;
  shown["listeners"] = settings["listeners"];  // it shows those that it has, none of a controller
  return Shown(shown, FindBrokerKey(NameIn(words[0])));
}

std::string AnswerTopic(std::span<const std::string_view> words) {
  std::vector<NamedConfig> configs;
  for (const auto& [name, value] : Settings(words)) configs.push_back({name, value});
  const ConfigResult<ConfigMap> topic = ConfigsOfNewTopic(configs, BrokerConfig());
  if (!topic) return Refused(topic.error().message);
  return Shown(*topic, FindTopicKey(NameIn(words[0])));
}

std::string AnswerFile(std::string_view hex) {
  const Result<ConfigMap> settings = ParseProperties(FromHex(hex));
  if (!settings) return Refused(settings.error().detail);
  std::string text;
  for (const auto& [name, value] : *settings) {
    if (name.empty()) continue;
    text += (text.empty() ? "" : " ") + Encoded(name) + "=" + Encoded(value);
  }
  return "taken " + text;
}

std::optional<tools::ClientKind> ClientKindNamed(std::string_view kind) {
  if (kind == "admin") return tools::ClientKind::kAdmin;
  if (kind == "producer") return tools::ClientKind::kProducer;
  if (kind == "consumer") return tools::ClientKind::kConsumer;
  return std::nullopt;
}

// A refusal only counts if it names one of the given settings.
std::string AnswerClient(tools::ClientKind kind, std::span<const std::string_view> words) {
  ConfigMap settings = Settings(words);
  const std::string name = NameIn(words[0]);
  if (words[0].ends_with("=?")) settings.erase(name);
  settings.emplace("bootstrap.servers", "127.0.0.1:9092");
  try {
    const tools::ClientConfig config(kind, settings);
    const tools::ClientKeys keys = tools::ClientKeysOf(kind);
    return Shown({{name, config.String(name)}}, keys.contains(name) ? &keys.at(name) : nullptr);
  } catch (const tools::Failure& failure) {
    const bool is_named = std::ranges::any_of(
        words, [&](std::string_view word) { return failure.message().contains(NameIn(word)); });
    return (is_named ? "" : "unnamed ") + Refused(failure.message());
  }
}

std::span<const ConfigKey> ServerKeysOf(std::string_view kind) {
  if (kind == "topic") return TopicKeys();
  return kind == "group" ? GroupKeys() : BrokerKeys();
}

std::vector<ConfigKey> KeysOf(std::string_view kind) {
  const std::optional<tools::ClientKind> client = ClientKindNamed(kind);
  if (!client) return {ServerKeysOf(kind).begin(), ServerKeysOf(kind).end()};
  std::vector<ConfigKey> keys;
  for (const auto& [name, key] : tools::ClientKeysOf(*client)) keys.push_back(key);
  return keys;
}

std::string_view TypeName(ConfigType type) {
  constexpr std::string_view kNames[] = {"UNKNOWN", "BOOLEAN", "STRING", "INT",   "SHORT",
                                         "LONG",    "DOUBLE",  "LIST",   "CLASS", "PASSWORD"};
  return kNames[static_cast<std::size_t>(type)];
}

std::string AnswerKeys(std::string_view kind) {
  std::string text = "taken";
  for (const ConfigKey& key : KeysOf(kind)) {
    text += " " + std::string(key.name) + "=" + std::string(TypeName(key.type));
    if (key.default_value) text += ":" + Encoded(*key.default_value);
  }
  return text;
}

std::string AnswerBounds(std::string_view kind) {
  std::string text = "taken";
  for (const ConfigKey& key : KeysOf(kind)) {
    text += " " + std::string(key.name) + "=" + Encoded(key.allowed);
  }
  return text;
}

std::string Answer(const std::vector<std::string_view>& words) {
  const std::span rest = std::span(words).subspan(1);
  if (const auto client = ClientKindNamed(words[0])) return AnswerClient(*client, rest);
  if (words[0] == "broker") return AnswerBroker(rest);
  if (words[0] == "topic") return AnswerTopic(rest);
  if (words[0] == "file") return AnswerFile(words.back());
  if (words[0] == "text") return "taken " + Encoded(ReplaceInvalidUtf8(FromHex(words[1])));
  return words[0] == "keys" ? AnswerKeys(words[1]) : AnswerBounds(words[1]);
}

}  // namespace

int main() {
  std::string line;
  while (std::getline(std::cin, line)) std::cout << Answer(Split(line, ' ')) << std::endl;
  return 0;
}
