// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// Refuses a request that names more than one request may change. The controller would refuse it,
// too, but only after it has gone through all of it, and everybody who changes metadata waits for
// the same controller. `name(asked, answer)` says in an answer what it is about.
template <class Asked, class Answer, class Name>
bool RefuseTooManyChanges(const std::vector<Asked>& asked, std::vector<Answer>& answers,
                          Name name) {
  if (asked.size() <= kRecordsPerRequestMax) return false;
  answers.reserve(asked.size());
  for (const Asked& one : asked) {
    Answer& answer = answers.emplace_back();
    name(one, answer);
    Refuse(answer, AboveRecordsMax("changes more"));
  }
  return true;
}

}  // namespace gneiss::server
