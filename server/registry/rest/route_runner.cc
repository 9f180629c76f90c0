// SPDX-License-Identifier: Apache-2.0
#include "server/registry/rest/route_runner.h"

#include <utility>

#include <glog/logging.h>

#include "protocol/base/text.h"
#include "server/base/field_text.h"
#include "server/base/text.h"
#include "server/registry/rest/http_conventions.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

using Attempt = std::function<Outcome<Reply>(const State&)>;

// Sets the call's subject.
Outcome<void> ResolveAndAuthorize(AclOperation operation, Call& call) {
  const server::HttpParameters& path = call.request.path_parameters;
  if (const auto subject = path.find("subject"); subject != path.end()) {
    call.subject = ResolveAlias(call.state, subject->second);
    if (auto may = call.Authorize(operation, call.subject); !may) return may;
    return call.Authorize(AclOperation::kDescribe, call.subject);  // errors quote its schemas
  }
  if (const auto scope = path.find("scope"); scope != path.end()) {
    call.subject = NormalizeSubject(scope->second);
    if (!SplitSubject(call.subject).name.empty()) return call.Authorize(operation, call.subject);
  }
  if (operation == AclOperation::kDescribe) return {};
  return call.AuthorizeOnCluster(operation);
}

std::unexpected<RegistryError> StoreFailure(const Error& error) {
  RegistryErrc code = RegistryErrc::kStoreFailed;
  if (error.code == Errc::kTimedOut) code = RegistryErrc::kTimedOut;
  if (error.code == Errc::kNotLeader) code = RegistryErrc::kNoLeader;
  if (error.code == Errc::kMessageTooLarge) code = RegistryErrc::kSchemaTooLarge;
  return Reject(code, error.detail);
}

// While the topic is unavailable, clients still get what this node has. That something is missing
// cannot be known then.
Outcome<Reply> ReadDespite(const Error& error, server::SchemaRegistry& store,
                           const Attempt& attempt) {
  if (!store.is_loaded()) return StoreFailure(error);
  Outcome<Reply> reply = store.Read(attempt);
  const bool is_final =
      reply ? reply->records.empty() : reply.error().code == RegistryErrc::kDenied;
  if (is_final) return reply;
  return StoreFailure(error);
}

// A registration is its own record in the topic. The other writes delete or reconfigure.
void LogRegistryChange(const server::HttpRequest& request, const Reply& reply,
                       const Status& written) {
  using server::FieldText;
  const std::string& user = request.caller.user;
  const auto deletes = request.target.query.find("permanent");
  LOG(INFO) << "schema registry changed method=" << request.method << " path=/"
            << Join(request.target.segments, "/", FieldText)
            << (deletes != request.target.query.end() ? " permanent=" + FieldText(deletes->second)
                                                      : "")
            << " result=" << FieldText(reply.body) << (written ? "" : " outcome=unknown")
            << " by=User:" << (user.empty() ? "ANONYMOUS" : server::Quotable(user))
            << " from=" << request.peer.host;
}

Outcome<Reply> RunWrite(server::SchemaRegistry& store, const RestRoute& route,
                        const server::HttpRequest& request, const Attempt& attempt) {
  Outcome<Reply> reply;
  bool has_records = false;
  const Status written = store.Write([&](const State& state) {
    reply = attempt(state);
    has_records = reply && !reply->records.empty();
    return reply ? std::move(reply->records) : std::vector<StoreRecord>();
  });
  if (has_records && route.operation != AclOperation::kWrite)
    LogRegistryChange(request, *reply, written);
  if (written) return reply;
  // Serializers register their schema at each start, and mostly it is there.
  if (route.operation == AclOperation::kWrite) return ReadDespite(written.error(), store, attempt);
  return StoreFailure(written.error());
}

// Each context has its own ids, so a node that is behind could find the id in the wrong one.
bool MayReadWithoutCatchUp(const server::SchemaRegistry& store,
                           const server::HttpRequest& request) {
  if (!store.is_loaded()) return false;
  return !request.target.query.contains("subject") ||
         store.Read([](const State& state) { return state.contexts().empty(); });
}

bool AsksForFormat(const server::HttpRequest& request) {
  const auto format = request.target.query.find("format");
  return format != request.target.query.end() && !format->second.empty();
}

Outcome<Reply> RunOnStore(server::SchemaRegistry& store, const RestRoute& route,
                          const server::HttpRequest& request, const Attempt& attempt) {
  if (route.use == StoreUse::kWrite) return RunWrite(store, route, request, attempt);
  // TryKnownRoute has tried those without a format.
  if (route.use == StoreUse::kReadKnown && AsksForFormat(request) &&
      MayReadWithoutCatchUp(store, request)) {
    if (Outcome<Reply> reply = store.Read(attempt)) return reply;
  }
  if (const Status current = store.CatchUp(); !current)
    return ReadDespite(current.error(), store, attempt);
  return store.Read(attempt);
}

}  // namespace

Outcome<Reply> RunCall(const RestRoute& route, Call call) {
  if (auto may = ResolveAndAuthorize(route.operation, call); !may)
    return std::unexpected(may.error());
  return route.handler(call);
}

server::HttpResponse RunRoute(server::SchemaRegistry& store, const RestRoute& route,
                              const server::HttpRequest& request, const server::Access& access) {
  const auto type = ResponseMediaType(request.Header("accept"));
  if (!type) return ErrorResponse(406, "HTTP 406 Not Acceptable");
  if (!request.body.empty() && !IsRequestMediaType(request.Header("content-type")))
    return ErrorResponse(415, "HTTP 415 Unsupported Media Type");
  const Outcome<Arguments> arguments = ParseArguments(request);
  const Attempt attempt = [&](const State& state) -> Outcome<Reply> {
    return RunCall(route,
                   {.request = request, .arguments = *arguments, .access = access, .state = state});
  };
  Outcome<Reply> reply =
      arguments ? RunOnStore(store, route, request, attempt) : std::unexpected(arguments.error());
  server::HttpResponse response =
      reply ? server::HttpResponse{.status = reply->status, .body = std::move(reply->body)}
            : ErrorResponse(static_cast<int>(reply.error().code), reply.error().message);
  response.content_type = *type;
  return response;
}

std::optional<server::HttpResponse> TryKnownRoute(const server::SchemaRegistry& store,
                                                  const RestRoute& route,
                                                  const server::HttpRequest& request,
                                                  const server::Access& access) {
  const auto type = ResponseMediaType(request.Header("accept"));
  if (!type || AsksForFormat(request) || !MayReadWithoutCatchUp(store, request))
    return std::nullopt;
  const Arguments none;
  Outcome<Reply> reply = store.Read([&](const State& state) {
    return RunCall(route,
                   {.request = request, .arguments = none, .access = access, .state = state});
  });
  if (!reply) return std::nullopt;
  return server::HttpResponse{.body = std::move(reply->body), .content_type = std::string(*type)};
}

}  // namespace gneiss::registry
