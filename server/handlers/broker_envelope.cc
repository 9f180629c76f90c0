// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/broker_envelope.h"

#include <utility>

#include "server/handlers/common/serve_envelope.h"

namespace gneiss::server {
namespace {

constexpr ApiKey kConsoleApis[] = {ApiKey::kProduce,
                                   ApiKey::kFetch,
                                   ApiKey::kListOffsets,
                                   ApiKey::kOffsetCommit,
                                   ApiKey::kOffsetFetch,
                                   ApiKey::kDescribeGroups,
                                   ApiKey::kListGroups,
                                   ApiKey::kDeleteRecords,
                                   ApiKey::kDescribeConfigs,
                                   ApiKey::kDeleteGroups,
                                   ApiKey::kDescribeLogDirs,
                                   ApiKey::kDescribeTransactions,
                                   ApiKey::kListTransactions,
                                   ApiKey::kConsumerGroupDescribe,
                                   ApiKey::kShareGroupDescribe,
                                   ApiKey::kStreamsGroupDescribe,
                                   ApiKey::kDescribeShareGroupOffsets,
                                   ApiKey::kAlterShareGroupOffsets,
                                   ApiKey::kListDamagedReplicas,
                                   ApiKey::kFindKey,
                                   ApiKey::kListWaitingRecords,
                                   ApiKey::kReadHistory};

}  // namespace

boost::asio::awaitable<BrokerEnvelopeHandler::Response> BrokerEnvelopeHandler::Handle(
    RequestContext& ctx, Request request) {
  return ServeEnvelope(ctx, std::move(request),
                       {.apis = ServedApis(), .forwardable = kConsoleApis});
}

}  // namespace gneiss::server
