// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/security/bearer_tokens.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// RemoteKeys gets the keys of issuers of tokens from where they publish them, and asks again at
// intervals, sooner when a token names a key that is not known yet. While an issuer does not answer
// the keys that are there count.
//
// It has a thread of its own from the first Fetch on, so that nobody who logs in waits for an
// issuer. Threads: any, except the destructor, which waits for a request in flight.
class RemoteKeys {
 public:
  // As FetchTokens. What another listener, or an earlier reading of the settings, has fetched from
  // there is not asked for again.
  Result<std::shared_ptr<const BearerTokens>> Fetch(const KeysAddress& address, TokenRules rules)
      EXCLUDES(mutex_);

 private:
  struct Source {
    const KeysAddress address;
    std::string keys;
    std::vector<std::weak_ptr<BearerTokens>> readers{};
    Backoff backoff;
    TimePoint asked{};
    TimePoint next{};
  };

  std::shared_ptr<Source> Find(const KeysAddress& address) REQUIRES(mutex_);
  void AskSoon(const std::weak_ptr<Source>& source) EXCLUDES(mutex_);
  void Run() EXCLUDES(mutex_);
  std::shared_ptr<Source> TakeDue(TimePoint now) EXCLUDES(mutex_);
  TimePoint NextTime() EXCLUDES(mutex_);
  void Renew(Source& source, const Result<std::string>& keys) REQUIRES(mutex_);

  Mutex mutex_;
  std::vector<std::shared_ptr<Source>> sources_ GUARDED_BY(mutex_);
  bool is_started_ GUARDED_BY(mutex_) = false;
  Worker worker_{"token-keys"};
};

}  // namespace gneiss::server
