// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/api_versions.h"

#include <algorithm>
#include <string_view>

#include "server/admin/telemetry/client_telemetry.h"
#include "server/base/error_mapping.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/features.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/api_table.h"
#include "server/net/dispatch/broker.h"
#include "server/security/sasl_session.h"

namespace gneiss::server {
namespace {

bool IsLetterOrDigit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Letters and digits, with dots and dashes inside (KIP-511).
bool IsSoftwareName(std::string_view name) {
  const auto allowed = [](char c) { return IsLetterOrDigit(c) || c == '-' || c == '.'; };
  return !name.empty() && IsLetterOrDigit(name.front()) && IsLetterOrDigit(name.back()) &&
         std::ranges::all_of(name, allowed);
}

// Whether the client may go on. An old address may lead to another broker by now, or to another
// cluster (KIP-1242).
ErrorCode CheckClient(const protocol::ApiVersionsRequest& request, std::string_view cluster_id,
                      BrokerId self) {
  const protocol::ApiVersionsRequest unset;
  const bool names_node = request.node_id != unset.node_id;
  if (request.cluster_id.has_value() != names_node ||
      !IsSoftwareName(request.client_software_name) ||
      !IsSoftwareName(request.client_software_version)) {
    return ErrorCode::kInvalidRequest;
  }
  const bool is_this_cluster = cluster_id.empty() || request.cluster_id == cluster_id;
  const bool is_meant = !names_node || (is_this_cluster && request.node_id == self.value());
  return is_meant ? ErrorCode::kNone : ErrorCode::kRebootstrapRequired;
}

bool IsTelemetry(const ServedApi& api) {
  return api.key == ApiKey::kGetTelemetrySubscriptions || api.key == ApiKey::kPushTelemetry;
}

// What a client may send: of an API that goes to the controller, no more than that takes.
void Advertise(const ServedApi& api, const Controller& controller,
               protocol::ApiVersionsResponse& response) {
  const auto key = static_cast<std::int16_t>(api.key);
  const auto passed_on = controller.VersionsOf(key).value_or(
      Controller::ServedVersions{api.advertised.min, api.advertised.max});
  const std::int16_t min = std::max(api.advertised.min, passed_on.min);
  const std::int16_t max = std::min(api.advertised.max, passed_on.max);
  if (min <= max) response.api_keys.push_back({key, min, max});
}

void AddFeatures(const Broker& broker, std::int16_t version,
                 protocol::ApiVersionsResponse& response) {
  const MetadataImagePtr image = broker.metadata().image();
  const bool is_member = broker.config().quorum.has_value();
  for (const Feature& feature : kFeatures) {
    // Clients of v3 cannot read a minimum of 0.
    if (feature.min == 0 && version < 4) continue;
    const bool is_of_quorum = is_member && feature.name == kKraftVersionFeature;
    response.supported_features.push_back({std::string(feature.name), feature.min,
                                           is_of_quorum ? kKraftVersionOfMembers : feature.max});
  }
  response.finalized_features_epoch = image->offset().value();
  // Controllers may have finalized others, which are not served here.
  for (const auto& [name, level] : image->features()) {
    if (level > 0 && FindFeature(name) != nullptr)
      response.finalized_features.push_back({name, level, level});
  }
}

}  // namespace

protocol::ErrorCode ApiVersionsHandler::AcceptClient(RequestContext& ctx, const Request& request,
                                                     std::string_view cluster_id) {
  if (ctx.sasl() != nullptr && ctx.sasl()->has_failed()) {
    ctx.CloseAfterResponse("it sent ApiVersions where a SASL token was due");
    return ErrorCode::kIllegalSaslState;
  }
  if (ctx.version() >= 3) {
    const ErrorCode refusal = CheckClient(request, cluster_id, ctx.server().config().node_id);
    if (refusal != ErrorCode::kNone) return refusal;
    constexpr std::size_t kKeptBytesMax = 256;  // the client need not have authenticated
    ctx.mutable_connection().client_software_name =
        request.client_software_name.substr(0, kKeptBytesMax);
    ctx.mutable_connection().client_software_version =
        request.client_software_version.substr(0, kKeptBytesMax);
  }
  if (ctx.sasl() != nullptr) ctx.sasl()->NoteVersionsTold();
  return ErrorCode::kNone;
}

boost::asio::awaitable<ApiVersionsHandler::Response> ApiVersionsHandler::Handle(RequestContext& ctx,
                                                                                Request request) {
  Response response;
  response.error_code = ToWire(AcceptClient(ctx, request, ctx.broker().cluster_id()));
  if (response.error_code != 0) co_return response;
  if (ctx.version() >= 3) AddFeatures(ctx.broker(), ctx.version(), response);
  const bool offers_telemetry =
      ctx.broker().telemetry().offer() == ClientTelemetry::Offer::kAdvertised;
  for (const ServedApi& api : ServedApis()) {
    if (!offers_telemetry && IsTelemetry(api)) continue;
    if (!IsOffered(api, ctx.connection(), ctx.broker())) continue;
    Advertise(api, ctx.broker().controller(), response);
  }
  co_return response;
}

void ApiVersionsHandler::RefuseVersion(wire::Writer& out) {
  Response response;
  response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
  response.api_keys.push_back({static_cast<std::int16_t>(kKey), kVersions.min, kVersions.max});
  if (const Status encoded = response.Encode(out, 0); !encoded) {
    out.Fail(encoded.error().code, encoded.error().detail);
  }
}

}  // namespace gneiss::server
