// SPDX-License-Identifier: Apache-2.0
#include "server/commands/set_aside_command.h"
#include <span>
#include "protocol/base/text.h"
#include "server/broker/data_at_start.h"
#include "server/net/http/control_client.h"
#include "server/net/http/http_json.h"
#include "server/net/http/http_url.h"
#include "server/set_aside/catalog.h"

namespace gneiss::server {
namespace {

bool IsValidUsage(const SetAsideArguments& arguments) {
  if (arguments.words.empty()) return false;
  const std::string& action = arguments.words.front();
  const bool has_names = arguments.words.size() > 1;
  if (action == "restore") return has_names && !arguments.topic.empty() && !arguments.all;
  if (!arguments.topic.empty() || arguments.append) return false;
  return action == "list" || (action == "purge" && has_names != arguments.all);
}

}  // namespace

Result<std::string> RunSetAside(BrokerConfig config, const SetAsideArguments& arguments) {
  if (!IsValidUsage(arguments)) {
    return Fail(Errc::kInvalidArgument,
                "usage: gneiss set-aside list [NAME...] | restore NAME... --topic=TARGET "
                "[--append] | purge NAME... | purge --all. A NAME is an entry's id or its topic");
  }
  const std::string& action = arguments.words.front();
  const auto names = std::span(arguments.words).subspan(1);
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  if (found.is_new) {
    return Fail(Errc::kNotFound, found.metadata_dir.string() +
                                     " has no broker's data: give --data_dir or --config.");
  }
  Result<HttpResponse> response =
      AskBroker(found.metadata_dir, "POST",
                "/set-aside?action=" + action + "&names=" + EncodeForQuery(Join(names, ",")) +
                    "&topic=" + EncodeForQuery(arguments.topic) +
                    (arguments.append ? "&append=true" : "") + (arguments.all ? "&all=true" : ""));
  if (response && response->status == 200) return std::move(response->body);
  if (!response && response.error().code != Errc::kNotFound)
    return std::unexpected(response.error());
  // A broker that is starting may be waiting for the disk space that a purge frees.
  if (response && (response->status != 503 || action == "restore"))
    return Fail(Errc::kStorage, ErrorIn(response->body));
  if (action == "restore") {
    return Fail(Errc::kNotFound,
                "No broker runs on " + found.metadata_dir.string() + ": start it first.");
  }

  GNEISS_ASSIGN_OR_RETURN(SetAsideEntries entries, ListEntries(config.log_dirs));
  if (!names.empty()) {
    GNEISS_ASSIGN_OR_RETURN(entries, SelectEntries(entries, names));
  }
  return action == "list" ? EntryTable(entries) : PurgeEntries(entries);
}

}  // namespace gneiss::server
