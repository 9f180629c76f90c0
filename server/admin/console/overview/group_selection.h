// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/admin/console/overview/cluster_reader.h"
#include "server/admin/console/overview/group_view.h"

namespace gneiss::server::console {

// Applies the parameters topic, sort and order to listed groups. Returns how many could not be
// examined for them: `topic` omits those, and `sort` puts them last.
Result<std::size_t> SelectGroups(ClusterReader& reader, std::vector<GroupView>& groups);

// The sum of the known lags in `topic`, or in all topics if that is empty.
std::optional<std::int64_t> LagInTopic(const GroupView& group, std::string_view topic);

}  // namespace gneiss::server::console
