// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_dispatcher.h"

#include <functional>
#include <string>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/steady_timer.hpp>

#include "protocol/base/backoff.h"
#include "server/base/limits.h"
#include "server/net/http/http_json.h"
#include "server/net/http/http_security.h"

namespace gneiss::server {
namespace {

std::optional<HttpResponse> ResponseToFailedRead(HttpExchange::ReadResult result) {
  if (result == HttpExchange::ReadResult::kDisconnected) return std::nullopt;
  if (result == HttpExchange::ReadResult::kTooLarge) {
    return HttpResponse{.status = 413, .body = "request body too large\n"};
  }
  if (result == HttpExchange::ReadResult::kOverloaded) {
    return HttpResponse{.status = 503, .body = "too many concurrent request bodies\n"};
  }
  return HttpResponse{.status = 400, .body = "malformed HTTP request\n"};
}

// Discards a small body, so that the connection stays usable, such as for a retry with credentials.
asio::awaitable<std::optional<HttpResponse>> RejectHttpRequest(HttpExchange& exchange,
                                                               HttpResponse response) {
  if (exchange.expects_continue()) co_return response;
  const HttpExchange::ReadResult result = co_await exchange.ReadBody(0);
  if (result == HttpExchange::ReadResult::kDisconnected) co_return std::nullopt;
  co_return response;
}

}  // namespace

void HttpDispatcher::Stop() {
  is_stopping_ = true;
  threads_.Join();
  interactive_threads_.Join();
  application_threads_.Join();
}

asio::awaitable<void> HttpDispatcher::Serve(HttpStream& stream, HttpPeer peer,
                                            IsRevoked is_revoked) {
  boost::beast::flat_buffer buffer(limits::kHttpHeaderBytesMax + limits::kHttpBodyBytesMax);
  for (bool keeps_alive = true; keeps_alive;) {
    HttpExchange exchange(stream, buffer, slots_);
    MaybeResponse response = co_await Respond(exchange, peer, is_revoked);
    if (!response) break;
    const HttpSlots::ResponseBytes bytes(slots_, response->body.size(),
                                         response->is_for_application);
    if (!bytes.fits()) response = JsonErrorResponse(503, "too many large responses at once");
    if (options_.rewrite_response) options_.rewrite_response(*response);
    if (!co_await Send(exchange, std::move(*response))) break;
    keeps_alive = co_await exchange.Finish();
  }
}

asio::awaitable<HttpDispatcher::MaybeResponse> HttpDispatcher::Respond(
    HttpExchange& exchange, const HttpPeer& peer, const IsRevoked& is_revoked) {
  const HttpExchange::ReadResult header = co_await exchange.ReadHeader();
  if (header != HttpExchange::ReadResult::kOk) co_return ResponseToFailedRead(header);
  if (is_revoked && is_revoked()) co_return std::nullopt;
  std::optional<HttpRequest> request = exchange.ToRequest(peer, options_.repeated_parameters);
  if (!request) {
    HttpResponse malformed{.status = 400,
                           .body = "malformed path or query, or invalid Host header\n"};
    co_return co_await RejectHttpRequest(exchange, std::move(malformed));
  }
  if (options_.rewrite_target) options_.rewrite_target(request->target);
  auto match = options_.routes.Find(*request);
  if (!match) {  // wrong credentials are logged and delayed on any path
    const MaybeResponse denial = co_await CheckAccess(*request, nullptr);
    co_return co_await RejectHttpRequest(exchange, denial.value_or(match.error()));
  }
  const HttpRoute& route = *match->route;
  request->path_parameters = std::move(match->path_parameters);
  if (route.is_for_applications) {
    const HttpExchange::ReadResult body = co_await exchange.ReadBody(0);
    if (body != HttpExchange::ReadResult::kOk) co_return ResponseToFailedRead(body);
    co_return co_await RespondToApplication(*request, route);
  }
  if (!route.runs_on_loop) {
    MaybeResponse denial = co_await CheckAccess(*request, &route);
    if (denial) co_return co_await RejectHttpRequest(exchange, std::move(*denial));
  }
  const HttpExchange::ReadResult body = co_await exchange.ReadBody(route.body_bytes_max);
  if (body != HttpExchange::ReadResult::kOk) co_return ResponseToFailedRead(body);
  request->body = exchange.TakeBody();
  if (route.try_on_loop) {
    if (MaybeResponse response = route.try_on_loop(*request)) co_return response;
  }
  co_return co_await RunHandler(route, *request);
}

asio::awaitable<HttpDispatcher::MaybeResponse> HttpDispatcher::CheckAccess(HttpRequest& request,
                                                                           const HttpRoute* route) {
  auto check = [&] {
    request.caller = Authenticate(request.peer);
    return route == nullptr ? std::nullopt : DenialOf(request, *route);
  };
  if (request.peer.authorization.empty()) {
    if (options_.checks_permissions_on_loop) co_return check();
    co_return co_await threads_.Run(check);
  }
  if (!slots_.admits_credentials()) {
    co_return HttpResponse{.status = 503, .body = "too many concurrent authentications\n"};
  }
  const HttpSlots::Slot slot = slots_.ForCredentials();
  MaybeResponse denial = co_await threads_.Run(check);
  co_await DelayFailedLogin(request);
  co_return denial;
}

asio::awaitable<void> HttpDispatcher::DelayFailedLogin(const HttpRequest& request) const {
  if (request.caller.authentication != HttpCaller::Authentication::kFailed) co_return;
  asio::steady_timer pause(co_await asio::this_coro::executor, options_.failed_login_delay);
  co_await pause.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<HttpResponse> HttpDispatcher::RespondToApplication(HttpRequest& request,
                                                                   const HttpRoute& route) {
  if (!slots_.admits_application())
    co_return JsonErrorResponse(503, "too many concurrent requests");
  const HttpSlots::Slot slot = slots_.ForApplication();
  auto handle = [&] {
    request.caller = Authenticate(request.peer);
    MaybeResponse denial = DenialOf(request, route);
    return denial ? std::move(*denial) : route.handler(request);
  };
  HttpResponse response = co_await application_threads_.Run(handle);
  co_await DelayFailedLogin(request);
  Backoff backoff(std::chrono::milliseconds(2), std::chrono::milliseconds(200), /*jitter=*/0.5);
  while (response.retry) {
    asio::steady_timer pause(co_await asio::this_coro::executor, backoff.Next());
    co_await pause.async_wait(asio::as_tuple(asio::use_awaitable));
    if (is_stopping_) break;
    std::function<HttpResponse()> retry = std::move(response.retry);
    response = co_await application_threads_.Run(std::ref(retry));
  }
  response.is_for_application = true;
  co_return response;
}

// The permission's own 403 says more. Its 401 would open a login dialog for another site's page.
HttpDispatcher::MaybeResponse HttpDispatcher::DenialOf(const HttpRequest& request,
                                                       const HttpRoute& route) const {
  MaybeResponse denial = route.permission.DenialOf(request);
  if (denial && denial->status == 403) return denial;
  const auto why =
      route.origins.WhyRefused(request, options_.address ? options_.address->host : "");
  if (why) return JsonErrorResponse(403, *why);
  return denial;
}

HttpCaller HttpDispatcher::Authenticate(const HttpPeer& peer) const {
  if (peer.is_control_socket || options_.security == nullptr) {
    return AnonymousCaller(peer, [] { return false; });
  }
  return options_.security->Authenticate(peer);
}

asio::awaitable<HttpResponse> HttpDispatcher::RunHandler(const HttpRoute& route,
                                                         const HttpRequest& request) {
  auto handle = [&] { return route.handler(request); };
  if (route.runs_on_loop) co_return handle();
  if (route.is_interactive) {
    if (!slots_.admits_interactive())
      co_return JsonErrorResponse(503, "too many concurrent requests");
    const HttpSlots::Slot slot = slots_.ForInteractive();
    co_return co_await interactive_threads_.Run(handle);
  }
  if (request.peer.authorization.empty()) co_return co_await threads_.Run(handle);
  const HttpSlots::Slot slot = slots_.ForCredentials();
  co_return co_await threads_.Run(handle);
}

asio::awaitable<bool> HttpDispatcher::Send(HttpExchange& exchange, HttpResponse response) {
  bool is_connected = co_await exchange.WriteResponse(response);
  if (!response.next_chunk || exchange.is_head()) co_return is_connected;
  while (is_connected && !is_stopping_) {
    const HttpChunk chunk = co_await threads_.Run(std::ref(response.next_chunk));
    if (!chunk) {
      LOG_EVERY_T(WARNING, 10) << "streamed HTTP response failed error=" << chunk.error().detail;
      break;
    }
    const std::optional<std::string>& bytes = *chunk;
    if (!bytes) co_return co_await exchange.WriteChunk("");
    if (bytes->empty()) {
      is_connected = co_await exchange.PauseStream();
    } else {
      is_connected = co_await exchange.WriteChunk(*bytes);
    }
  }
  co_return false;
}

}  // namespace gneiss::server
