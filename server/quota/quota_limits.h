// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// QuotaLimits are the quotas of one kind, such as producer_byte_rate, and say which of them binds a
// client. The most special one does: for user and client id, then for the user, then for the client
// id, and a name before a default. An address stands in the place of a user.
// Threads: any (immutable).
class QuotaLimits {
 public:
  // Who uses a quota together: a user, a client id, or both, in a form of their own that is short.
  using Share = std::pair<std::string, std::string>;
  struct Limit {
    double per_second = 0;
    Share share;
  };

  QuotaLimits() = default;
  QuotaLimits(const MetadataImage::ClientQuotas& quotas, std::string_view name);

  bool empty() const { return limits_.empty(); }
  std::optional<Limit> Find(std::string_view user, std::string_view client_id) const;

 private:
  std::map<Share, double> limits_;
};

}  // namespace gneiss::server
