// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/calls/produce.h"

#include <utility>

namespace gneiss::client {

std::int16_t Produce::version_max() const { return VersionMaxFor(partitions, /*last_by_name=*/12); }

Produce::Request Produce::Build(std::int16_t /*version*/) const {
  Request request;
  request.transactional_id = transactional_id;
  request.acks = acks;
  request.timeout_ms = timeout_ms;
  for (const Partition* partition : SortedByTopic(partitions)) {
    TopicEntryFor(request.topic_data, *partition)
        .partition_data.push_back(
            {partition->tp.partition.value(), wire::Records(partition->batch)});
  }
  return request;
}

Produce::Reply Produce::Read(Response response, std::int16_t /*version*/) const {
  using Topic = Response::TopicProduceResponse;
  return {InOrderOf(partitions, response.responses, &Topic::partition_responses, &Topic::name,
                    &Produced::index),
          response.throttle_time_ms};
}

std::optional<std::string> ErrorMessageOf(const Produce::Produced& result) {
  const bool has_own =
      !result.record_errors.empty() && result.record_errors[0].batch_index_error_message;
  return has_own ? result.record_errors[0].batch_index_error_message : result.error_message;
}

}  // namespace gneiss::client
