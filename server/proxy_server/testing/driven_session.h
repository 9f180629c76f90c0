// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "protocol/base/big_endian.h"
#include "server/proxy_server/relay_session.h"

namespace gneiss::server::proxy {

// A RelaySession that is fed strings, in pieces, as a connection would. Node n is at `host`:1000+n.
struct DrivenSession {
  explicit DrivenSession(bool is_read_only = false)
      : session({.admit = [](auto...) -> Result<bool> { return true; },
                 .advertise =
                     [this](BrokerId node, const HostPort&) {
                       return HostPort{host,
                                       static_cast<std::uint16_t>(1000 + node.value() % 1000)};
                     },
                 .metrics = metrics,
                 .request_bytes_max = 1 << 20,
                 .is_read_only = is_read_only}) {}

  // Both return what is sent on.
  Result<std::string> Request(std::string_view bytes) {
    return Feed(&RelaySession::OnRequests, bytes, unconsumed_requests);
  }
  Result<std::string> Respond(std::string_view bytes) {
    return Feed(&RelaySession::OnResponses, bytes, unconsumed_responses);
  }

  Result<std::string> Feed(decltype(&RelaySession::OnRequests) direction, std::string_view bytes,
                           std::string& carried) {
    std::string sent;
    do {
      carried += bytes.substr(0, piece);
      bytes.remove_prefix(std::min(piece, bytes.size()));
      Input in = std::as_writable_bytes(std::span(carried));
      Output out;
      GNEISS_RETURN_IF_ERROR((session.*direction)(in, out, TimePoint()));
      for (const auto& part : out.pieces) sent += AsText(part);
      carried.erase(0, carried.size() - in.size());
      most_carried = std::max(most_carried, carried.size());
    } while (!bytes.empty());
    return sent;
  }

  std::string host = "proxy";
  std::size_t piece = SIZE_MAX;
  std::size_t most_carried = 0;
  std::string unconsumed_requests;
  std::string unconsumed_responses;
  LoopMetrics metrics{CountedApis()};
  RelaySession session;
};

inline std::string Framed(std::string_view payload) {
  std::string frame(4, '\0');
  StoreBigEndian(frame.data(), static_cast<std::int32_t>(payload.size()));
  return frame.append(payload);
}

}  // namespace gneiss::server::proxy
