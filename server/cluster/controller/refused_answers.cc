// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/refused_answers.h"

#include <algorithm>
#include <set>
#include <string>

#include <glog/logging.h>

#include "server/cluster/controller/api_list.h"

namespace gneiss::server {
namespace {

// One refused answer for each of `asked`; `name(asked, answer)` says in it what it is about.
template <class Asked, class Answer, class Name>
void RefuseEach(const std::vector<Asked>& asked, const Refusal& refusal,
                std::vector<Answer>& answers, Name name) {
  for (const Asked& one : asked) {
    Answer& answer = answers.emplace_back();
    name(one, answer);
    Refuse(answer, refusal);
  }
}

constexpr auto kByName = [](const auto& asked, auto& answer) { answer.name = asked.name; };
constexpr auto kByResource = [](const auto& asked, auto& answer) {
  answer.resource_type = asked.resource_type;
  answer.resource_name = asked.resource_name;
};
constexpr auto kNameless = [](const auto&, auto&) {};

protocol::AlterClientQuotasResponse RefusedElements(
    const protocol::AlterClientQuotasRequest& request, const Refusal& refusal) {
  protocol::AlterClientQuotasResponse response;
  RefuseEach(request.entries, refusal, response.entries, [](const auto& asked, auto& answer) {
    for (const auto& part : asked.entity) {
      answer.entity.push_back({part.entity_type, part.entity_name});
    }
  });
  return response;
}

protocol::AlterConfigsResponse RefusedElements(const protocol::AlterConfigsRequest& request,
                                               const Refusal& refusal) {
  protocol::AlterConfigsResponse response;
  RefuseEach(request.resources, refusal, response.responses, kByResource);
  return response;
}

protocol::AlterUserScramCredentialsResponse RefusedElements(
    const protocol::AlterUserScramCredentialsRequest& request, const Refusal& refusal) {
  std::set<std::string> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  protocol::AlterUserScramCredentialsResponse response;
  for (const std::string& user : users) {
    auto& answer = response.results.emplace_back();
    answer.user = user;
    Refuse(answer, refusal);
  }
  return response;
}

protocol::CreateAclsResponse RefusedElements(const protocol::CreateAclsRequest& request,
                                             const Refusal& refusal) {
  protocol::CreateAclsResponse response;
  RefuseEach(request.creations, refusal, response.results, kNameless);
  return response;
}

protocol::CreatePartitionsResponse RefusedElements(const protocol::CreatePartitionsRequest& request,
                                                   const Refusal& refusal) {
  protocol::CreatePartitionsResponse response;
  RefuseEach(request.topics, refusal, response.results, kByName);
  return response;
}

protocol::CreateTopicsResponse RefusedElements(const protocol::CreateTopicsRequest& request,
                                               const Refusal& refusal) {
  protocol::CreateTopicsResponse response;
  RefuseEach(request.topics, refusal, response.topics, kByName);
  return response;
}

protocol::DeleteAclsResponse RefusedElements(const protocol::DeleteAclsRequest& request,
                                             const Refusal& refusal) {
  protocol::DeleteAclsResponse response;
  RefuseEach(request.filters, refusal, response.filter_results, kNameless);
  return response;
}

protocol::DeleteTopicsResponse RefusedElements(const protocol::DeleteTopicsRequest& request,
                                               const Refusal& refusal) {
  protocol::DeleteTopicsResponse response;
  RefuseEach(request.topics, refusal, response.responses, [](const auto& asked, auto& answer) {
    answer.name = asked.name;
    answer.topic_id = asked.topic_id;
  });
  RefuseEach(request.topic_names, refusal, response.responses,
             [](const std::string& name, auto& answer) { answer.name = name; });
  return response;
}

protocol::IncrementalAlterConfigsResponse RefusedElements(
    const protocol::IncrementalAlterConfigsRequest& request, const Refusal& refusal) {
  protocol::IncrementalAlterConfigsResponse response;
  RefuseEach(request.resources, refusal, response.responses, kByResource);
  return response;
}

}  // namespace

void RefuseCall(const ControllerCall& call, const Refusal& refusal) {
  CHECK(AdminApis::Has(call.key()) || NodeApis::Has(call.key()));
  VisitControllerCall(call, [&]<class Response>(const auto& request, Response& response) {
    if constexpr (requires { response.error_code; }) {
      response = Response();
      response.error_code = ToWire(refusal.code);
      if constexpr (requires { response.error_message; }) response.error_message = refusal.message;
    } else {
      response = RefusedElements(request, refusal);
    }
  });
}

}  // namespace gneiss::server
