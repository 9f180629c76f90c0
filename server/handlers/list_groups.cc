// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/list_groups.h"

#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/text.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/loop_share.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

// Filter lets names pass that a request lists, in upper or lower case; an empty list all of them.
class Filter {
 public:
  explicit Filter(const std::vector<std::string>& wanted) {
    for (const std::string& name : wanted) wanted_.insert(UpperCase(name));
  }
  bool Passes(std::string_view name) const {
    return wanted_.empty() || wanted_.contains(UpperCase(name));
  }

 private:
  std::unordered_set<std::string> wanted_;
};

}  // namespace

asio::awaitable<ListGroupsHandler::Response> ListGroupsHandler::Handle(RequestContext& ctx,
                                                                       Request request) {
  Response response;
  LoopShare share(ctx);
  if (!share.Take(ctx.broker().groups().CountGroups())) co_return response;
  const Filter types(request.types_filter);
  const Filter states(request.states_filter);
  const Access access = AccessOf(ctx);
  const bool sees_all = access.AllowsCluster(AclOperation::kDescribe);
  GroupList list = ctx.broker().groups().List();
  response.error_code = ToWire(list.error);
  for (ListedGroup& group : list.groups) {
    if (!sees_all && !access.Allows(AclOperation::kDescribe, AclResourceType::kGroup, group.group))
      continue;
    if (!types.Passes(group.type)) continue;
    if (!states.Passes(group.state)) continue;
    response.groups.push_back({.group_id = std::move(group.group),
                               .protocol_type = std::move(group.protocol_type),
                               .group_state = std::move(group.state),
                               .group_type = std::string(group.type)});
  }
  co_return response;
}

}  // namespace gneiss::server
