// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/remote_keys.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "server/net/http/http_client.h"

namespace gneiss::server {
namespace {

// Anybody can send a token with an unknown key.
constexpr std::chrono::seconds kAskedForIntervalMin{10};

Result<std::string> FetchKeys(const KeysAddress& address) {
  return FetchBody({.url = address.url, .trusted = address.trusted, .timeout = address.timeout});
}

}  // namespace

std::shared_ptr<RemoteKeys::Source> RemoteKeys::Find(const KeysAddress& address) {
  const auto found = std::ranges::find_if(sources_, [&](const std::shared_ptr<Source>& source) {
    return source->address.url == address.url && source->address.trusted == address.trusted;
  });
  return found == sources_.end() ? nullptr : *found;
}

Result<std::shared_ptr<const BearerTokens>> RemoteKeys::Fetch(const KeysAddress& address,
                                                              TokenRules rules) {
  std::shared_ptr<Source> source;
  {
    const MutexLock lock(mutex_);
    source = Find(address);
  }
  if (source == nullptr) {
    GNEISS_ASSIGN_OR_RETURN(std::string keys, FetchKeys(address));
    const TimePoint now = Clock::System().Now();
    source = std::make_shared<Source>(Source{.address = address,
                                             .keys = std::move(keys),
                                             .backoff = {address.retry_min, address.retry_max},
                                             .asked = now,
                                             .next = now + address.refresh_interval});
  }
  const MutexLock lock(mutex_);
  auto on_unknown_key = [this, weak = std::weak_ptr(source)] { AskSoon(weak); };
  GNEISS_ASSIGN_OR_RETURN(
      std::shared_ptr<BearerTokens> tokens,
      BearerTokens::Make(source->keys, std::move(rules), std::move(on_unknown_key)));
  source->readers.push_back(tokens);
  if (std::ranges::find(sources_, source) == sources_.end()) sources_.push_back(source);
  if (!is_started_) is_started_ = worker_.Start([this] { Run(); });
  worker_.Wake();
  return tokens;
}

void RemoteKeys::AskSoon(const std::weak_ptr<Source>& source) {
  const MutexLock lock(mutex_);
  if (const std::shared_ptr<Source> known = source.lock()) {
    known->next = std::min(known->next, known->asked + kAskedForIntervalMin);
    worker_.Wake();
  }
}

void RemoteKeys::Run() {
  while (worker_.Wait(NextTime())) {
    const std::shared_ptr<Source> due = TakeDue(Clock::System().Now());
    if (due == nullptr) continue;
    const Result<std::string> keys = FetchKeys(due->address);  // which never changes
    const MutexLock lock(mutex_);
    Renew(*due, keys);
  }
}

// Drops what nobody needs any more.
std::shared_ptr<RemoteKeys::Source> RemoteKeys::TakeDue(TimePoint now) {
  const MutexLock lock(mutex_);
  std::erase_if(sources_, [](const std::shared_ptr<Source>& source) {
    std::erase_if(source->readers, [](const auto& reader) { return reader.expired(); });
    return source->readers.empty();
  });
  const auto due = std::ranges::find_if(
      sources_, [now](const std::shared_ptr<Source>& source) { return source->next <= now; });
  return due == sources_.end() ? nullptr : *due;
}

TimePoint RemoteKeys::NextTime() {
  const MutexLock lock(mutex_);
  constexpr std::chrono::hours kLongest{1};
  TimePoint next = Clock::System().Now() + kLongest;
  for (const std::shared_ptr<Source>& source : sources_) next = std::min(next, source->next);
  return next;
}

void RemoteKeys::Renew(Source& source, const Result<std::string>& keys) {
  source.asked = Clock::System().Now();
  Status renewed = keys ? Status() : std::unexpected(keys.error());
  for (const std::weak_ptr<BearerTokens>& reader : source.readers) {
    const std::shared_ptr<BearerTokens> tokens = reader.lock();
    if (renewed && tokens != nullptr) renewed = tokens->Renew(*keys);
  }
  if (renewed) {
    source.keys = *keys;
    source.backoff.Reset();
    source.next = source.asked + source.address.refresh_interval;
    return;
  }
  LOG_EVERY_T(WARNING, 60) << "failed to refresh the JWKS, keeping the previous keys url="
                           << source.address.url << " error=" << renewed.error().detail;
  source.next = source.asked + source.backoff.Next();
}

}  // namespace gneiss::server
