// SPDX-License-Identifier: Apache-2.0
#include "server/tools/metadata_client.h"

#include <algorithm>

namespace gneiss::tools {

Result<server::PeerConnection*> MetadataClient::AnyBroker(std::chrono::milliseconds wait_max) {
  if (connection_) return connection_.get();
  const auto& [host, port] = addresses_[attempt_++ % addresses_.size()];
  GNEISS_ASSIGN_OR_RETURN(connection_, connector_.Connect(host, port, wait_max));
  return connection_.get();
}

void MetadataClient::Disconnect() {
  connection_.reset();
  fetches_ = 0;
}

Result<protocol::MetadataResponse> MetadataClient::Fetch(const client::Metadata& call,
                                                         std::chrono::milliseconds wait_max) {
  constexpr int kFetchesPerBroker = 5;
  if (fetches_ == kFetchesPerBroker) Disconnect();
  GNEISS_ASSIGN_OR_RETURN(server::PeerConnection* const connection, AnyBroker(wait_max));
  ++fetches_;
  const std::chrono::milliseconds usual = connection->timeout();
  connection->set_timeout(std::min(usual, wait_max));
  auto response = connection->Call(call);
  connection->set_timeout(usual);
  if (response && (response->error_code != 0 || response->brokers.empty())) {
    response = Fail(Errc::kNotFound, "the broker has no cluster metadata yet");
  }
  if (!response) {
    Disconnect();
    ThrowIfUnsupported(response.error());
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
