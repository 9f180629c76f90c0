// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/fault_rules.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "protocol/base/text.h"
#include "server/admin/console/json_api.h"
#include "server/base/text.h"
#include "server/net/counters/loop_metrics.h"
#include "server/proxy_server/error_responses.h"

namespace gneiss::server::proxy {
namespace {

// In the order of Fault::Action.
constexpr std::string_view kFaultActions[] = {"delay", "close", "drop_response", "error"};
constexpr std::int64_t kFaultDelayMsMax = 600'000;

std::unexpected<Error> InvalidRule(std::string why) {
  return Fail(Errc::kInvalidArgument, std::move(why));
}

Result<protocol::ErrorCode> ErrorNamed(const std::string& name) {
  for (std::int16_t number = kErrorCodeMin; number <= kErrorCodeMax; ++number) {
    const protocol::ErrorCode code = protocol::ErrorCodeFromWire(number);
    if (number != 0 && (EqualsIgnoringCase(name, ToString(code)) || name == std::to_string(number)))
      return code;
  }
  return InvalidRule("error " + Quotable(name) +
                     " is no Kafka error, such as NOT_ENOUGH_REPLICAS or 19");
}

Result<Fault> ParseFault(boost::json::object& fields) {
  GNEISS_ASSIGN_OR_RETURN(const auto action, console::JsonString(fields["action"], "action"));
  const auto* const named = std::ranges::find(kFaultActions, action.value_or(""));
  if (named == std::end(kFaultActions))
    return InvalidRule("action must be one of " + Join(kFaultActions, ", "));
  GNEISS_ASSIGN_OR_RETURN(const auto delay, console::JsonInteger(fields["delay_ms"], "delay_ms",
                                                                 {0, kFaultDelayMsMax}));
  GNEISS_ASSIGN_OR_RETURN(const auto error, console::JsonConfigValue(fields["error"], "error"));
  Fault fault{static_cast<Fault::Action>(named - kFaultActions),
              std::chrono::milliseconds(delay.value_or(0))};
  if (fault.action == Fault::Action::kDelay && !delay)
    return InvalidRule("the action delay needs delay_ms");
  if ((fault.action == Fault::Action::kError) != error.has_value())
    return InvalidRule("the action error needs the field error, and no other action takes it");
  if (error) {
    GNEISS_ASSIGN_OR_RETURN(fault.error, ErrorNamed(*error));
  }
  return fault;
}

Status ParseFilter(boost::json::object& fields, FaultRules::Rule& rule) {
  GNEISS_ASSIGN_OR_RETURN(const auto api, console::JsonString(fields["api"], "api"));
  for (const ServedApi& one : CountedApis()) {
    if (api && EqualsIgnoringCase(*api, one.name))
      rule.api = FindRelayedApi(std::to_underlying(one.key));
  }
  if (api && rule.api == nullptr)
    return InvalidRule("api " + Quotable(*api) +
                       " is no Kafka API, such as Produce or OffsetCommit");
  if (rule.fault.action == Fault::Action::kError && (!api || !HasErrorResponse(rule.api->key)))
    return InvalidRule("the action error needs the api Produce, Fetch, OffsetCommit or EndTxn");
  GNEISS_ASSIGN_OR_RETURN(const auto client_id,
                          console::JsonString(fields["client_id"], "client_id"));
  const auto pattern = NamePattern::Parse(client_id == "" ? "^$" : client_id.value_or(""));
  if (!pattern)
    return InvalidRule("client_id must be an RE2 regular expression: " + pattern.error().detail);
  rule.client_id = *pattern;
  return {};
}

Result<FaultRules::Rule> ParseRule(const boost::json::value& value) {
  if (!value.is_object()) return InvalidRule("it must be a JSON object");
  FaultRules::Rule rule{.json = boost::json::serialize(value)};
  // The counts are accepted, so that what GET returns can be sent back.
  GNEISS_ASSIGN_OR_RETURN(
      auto fields,
      console::ParseBody(rule.json, {"action", "api", "client_id", "count", "delay_ms", "error",
                                     "probability", "seed", "skip", "matched", "injected"}));
  GNEISS_ASSIGN_OR_RETURN(rule.fault, ParseFault(fields));
  GNEISS_RETURN_IF_ERROR(ParseFilter(fields, rule));
  GNEISS_ASSIGN_OR_RETURN(const auto skip, console::JsonInteger(fields["skip"], "skip"));
  GNEISS_ASSIGN_OR_RETURN(const auto count, console::JsonInteger(fields["count"], "count"));
  GNEISS_ASSIGN_OR_RETURN(const auto seed,
                          console::JsonInteger(fields["seed"], "seed", {0, UINT32_MAX}));
  rule.skip = skip.value_or(0);
  rule.count = count.value_or(INT64_MAX);
  rule.random.seed(static_cast<std::uint32_t>(seed.value_or(0)));
  if (const auto& probability = fields["probability"]; !probability.is_null())
    rule.probability = probability.is_number() ? probability.to_number<double>() : -1;
  if (rule.probability < 0 || rule.probability > 1)
    return InvalidRule("probability must be a number from 0 to 1");
  return rule;
}

bool Applies(const FaultRules::Rule& rule, const RequestHead& request) {
  using enum Fault::Action;
  if (rule.api != nullptr && rule.api != &request.api) return false;
  if (!rule.client_id.empty() && !(request.client_id && rule.client_id.Matches(*request.client_id)))
    return false;
  if (rule.fault.action == kError && request.api.plans.Of(request.version) == nullptr) return false;
  return request.has_response || rule.fault.action == kDelay || rule.fault.action == kClose;
}

}  // namespace

std::string_view Fault::name() const { return kFaultActions[std::to_underlying(action)]; }

Status FaultRules::Load(std::string_view json, Update update) {
  json = WithoutByteOrderMark(json);
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(json, error);
  if (error) return InvalidRule("the rules are not JSON: " + error.message());
  const boost::json::array values =
      parsed.is_array() ? parsed.get_array() : boost::json::array(1, parsed);
  auto too_many = InvalidRule("there may be at most " + std::to_string(kRulesMax) + " rules");
  if (values.size() > kRulesMax) return too_many;
  std::vector<Rule> added;
  for (const boost::json::value& value : values) {
    Result<Rule> rule = ParseRule(value);
    if (!rule)
      return InvalidRule("rule " + std::to_string(added.size() + 1) + ": " + rule.error().detail);
    added.push_back(std::move(*rule));
  }
  const MutexLock lock(mutex_);
  if (update == Update::kReplace) rules_.clear();
  if (rules_.size() + added.size() > kRulesMax) return too_many;
  std::ranges::move(added, std::back_inserter(rules_));
  return {};
}

std::string FaultRules::Json() const {
  boost::json::array all;
  const MutexLock lock(mutex_);
  for (const Rule& rule : rules_) {
    boost::json::object& fields = all.emplace_back(boost::json::parse(rule.json)).get_object();
    fields["matched"] = rule.matched;
    fields["injected"] = rule.injected;
  }
  return boost::json::serialize(all) + "\n";
}

std::optional<Fault> FaultRules::Match(const RequestHead& request) {
  const MutexLock lock(mutex_);
  for (Rule& rule : rules_) {
    if (!Applies(rule, request) || ++rule.matched <= rule.skip || rule.injected == rule.count)
      continue;
    // The standard's distributions differ between libraries; a seed has to mean the same
    // everywhere.
    if (static_cast<double>(rule.random()) >= rule.probability * 0x1p32) continue;
    ++rule.injected;
    ++injected_;
    return rule.fault;
  }
  return std::nullopt;
}

std::uint64_t FaultRules::injected() const {
  const MutexLock lock(mutex_);
  return injected_;
}

}  // namespace gneiss::server::proxy
