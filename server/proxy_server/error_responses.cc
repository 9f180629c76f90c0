// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/error_responses.h"

#include <utility>

#include "protocol/messages/end_txn.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/produce.h"
#include "server/proxy_server/own_frames.h"

namespace gneiss::server::proxy {
namespace {

using protocol::ErrorCode;

protocol::ProduceResponse Failed(const protocol::ProduceRequest& request, ErrorCode error) {
  protocol::ProduceResponse response;
  for (const auto& topic : request.topic_data) {
    response.responses.push_back({topic.name, topic.topic_id, {}});
    for (const auto& partition : topic.partition_data) {
      auto& failed = response.responses.back().partition_responses.emplace_back();
      failed.index = partition.index;
      failed.error_code = ToWire(error);
      failed.base_offset = -1;
    }
  }
  return response;
}

// May change `error`.
protocol::FetchResponse Failed(const protocol::FetchRequest& request, ErrorCode& error) {
  protocol::FetchResponse response;
  const bool is_of_session = error == ErrorCode::kFetchSessionIdNotFound ||
                             error == ErrorCode::kInvalidFetchSessionEpoch ||
                             error == ErrorCode::kFetchSessionTopicIdError;
  if (request.session_epoch > 0 || (is_of_session && request.session_epoch == 0)) {
    if (!is_of_session) error = ErrorCode::kFetchSessionIdNotFound;
    response.error_code = ToWire(error);
    return response;
  }
  for (const auto& topic : request.topics) {
    response.responses.push_back({topic.topic, topic.topic_id, {}});
    for (const auto& partition : topic.partitions) {
      auto& failed = response.responses.back().partitions.emplace_back();
      failed.partition_index = partition.partition;
      failed.error_code = ToWire(error);
      failed.high_watermark = -1;
      failed.records.emplace();  // librdkafka cannot read null
    }
  }
  return response;
}

protocol::OffsetCommitResponse Failed(const protocol::OffsetCommitRequest& request,
                                      ErrorCode error) {
  protocol::OffsetCommitResponse response;
  for (const auto& topic : request.topics) {
    response.topics.push_back({topic.name, topic.topic_id, {}});
    for (const auto& partition : topic.partitions)
      response.topics.back().partitions.push_back({partition.partition_index, ToWire(error)});
  }
  return response;
}

protocol::EndTxnResponse Failed(const protocol::EndTxnRequest&, ErrorCode error) {
  return {.error_code = ToWire(error)};
}

template <class Request>
Result<ErrorResponse> FailRequest(const protocol::FrameHeader& header, wire::Reader& in,
                                  ErrorCode error) {
  GNEISS_ASSIGN_OR_RETURN(const Request request, DecodeBody<Request>(in, header.api_version));
  GNEISS_ASSIGN_OR_RETURN(OwnResponse response, FrameOf(header, Failed(request, error)));
  return ErrorResponse{std::move(response.frame), error};
}

}  // namespace

bool HasErrorResponse(protocol::ApiKey key) {
  using enum protocol::ApiKey;
  return key == kProduce || key == kFetch || key == kOffsetCommit || key == kEndTxn;
}

Result<ErrorResponse> RespondWithError(std::span<const std::byte> request, ErrorCode error) {
  wire::Reader in(request);
  GNEISS_ASSIGN_OR_RETURN(const protocol::FrameHeader header, protocol::ReadFrameHeader(in));
  switch (header.api_key) {
    case protocol::ProduceRequest::kApiKey:
      return FailRequest<protocol::ProduceRequest>(header, in, error);
    case protocol::FetchRequest::kApiKey:
      return FailRequest<protocol::FetchRequest>(header, in, error);
    case protocol::OffsetCommitRequest::kApiKey:
      return FailRequest<protocol::OffsetCommitRequest>(header, in, error);
    case protocol::EndTxnRequest::kApiKey:
      return FailRequest<protocol::EndTxnRequest>(header, in, error);
    default:
      return Fail(Errc::kMalformed, "its API has no error response");
  }
}

}  // namespace gneiss::server::proxy
