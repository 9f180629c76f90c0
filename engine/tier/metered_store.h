// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/remote_tier.h"
#include "engine/cleaner/throttle.h"

namespace gneiss::engine::tier {

// MeteredStore counts the requests to another store, and holds objects to the quotas. Threads: any.
class MeteredStore final : public ObjectStore {
 public:
  explicit MeteredStore(std::shared_ptr<ObjectStore> store) : store_(std::move(store)) {}

  // Threads: one at a time.
  void SetRates(double upload, double download) {
    if (std::exchange(upload_rate_, upload) != upload) uploads_.SetRate(upload);
    if (std::exchange(download_rate_, download) != download) downloads_.SetRate(download);
  }
  RemoteStats Stats() const {
    return {.requests = requests_,
            .failed_requests = failures_,
            .uploaded_bytes = uploaded_,
            .downloaded_bytes = downloaded_};
  }

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    if (range) downloads_.Spend(range->bytes);
    Result<Object> object = Counted([&] { return store_->Get(key, range); });
    if (object) downloaded_ += object->bytes.size();
    return object;
  }
  Status Put(const std::string& key, const Body& body) override {
    std::size_t bytes = 0;
    const Body measured = [&] {
      bytes = 0;
      return [&bytes, next = body()] {
        Result<std::string_view> piece = next();
        if (piece) bytes += piece->size();
        return piece;
      };
    };
    GNEISS_RETURN_IF_ERROR(Counted([&] { return store_->Put(key, measured); }));
    uploaded_ += bytes;
    uploads_.Spend(bytes);
    return {};
  }
  Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                            const std::string& etag) override {
    return Counted([&] { return store_->PutIf(key, bytes, etag); });
  }
  Status Delete(const std::string& key) override {
    return Counted([&] { return store_->Delete(key); });
  }
  Result<std::vector<std::string>> List(const std::string& prefix) override {
    return Counted([&] { return store_->List(prefix); });
  }
  void Interrupt() override {
    uploads_.Stop();
    downloads_.Stop();
    store_->Interrupt();
  }

  bool is_interrupted() const override { return uploads_.stopped(); }

 private:
  template <class Request>
  std::invoke_result_t<Request> Counted(const Request& request) {
    if (uploads_.stopped()) return Fail(Errc::kStorage, "the broker is stopping");
    ++requests_;
    auto result = request();
    if (!result && result.error().code == Errc::kStorage) ++failures_;
    return result;
  }

  const std::shared_ptr<ObjectStore> store_;
  double upload_rate_ = std::numeric_limits<double>::max();
  double download_rate_ = upload_rate_;
  Throttle uploads_{upload_rate_, Clock::System()};
  Throttle downloads_{download_rate_, Clock::System()};
  std::atomic<std::uint64_t> requests_ = 0, failures_ = 0, uploaded_ = 0, downloaded_ = 0;
};

}  // namespace gneiss::engine::tier
