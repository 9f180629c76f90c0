// SPDX-License-Identifier: Apache-2.0
// Prints the schema of all settings, with tabs between the fields, for docs/settings.py.
#include <iostream>
#include <span>
#include <string_view>

#include "server/config/config_schema.h"
#include "server/config/console_keys.h"
#include "server/config/registry_keys.h"
#include "server/config/remote_keys.h"
#include "server/config/share_keys.h"
#include "server/config/storage_keys.h"

namespace {

void PrintKeys(std::string_view scope, std::span<const gneiss::server::ConfigKey> keys) {
  for (const gneiss::server::ConfigKey& key : keys) {
    std::cout << scope << '\t' << key.name << '\t' << static_cast<int>(key.type) << '\t'
              << key.default_value.value_or("") << '\t' << key.allowed << '\t'
              << (key.dynamic ? "yes" : "no") << '\t' << key.broker_name << '\t'
              << key.documentation << '\n';
  }
}

}  // namespace

int main() {
  PrintKeys("Topic", gneiss::server::TopicKeys());
  PrintKeys("Topic", gneiss::server::GneissTopicKeys());
  PrintKeys("Broker", gneiss::server::BrokerKeys());
  PrintKeys("Broker", gneiss::server::UpstreamKeys());
  PrintKeys("Broker", gneiss::server::GneissShareKeys());
  PrintKeys("Broker", gneiss::server::kConsoleKeys);
  PrintKeys("Broker", gneiss::server::kRegistryKeys);
  PrintKeys("Broker", gneiss::server::kRemoteKeys);
  PrintKeys("Broker", gneiss::server::kStorageKeys);
  PrintKeys("Group", gneiss::server::GroupKeys());
}
