// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/assignor/assignor.h"

#include <algorithm>

#include "server/coordinator/group/assignor/range_assignor.h"
#include "server/coordinator/group/assignor/uniform_assignor.h"

namespace gneiss::server {

void PutInOrder(PartitionsByTopic& partitions) {
  for (auto& [topic, ids] : partitions) {
    std::ranges::sort(ids);
    const auto repeated = std::ranges::unique(ids);
    ids.erase(repeated.begin(), repeated.end());
  }
  std::erase_if(partitions, [](const auto& topic) { return topic.second.empty(); });
}

const Assignor* FindAssignor(std::string_view name) {
  static const UniformAssignor uniform;
  static const RangeAssignor range;
  for (const Assignor* assignor :
       {static_cast<const Assignor*>(&uniform), static_cast<const Assignor*>(&range)}) {
    if (assignor->name() == name) return assignor;
  }
  return nullptr;
}

}  // namespace gneiss::server
