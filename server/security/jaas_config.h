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
  bool is_required = true;  // its flag is required or requisite, not sufficient or optional
};

// Reads the value of sasl.jaas.config:
//   org.apache.kafka.common.security.plain.PlainLoginModule required
//     username="admin" password="..." user_admin="..." user_alice="...";
// Errors are ends of sentences for an operator, and repeat no value: it may be a password.
// Threads: any.
Result<std::vector<JaasEntry>> ParseJaasConfig(std::string_view text);

// Reads a file as java.security.auth.login.config names it: NAME { entries }; for several names.
Result<std::map<std::string, std::vector<JaasEntry>>> ParseJaasFile(std::string_view text);

// The value of -Dname=value among Java's options, else the JVM's own user.* value; or "".
std::string JavaPropertyIn(const std::string& java_options, std::string_view name);

// In a JAAS file, ${name} stands for a system property.
void ExpandJavaProperties(const std::string& java_options, std::string& value);

// The variables with options for a broker's JVM, in the order in which it gets them.
inline constexpr const char* kBrokerJavaVariables[] = {
    "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_JMX_OPTS",    "KAFKA_OPTS",       "EXTRA_ARGS",      "_JAVA_OPTIONS"};
// Their values in this process.
std::string JavaOptionsOfBroker();

// The file that Java's options, as in KAFKA_OPTS, name by -Djava.security.auth.login.config; or "".
std::string JaasFileIn(const std::string& java_options);

}  // namespace gneiss::server
