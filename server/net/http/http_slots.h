// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>

#include "server/base/limits.h"
#include "server/net/http/http_limits.h"
#include "server/net/http/http_stream.h"

namespace gneiss::server {

// HttpSlots bounds the connections of one server. Requests with credentials have slots of their
// own, so that they cannot keep health checks out. Threads: the server's loop.
class HttpSlots {
 public:
  // Occupies a slot while it lives.
  class Slot {
   public:
    explicit Slot(int& count) : count_(count) { ++count_; }
    ~Slot() { --count_; }
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;

   private:
    int& count_;
  };

  // While it lives the connection is idle or waits for its peer: it can time out or be evicted.
  class Wait {
   public:
    Wait(HttpSlots& slots, HttpStream& stream) : slots_(slots), number_(++slots.waits_) {
      stream.ExpireAfter(limits::kHttpTimeout);
      slots_.waiting_.emplace(number_, &stream);
    }
    ~Wait() { slots_.waiting_.erase(number_); }
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;

   private:
    HttpSlots& slots_;
    const std::uint64_t number_;
  };

  // Counts a large response until it is sent. Those of applications have a budget of their own, so
  // that they keep no scrape out. Any one fits while there are few others.
  class ResponseBytes {
   public:
    ResponseBytes(HttpSlots& slots, std::size_t size, bool is_for_application)
        : used_(is_for_application ? slots.application_bytes_ : slots.response_bytes_),
          size_(size <= limits::kHttpBodyBytesMax ? 0 : size),
          fits_(size_ == 0 ||
                used_ < slots.limits_.response_bytes_max * (is_for_application ? 1 : 4)) {
      if (fits_) used_ += size_;
    }
    ~ResponseBytes() {
      if (fits_) used_ -= size_;
    }
    ResponseBytes(const ResponseBytes&) = delete;
    ResponseBytes& operator=(const ResponseBytes&) = delete;

    bool fits() const { return fits_; }

   private:
    std::size_t& used_;
    const std::size_t size_;
    const bool fits_;
  };

  explicit HttpSlots(const HttpLimits& limits) : limits_(limits) {}

  // At the limit it evicts the connection that has waited longest. False: all are being served.
  bool AdmitConnection() {
    if (connections_ - with_credentials_ - interactive_ < limits_.connections_max) return true;
    if (waiting_.empty()) return false;
    waiting_.extract(waiting_.begin()).mapped()->Cancel();
    return true;
  }
  bool admits_credentials() const { return with_credentials_ < limits_.authentications_max; }
  bool admits_interactive() const { return interactive_ < limits_.interactive_requests_max; }
  bool admits_application() const { return of_applications_ < limits_.application_requests_max; }

  Slot ForConnection() { return Slot(connections_); }
  Slot ForCredentials() { return Slot(with_credentials_); }
  Slot ForInteractive() { return Slot(interactive_); }
  Slot ForApplication() { return Slot(of_applications_); }

  bool ReserveBodyBytes(std::size_t size) {
    if (size > limits_.body_bytes_max - body_bytes_) return false;
    body_bytes_ += size;
    return true;
  }
  void ReleaseBodyBytes(std::size_t size) { body_bytes_ -= size; }

 private:
  const HttpLimits limits_;
  std::size_t body_bytes_ = 0;
  std::size_t response_bytes_ = 0, application_bytes_ = 0;
  int connections_ = 0;
  int with_credentials_ = 0;                      // of connections_
  int interactive_ = 0;                           // likewise
  int of_applications_ = 0;                       // likewise
  std::map<std::uint64_t, HttpStream*> waiting_;  // oldest first
  std::uint64_t waits_ = 0;
};

}  // namespace gneiss::server
