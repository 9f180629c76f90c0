// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server {

// KerberosNameRules is sasl.kerberos.principal.to.local.rules. The first rule that applies counts.
// Errors are ends of sentences for an operator. Threads: any.
class KerberosNameRules {
 public:
  static Result<KerberosNameRules> Parse(std::string_view text, std::string default_realm);

  Result<std::string> UserOf(const std::string& principal) const;

 private:
  struct Rule;

  std::string default_realm_;
  std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace gneiss::server
