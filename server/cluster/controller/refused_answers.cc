// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/refused_answers.h"

#include <algorithm>
#include <set>
#include <string>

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

}  // namespace

protocol::AlterClientQuotasResponse Refused(const protocol::AlterClientQuotasRequest& request,
                                            const Refusal& refusal) {
  protocol::AlterClientQuotasResponse response;
  RefuseEach(request.entries, refusal, response.entries, [](const auto& asked, auto& answer) {
    for (const auto& part : asked.entity) {
      answer.entity.push_back({part.entity_type, part.entity_name});
    }
  });
  return response;
}

protocol::AlterConfigsResponse Refused(const protocol::AlterConfigsRequest& request,
                                       const Refusal& refusal) {
  protocol::AlterConfigsResponse response;
  RefuseEach(request.resources, refusal, response.responses, kByResource);
  return response;
}

protocol::AlterUserScramCredentialsResponse Refused(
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

protocol::CreateAclsResponse Refused(const protocol::CreateAclsRequest& request,
                                     const Refusal& refusal) {
  protocol::CreateAclsResponse response;
  RefuseEach(request.creations, refusal, response.results, kNameless);
  return response;
}

protocol::CreatePartitionsResponse Refused(const protocol::CreatePartitionsRequest& request,
                                           const Refusal& refusal) {
  protocol::CreatePartitionsResponse response;
  RefuseEach(request.topics, refusal, response.results, kByName);
  return response;
}

protocol::CreateTopicsResponse Refused(const protocol::CreateTopicsRequest& request,
                                       const Refusal& refusal) {
  protocol::CreateTopicsResponse response;
  RefuseEach(request.topics, refusal, response.topics, kByName);
  return response;
}

protocol::DeleteAclsResponse Refused(const protocol::DeleteAclsRequest& request,
                                     const Refusal& refusal) {
  protocol::DeleteAclsResponse response;
  RefuseEach(request.filters, refusal, response.filter_results, kNameless);
  return response;
}

protocol::DeleteTopicsResponse Refused(const protocol::DeleteTopicsRequest& request,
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

protocol::IncrementalAlterConfigsResponse Refused(
    const protocol::IncrementalAlterConfigsRequest& request, const Refusal& refusal) {
  protocol::IncrementalAlterConfigsResponse response;
  RefuseEach(request.resources, refusal, response.responses, kByResource);
  return response;
}

}  // namespace gneiss::server
