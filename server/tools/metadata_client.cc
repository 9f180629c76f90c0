// SPDX-License-Identifier: Apache-2.0
#include "server/tools/metadata_client.h"

#include <algorithm>

namespace gneiss::tools {

protocol::MetadataRequest MetadataRequestFor(const std::optional<std::vector<std::string>>& topics,
                                             bool allow_auto_topic_creation) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = allow_auto_topic_creation;
  request.topics.reset();
  if (!topics) return request;
  auto& requested = request.topics.emplace();
  for (const std::string& name : *topics) requested.push_back({.topic_id = {}, .name = name});
  return request;
}

Result<BrokerConnection*> MetadataClient::AnyBroker(std::chrono::milliseconds wait_max) {
  if (connection_) return &*connection_;
  const auto& [host, port] = addresses_[attempt_++ % addresses_.size()];
  GNEISS_ASSIGN_OR_RETURN(BrokerConnection connection, connector_.Connect(host, port, wait_max));
  return &connection_.emplace(std::move(connection));
}

void MetadataClient::Disconnect() {
  connection_.reset();
  fetches_ = 0;
}

Result<protocol::MetadataResponse> MetadataClient::Fetch(
    const std::optional<std::vector<std::string>>& topics, bool allow_auto_topic_creation,
    std::chrono::milliseconds wait_max) {
  constexpr int kFetchesPerBroker = 5;
  if (fetches_ == kFetchesPerBroker) Disconnect();
  GNEISS_ASSIGN_OR_RETURN(BrokerConnection* const connection, AnyBroker(wait_max));
  ++fetches_;
  const std::chrono::milliseconds usual = connection->client().timeout();
  connection->client().set_timeout(std::min(usual, wait_max));
  auto response = connection->Call<protocol::MetadataResponse>(
      MetadataRequestFor(topics, allow_auto_topic_creation));
  connection->client().set_timeout(usual);
  if (response && (response->error_code != 0 || response->brokers.empty())) {
    response = Fail(Errc::kNotFound, "the broker has no cluster metadata yet");
  }
  if (!response) {
    Disconnect();
    return response;
  }
  addresses_ = connector_.bootstrap_servers();
  for (const auto& broker : response->brokers) {
    ServerAddress address(broker.host, broker.port);
    if (std::ranges::count(addresses_, address) == 0) addresses_.push_back(std::move(address));
  }
  return response;
}

}  // namespace gneiss::tools
