// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/metadata/scram_credential.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// Certificates and passwords as well-known images of Kafka are given them. `root`: of the file
// system. Errors are sentences for an operator.

// Apache Kafka and Confluent: ssl.keystore.filename and ssl.keystore.credentials are names of files
// in /etc/kafka/secrets, the second with the password. They become ssl.keystore.location and
// ssl.keystore.password, and so do those of the key and the trust store.
Status OpenSecrets(const std::filesystem::path& root, ConfigMap& settings);

// Bitnami: KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS are the users of each listener with SASL,
// unless there is a kafka_jaas.conf beside the settings; key stores lie in a folder of their own.
// What `settings` say already stays, but for the name of such a file. Without a listener with SASL
// the users mean nothing.
Status AddBitnamiSecrets(const ConfigMap& variables, const std::filesystem::path& root,
                         ConfigMap& settings);
// The same users, for a new data directory, where `settings` enable SCRAM.
Result<std::vector<ScramUser>> BitnamiScramUsers(const ConfigMap& variables,
                                                 const ConfigMap& settings);

// The key stores and the first user, for Bitnami's producer.properties and consumer.properties.
ConfigMap BitnamiClientSettings(const ConfigMap& variables, const ConfigMap& settings);

// The variables for TLS and SASL that no listener of `settings` has a use for.
std::vector<std::string> UnusedSecretVariables(const ConfigMap& variables,
                                               const ConfigMap& settings);

}  // namespace gneiss::server
