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

HeadroomPolicy::HeadroomPolicy(std::function<Headroom(const HeadroomRequest&)> grant)
    : grant_(std::move(grant)) {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  policies.all.push_back(this);
}

HeadroomPolicy::~HeadroomPolicy() {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  std::erase(policies.all, this);
}

Headroom HeadroomPolicy::MostGranted(const HeadroomRequest& request) {
  HeadroomPolicies& policies = PoliciesOfProcess();
  const MutexLock lock(policies.mutex);
  Headroom most = Headroom::kNone;
  for (const HeadroomPolicy* policy : policies.all) most = std::max(most, policy->grant_(request));
  return most;
}

}  // namespace gneiss::engine
