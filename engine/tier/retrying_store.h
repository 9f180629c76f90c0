// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <glog/logging.h>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/object_store.h"
#include "protocol/base/backoff.h"

namespace gneiss::engine::tier {

// RetryingStore repeats a request for up to `patience` while another store is unavailable. A server
// that has never responded is not waited for, since its address may be wrong. Threads: any.
class RetryingStore final : public ObjectStore {
 public:
  RetryingStore(std::shared_ptr<ObjectStore> store, std::chrono::milliseconds patience)
      : store_(std::move(store)), patience_(patience) {}

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    return Retry([&] { return store_->Get(key, range); });
  }
  Status Put(const std::string& key, const Body& body) override {
    return Retry([&] { return store_->Put(key, body); });
  }
  Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                            const std::string& etag) override {
    return Retry([&] { return store_->PutIf(key, bytes, etag); });
  }
  Status Delete(const std::string& key) override {
    return Retry([&] { return store_->Delete(key); });
  }
  Result<std::vector<std::string>> List(const std::string& prefix) override {
    return Retry([&] { return store_->List(prefix); });
  }

 private:
  template <class Request>
  std::invoke_result_t<Request> Retry(const Request& request) {
    const TimePoint deadline = Clock::System().Now() + patience_;
    Backoff backoff(std::chrono::milliseconds(50), std::chrono::seconds(5), 0.5);
    while (true) {
      auto result = request();
      const int cause = result ? 0 : result.error().os_error;
      if (cause != ENOTCONN) has_responded_ = true;
      if ((cause != EAGAIN && cause != ENOTCONN) || !has_responded_ || !backoff.Sleep(deadline))
        return result;
      LOG_EVERY_T(WARNING, 10) << "tiered storage: retrying error=" << result.error().detail;
    }
  }

  const std::shared_ptr<ObjectStore> store_;
  const std::chrono::milliseconds patience_;
  std::atomic<bool> has_responded_ = false;
};

}  // namespace gneiss::engine::tier
