// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/describe_client_quotas.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "server/cluster/controller/client_quotas_plan.h"
#include "server/coordinator/runtime/java_string.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {
namespace {

using QuotaEntry = protocol::DescribeClientQuotasResponse::EntryData;

// Kafka's HashMaps of quotas begin small and are filled from others of the usual size: the place in
// that one decides between entries that share one here.
using HashPlaces = std::pair<std::int32_t, std::int32_t>;
HashPlaces PlacesOfHash(std::int32_t hash, std::size_t size) {
  return {JavaHashMapPlace(hash, size, 2), JavaHashMapPlace(hash, size)};
}

// As Java hashes a ClientQuotaEntity.
std::int32_t EntityHash(const QuotaEntry& entry) {
  std::uint32_t hash = 31;
  for (const auto& [type, name] : entry.entity) {
    hash += static_cast<std::uint32_t>(JavaHashCode(type) ^ (name ? JavaHashCode(*name) : 0));
  }
  return static_cast<std::int32_t>(hash);
}

// There are clients whose tests compare whole answers.
void PutInKafkasOrder(std::vector<QuotaEntry>& entries) {
  std::vector<std::pair<HashPlaces, std::size_t>> order;  // with the index
  order.reserve(entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    auto& values = entries[i].values;
    std::ranges::sort(values, {}, [count = values.size()](const auto& value) {
      return PlacesOfHash(JavaHashCode(value.key), count);
    });
    order.emplace_back(PlacesOfHash(EntityHash(entries[i]), entries.size()), i);
  }
  std::ranges::sort(order);
  std::vector<QuotaEntry> ordered;
  ordered.reserve(entries.size());
  for (const auto& [places, index] : order) ordered.push_back(std::move(entries[index]));
  entries = std::move(ordered);
}

}  // namespace

boost::asio::awaitable<DescribeClientQuotasHandler::Response> DescribeClientQuotasHandler::Handle(
    RequestContext& ctx, Request request) {
  if (!AccessOf(ctx).MayCluster(AclOperation::kDescribeConfigs)) {
    Response refused;
    refused.error_code = ToWire(protocol::ErrorCode::kClusterAuthorizationFailed);
    refused.error_message = std::nullopt;
    refused.entries = std::nullopt;
    co_return refused;
  }
  const MetadataImagePtr image = ctx.broker().metadata().image();
  LoopShare share(ctx);
  if (!share.Take(image->client_quotas().size())) co_return Response();
  Response response = DescribeQuotas(*image, request);
  if (response.entries) PutInKafkasOrder(*response.entries);
  co_return response;
}

}  // namespace gneiss::server
