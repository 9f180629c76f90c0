// SPDX-License-Identifier: Apache-2.0
#include "server/tools/rdkafka_client.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include <sys/mman.h>
#include <unistd.h>

#include "server/tools/client_settings.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

// Older releases of librdkafka send the issuers of a certificate only if it comes from a file. This
// one is in memory, and lives as long as the process.
void MoveChainToFile(Settings& settings) {
  const auto chain = settings.extract("ssl.certificate.pem");
  if (chain.empty()) return;
  const std::string& text = chain.mapped();
  const int file = ::memfd_create("certificates", MFD_CLOEXEC);
  if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text)) {
    throw Failure("java.io.IOException", "no file for the certificate chain");
  }
  settings["ssl.certificate.location"] = "/proc/self/fd/" + std::to_string(file);
}

void OnLog(const rd_kafka_t*, int, const char*, const char* text) {
  Log(LogLevel::kWarn, text, "org.apache.kafka.clients.NetworkClient");
}

}  // namespace

RdKafka MakeClient(rd_kafka_type_t type, const Settings& java_settings, const ClientHooks& hooks) {
  std::vector<std::string> unused;
  Settings settings = ForRdKafka(java_settings, unused);
  MoveChainToFile(settings);
  constexpr std::size_t kErrorBytes = 512;
  std::array<char, kErrorBytes> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  const auto fail = [&] {
    rd_kafka_conf_destroy(conf);
    throw Failure("org.apache.kafka.common.config.ConfigException", error.data());
  };
  for (const auto& [name, value] : settings) {
    const rd_kafka_conf_res_t result =
        rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error.data(), error.size());
    if (result == RD_KAFKA_CONF_UNKNOWN) unused.push_back(name);
    if (result == RD_KAFKA_CONF_INVALID) fail();
  }
  if (!unused.empty()) {
    Log(LogLevel::kWarn,
        "These configurations '[" + Join(unused, ", ") + "]' were supplied but are not used yet.",
        "org.apache.kafka.common.config.AbstractConfig");
  }
  rd_kafka_conf_set_log_cb(conf, OnLog);
  rd_kafka_conf_set_opaque(conf, hooks.opaque);
  if (hooks.on_delivery != nullptr) rd_kafka_conf_set_dr_msg_cb(conf, hooks.on_delivery);
  rd_kafka_t* client = rd_kafka_new(type, conf, error.data(), error.size());
  if (client == nullptr) fail();
  return RdKafka(client);
}

Failure FailureOf(rd_kafka_resp_err_t error) {
  switch (error) {  // those that come from the client itself are below zero
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
    case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT:
      return TimedOut(rd_kafka_err2str(error));
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      return Failure::Of(ToWire(protocol::ErrorCode::kUnknownTopicOrPartition));
    default:
      break;
  }
  if (error > 0) return Failure::Of(static_cast<std::int16_t>(error));
  return {"org.apache.kafka.common.KafkaException", rd_kafka_err2str(error)};
}

}  // namespace gneiss::tools
