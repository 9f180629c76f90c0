// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "engine/api/headroom_policy.h"
#include "engine/store/committer.h"

namespace gneiss::engine {

// As Committer::Admit, but on a disk that is low on space it asks the HeadroomPolicy.
inline Result<Admission> AdmitAppend(Committer& committer, std::size_t bytes,
                                     const HeadroomRequest& request) {
  Result<Admission> admission = committer.Admit(bytes);
  if (!admission && admission.error().code == Errc::kDiskFull)
    admission = committer.Admit(bytes, HeadroomPolicy::MostGranted(request));
  return admission;
}

}  // namespace gneiss::engine
