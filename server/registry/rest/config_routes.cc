// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "server/registry/rest/routes.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

Outcome<Reply> ServeConfig(const Call& call) {
  if (call.Flag("defaultToGlobal")) return JsonReply(EffectiveConfig(call.state, call.subject));
  return JsonReply(GetConfig(call.state, call.subject));
}

Outcome<Reply> ServeUpdateConfig(const Call& call) {
  return DecisionReply(UpdateConfig(call.state, call.subject, call.arguments.body),
                       std::identity());
}

Outcome<Reply> ServeDeleteConfig(const Call& call) {
  return DecisionReply(DeleteConfig(call.state, call.subject), std::identity());
}

Json ModeJson(Mode mode) { return Json::Object().Set("mode", Json::String(ModeName(mode))); }

Outcome<Reply> ServeMode(const Call& call) {
  if (call.Flag("defaultToGlobal"))
    return JsonReply(ModeJson(EffectiveMode(call.state, call.subject)));
  const Outcome<Mode> mode = GetMode(call.state, call.subject);
  if (!mode) return std::unexpected(mode.error());
  return JsonReply(ModeJson(*mode));
}

Outcome<Reply> ServeSetMode(const Call& call) {
  const Json* const name = call.arguments.body.Find("mode");
  const std::optional<Mode> mode = name == nullptr ? std::nullopt : ParseMode(name->text());
  if (!mode) {
    return Reject(RegistryErrc::kInvalidMode,
                  "Invalid mode: use READWRITE, READONLY, READONLY_OVERRIDE or IMPORT");
  }
  if (*mode == Mode::kImport) {  // an importer chooses ids, which all subjects share
    if (auto may = call.AuthorizeOnCluster(AclOperation::kAlterConfigs); !may)
      return std::unexpected(may.error());
  }
  const Force force = call.Flag("force") ? Force::kYes : Force::kNo;
  return DecisionReply(SetMode(call.state, call.subject, *mode, force), ModeJson);
}

Outcome<Reply> ServeDeleteMode(const Call& call) {
  return DecisionReply(DeleteMode(call.state, call.subject), ModeJson);
}

bool MaySeeContext(const Call& call, const std::string& context) {
  const std::string prefix = JoinSubject(context, "");
  return context == kDefaultContext || call.MaySee(prefix) ||
         std::ranges::any_of(ListSubjects(call.state, prefix, Deleted::kInclude),
                             [&](const std::string& subject) { return call.MaySee(subject); });
}

Outcome<Reply> ServeContexts(const Call& call) {
  std::vector<std::string> contexts = ListContexts(call.state);
  std::erase_if(contexts, [&](const std::string& context) {
    return !context.starts_with(call.Parameter("contextPrefix")) || !MaySeeContext(call, context);
  });
  return call.Page(contexts, Json::String);
}

Outcome<Reply> ServeDeleteContext(const Call& call) {
  auto decision = DeleteContext(call.state, call.request.path_parameters.at("context"));
  if (!decision) return std::unexpected(decision.error());
  return Reply{.body = "", .records = std::move(decision->records), .status = 204};
}

}  // namespace

std::vector<RestRoute> ConfigRoutes() {
  using enum StoreUse;
  constexpr AclOperation kAlter = AclOperation::kAlterConfigs;
  return {
      {"GET", "/config", kReadLatest, ServeConfig},
      {"GET", "/config/{scope}", kReadLatest, ServeConfig},
      {"PUT", "/config", kWrite, ServeUpdateConfig, kAlter},
      {"PUT", "/config/{scope}", kWrite, ServeUpdateConfig, kAlter},
      {"DELETE", "/config", kWrite, ServeDeleteConfig, kAlter},
      {"DELETE", "/config/{scope}", kWrite, ServeDeleteConfig, kAlter},
      {"GET", "/mode", kReadLatest, ServeMode},
      {"GET", "/mode/{scope}", kReadLatest, ServeMode},
      {"PUT", "/mode", kWrite, ServeSetMode, kAlter},
      {"PUT", "/mode/{scope}", kWrite, ServeSetMode, kAlter},
      {"DELETE", "/mode", kWrite, ServeDeleteMode, kAlter},
      {"DELETE", "/mode/{scope}", kWrite, ServeDeleteMode, kAlter},
      {"GET", "/contexts", kReadLatest, ServeContexts},
      {"DELETE", "/contexts/{context}", kWrite, ServeDeleteContext, kAlter},
  };
}

}  // namespace gneiss::registry
