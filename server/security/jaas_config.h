// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server {

// One login module of a JAAS text, with its options.
struct JaasEntry {
  std::string module;  // "org.apache.kafka.common.security.plain.PlainLoginModule"
  std::map<std::string, std::string> options;
};

// Reads the value of sasl.jaas.config:
//   org.apache.kafka.common.security.plain.PlainLoginModule required
//     username="admin" password="..." user_admin="..." user_alice="...";
// Errors are ends of sentences for an operator, and repeat no value: it may be a password.
// Threads: any.
Result<std::vector<JaasEntry>> ParseJaasConfig(std::string_view text);

// Reads a file as java.security.auth.login.config names it: NAME { entries }; for several names.
Result<std::map<std::string, std::vector<JaasEntry>>> ParseJaasFile(std::string_view text);

// The value of -Dname=value among Java's options; or "".
std::string JavaPropertyIn(const std::string& java_options, std::string_view name);

// The file that Java's options, as in KAFKA_OPTS, name by -Djava.security.auth.login.config; or "".
std::string JaasFileIn(const std::string& java_options);

}  // namespace gneiss::server
