// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/queries.h"

#include <memory>

#include "bench/raw_load/multiplex.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"

namespace gneiss::bench {
namespace {

struct Query {
  std::string frame;
  std::function<std::int16_t(Connection&)> receive;  // returns an error code
};

template <class Response, class Request>
Query QueryOf(const Request& request) {
  auto receive = [last = std::string(), error = std::int16_t{0}](Connection& connection) mutable {
    const std::optional<Response> response = connection.ReceiveIfChanged<Response>(last);
    if (!response) return error;
    if (response->topics.empty() || response->topics[0].partitions.empty())
      Abort("a response lacks its partitions");
    error = 0;
    for (const auto& partition : response->topics[0].partitions) {
      if (partition.error_code != 0) error = partition.error_code;
    }
    return error;
  };
  return {RequestFrame(request), receive};
}

struct QueryClient {
  std::shared_ptr<Connection> connection;
  std::vector<Query> queries;
  std::size_t next = 0;

  bool Send(const Run& run) const {
    if (!run.IsActive()) return false;
    connection->Send(queries[next].frame);
    return true;
  }
  void Receive(Totals& totals) {
    RequireNoError(queries[next].receive(*connection), "query");
    next = (next + 1) % queries.size();
    ++totals.requests;
  }
};

Run::Task Repeat(const Query& query, const Endpoint& endpoint, std::size_t connections) {
  std::vector<QueryClient> clients;
  while (clients.size() < connections)
    clients.push_back({std::make_shared<Connection>(endpoint), {query}});
  return std::bind_front(Multiplex<QueryClient>, clients);
}

QueryClient GroupClient(const Leader& leader, const std::string& group) {
  protocol::OffsetCommitRequest commit;
  protocol::OffsetFetchRequest fetch;
  commit.group_id = fetch.group_id = group;
  auto& committed = commit.topics.emplace_back();
  auto& fetched = fetch.topics.emplace().emplace_back();
  committed.name = fetched.name = leader.topic;
  for (const Partition& partition : leader.partitions) {
    committed.partitions.emplace_back().partition_index = partition.index;
    fetched.partition_indexes.push_back(partition.index);
  }
  QueryClient client{
      std::make_shared<Connection>(FindCoordinator(leader.endpoint, Coordinator::kGroup, group)),
      {}};
  for (const std::int64_t offset : {1, 2}) {  // each commit changes something
    for (auto& partition : committed.partitions) partition.committed_offset = offset;
    client.queries.push_back(QueryOf<protocol::OffsetCommitResponse>(commit));
    client.queries.push_back(QueryOf<protocol::OffsetFetchResponse>(fetch));
  }
  Retry("OffsetCommit", [&] {  // until the coordinator has loaded
    client.connection->Send(client.queries[0].frame);
    return client.queries[0].receive(*client.connection);
  });
  return client;
}

}  // namespace

Run::Task MetadataQueries(const Leader& leader, std::size_t connections) {
  return Repeat(QueryOf<protocol::MetadataResponse>(TopicMetadataRequest(leader.topic)),
                leader.endpoint, connections);
}

Run::Task ListOffsetsQueries(const Leader& leader, std::size_t connections) {
  return Repeat(QueryOf<protocol::ListOffsetsResponse>(EndOffsetsRequest(leader)), leader.endpoint,
                connections);
}

Run::Task GroupOffsetQueries(const Leader& leader, std::size_t connections) {
  std::vector<QueryClient> clients;
  while (clients.size() < connections)
    clients.push_back(GroupClient(leader, "group-" + std::to_string(clients.size())));
  return std::bind_front(Multiplex<QueryClient>, clients);
}

}  // namespace gneiss::bench
