// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "server/metadata/metadata_image.h"
#include "server/quota/quota_limits.h"
#include "server/quota/sampled_rate.h"

namespace gneiss::server {

// What quotas limit, each in its own unit per second.
enum class QuotaKind : std::uint8_t {
  kProduce,     // bytes of Produce requests
  kFetch,       // bytes of records that Fetch answers
  kRequest,     // hundredths of a thread's second
  kMutation,    // partitions that are created or deleted
  kConnection,  // connections of an address
};
inline constexpr std::size_t kQuotaKinds = 5;
std::string_view ToString(QuotaKind kind);  // as metrics name it

// Who is charged. For connections `user` is the address.
struct QuotaPayer {
  std::string_view user;
  std::string_view client_id{};
};

// ClientQuotas knows what each client may use (KIP-13, KIP-124, KIP-599, KIP-612) and what it has
// used lately, and says how long one that has used too much must pause. Without quotas a charge
// costs one load.
// Threads: any.
class ClientQuotas {
 public:
  struct Windows {
    QuotaWindow clients;
    QuotaWindow controller;  // of kMutation
  };
  ClientQuotas(const Windows& windows, Clock& clock);

  // Holds from the next charge on. What was used stays used.
  void Set(const MetadataImage::ClientQuotas& quotas);

  // Whether anybody has a quota of this kind.
  bool IsLimited(QuotaKind kind) const {
    return Of(kind).is_limited.load(std::memory_order_relaxed);
  }
  // Adds to what the payer has used. The pause that brings it back to its quota; zero: none.
  // Pauses for kRequest and kConnection are no longer than one sample of the window.
  std::chrono::milliseconds Charge(QuotaKind kind, const QuotaPayer& payer, double amount);
  void TakeBack(QuotaKind kind, const QuotaPayer& payer, double amount);
  // The same for kMutation, where one request may use a great deal at once: while nothing is owed
  // any amount passes, and is paid for later. With `kRefuse` nothing is charged for what must wait.
  enum class WhenOwing { kRefuse, kChargeAll };
  std::chrono::milliseconds ChargeMutation(const QuotaPayer& payer, double partitions,
                                           WhenOwing when_owing);
  // The most that the payer can use at once without a pause; infinity when it has no quota.
  double BurstMax(QuotaKind kind, const QuotaPayer& payer) const;

  struct Metrics {
    std::uint64_t pauses = 0;
    std::uint64_t pause_ms = 0;
  };
  Metrics metrics(QuotaKind kind) const;
  std::size_t payers(QuotaKind kind) const;  // that are remembered

 private:
  struct Usage {
    std::atomic<bool> is_limited = false;
    std::atomic<std::uint64_t> pauses = 0;
    std::atomic<std::uint64_t> pause_ms = 0;
    mutable Mutex mutex;
    std::shared_ptr<const QuotaLimits> limits GUARDED_BY(mutex) = std::make_shared<QuotaLimits>();
    std::map<QuotaLimits::Share, SampledRate> rates GUARDED_BY(mutex);  // but for kMutation
    // Of kMutation: until when what was used is paid for. When that is over for as long as the
    // window, a whole burst is there.
    std::map<QuotaLimits::Share, TimePoint> paid_until GUARDED_BY(mutex);
    TimePoint swept GUARDED_BY(mutex);  // when payers that are gone were last dropped
  };

  Usage& Of(QuotaKind kind) { return usages_[static_cast<std::size_t>(kind)]; }
  const Usage& Of(QuotaKind kind) const { return usages_[static_cast<std::size_t>(kind)]; }
  // What binds the payer. Nothing while nobody has a quota of this kind.
  std::optional<QuotaLimits::Limit> Find(QuotaKind kind, const QuotaPayer& payer) const;
  void Sweep(Usage& usage, TimePoint now) REQUIRES(usage.mutex);
  static std::chrono::milliseconds Note(Usage& usage, std::chrono::milliseconds pause);

  const Windows windows_;
  Clock& clock_;
  std::array<Usage, kQuotaKinds> usages_;
};

}  // namespace gneiss::server
