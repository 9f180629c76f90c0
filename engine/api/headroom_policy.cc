// SPDX-License-Identifier: Apache-2.0
#include "engine/api/headroom_policy.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"

namespace gneiss::engine {
namespace {

struct HeadroomPolicies {
  Mutex mutex;
  std::vector<const HeadroomPolicy*> all GUARDED_BY(mutex);
};

// Never destroyed: an embedded broker may outlive static objects.
HeadroomPolicies& PoliciesOfProcess() {
  static auto* const policies = new HeadroomPolicies();
  return *policies;
}

}  // namespace

HeadroomPolicy::HeadroomPolicy(std::function<bool(const HeadroomRequest&)> admits)
    : admits_(std::move(admits)) {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  policies.all.push_back(this);
}

HeadroomPolicy::~HeadroomPolicy() {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  std::erase(policies.all, this);
}

bool HeadroomPolicy::AnyAdmits(const HeadroomRequest& request) {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  return std::ranges::any_of(policies.all,
                             [&request](const auto* policy) { return policy->admits_(request); });
}

}  // namespace gneiss::engine
