// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "protocol/base/mutex.h"
#include "server/metadata/metadata_image.h"
#include "server/security/hashes.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// ScramPasswords checks the passwords of basic authentication against SCRAM credentials. That takes
// milliseconds and every request repeats it, so successes are cached, as keyed hashes of credential
// and password: a changed or deleted credential takes effect at once. Threads: any.
class ScramPasswords {
 public:
  // A failure takes as long for a user who does not exist.
  bool Verify(const SaslSettings& sasl, const MetadataImage& image, const std::string& user,
              std::string_view password) EXCLUDES(mutex_);

 private:
  std::string DigestOf(const ScramCredential& credential, std::string_view password)
      REQUIRES(mutex_);

  Mutex mutex_;
  std::string key_ GUARDED_BY(mutex_);  // random, made at first use
  std::set<std::string> verified_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
