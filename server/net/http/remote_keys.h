// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/security/bearer_tokens.h"
#include "server/security/sasl_settings.h"

namespace gneiss::server {

// RemoteKeys gets the keys of issuers of tokens from where they publish them, and asks again at
// intervals, sooner when a token names a key that is not known yet. While an issuer does not answer
// the keys that are there count.
//
// It has a thread of its own from the first Fetch on, so that nobody who logs in waits for an
// issuer. Threads: any, except the destructor.
class RemoteKeys {
 public:
  RemoteKeys() = default;
  ~RemoteKeys();  // waits for an answer that is under way
  RemoteKeys(const RemoteKeys&) = delete;
  RemoteKeys& operator=(const RemoteKeys&) = delete;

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
  // Null: it is to end.
  std::shared_ptr<Source> AwaitDue() EXCLUDES(mutex_);
  std::shared_ptr<Source> TakeDue(TimePoint now) REQUIRES(mutex_);
  TimePoint NextTime() const REQUIRES(mutex_);
  void Renew(Source& source, const Result<std::string>& keys) REQUIRES(mutex_);

  Mutex mutex_;
  CondVar changed_;
  std::vector<std::shared_ptr<Source>> sources_ GUARDED_BY(mutex_);
  bool stops_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace gneiss::server
