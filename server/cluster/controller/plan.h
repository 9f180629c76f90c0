// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"
#include "server/cluster/controller/topic_clone.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {

class MutationQuota;

using protocol::ErrorCode;

// A clone of a topic, and what there is of it in the plan: to be taken back if it cannot be made.
struct PlannedClone {
  TopicClone clone;
  std::size_t answer = 0;
  std::size_t first_record = 0;
  std::size_t record_count = 0;
};

// What a broker is to listen on from now on, with which settings of its own, and where it stands in
// the plan.
struct PlannedListeners {
  std::vector<ListenerConfig> listeners;
  ConfigMap settings;
  std::size_t answer = 0;
  std::size_t first_record = 0;
  std::size_t record_count = 0;
};

// A plan is what one request would change: the records to write, and the answer once they are
// written. The Plan... functions are pure but for the topic ids that they draw.
template <class Response>
struct Plan {
  std::vector<MetadataRecord> records;
  Response response;
  // To be made before the records are written; by the index of their answer. CreateTopics only.
  std::vector<PlannedClone> clones{};
  // To be bound before the records are written. Changes of configs only.
  std::optional<PlannedListeners> listeners{};
};

// One refused element of a request.
struct Refusal {
  ErrorCode code = ErrorCode::kNone;
  std::string message;  // for the client
};

template <class T>
using Checked = std::expected<T, Refusal>;

inline std::unexpected<Refusal> Reject(ErrorCode code, std::string message) {
  return std::unexpected(Refusal{code, std::move(message)});
}

// What plans need beside the image and the request.
struct PlanContext {
  const BrokerConfig& config;
  Uuid directory_id;               // of this broker's only log directory; zero when it has several
  MutationQuota* quota = nullptr;  // null: partitions may be created and deleted without limit
  LeaderEpoch leader_epoch{0};     // in which new partitions begin
  std::vector<BrokerId> voters{};  // of the quorum whose active controller plans; else empty
  std::uint64_t seed = 0;          // for replica placement

  bool IsQuorum() const { return !voters.empty(); }

  // Charges them to whoever asked.
  std::optional<Refusal> CheckQuota(std::size_t partitions) const;
};

// No `value`: it is deleted.
MetadataRecord ConfigChangeRecord(const ConfigResource& resource, std::string name,
                                  std::optional<std::string> value);

// Kafka's bound on the records of one request; above it the whole request is refused.
inline constexpr std::size_t kRecordsPerRequestMax = 10'000;
// For such a request. `what` it does more of: "creates more partitions".
Refusal AboveRecordsMax(const std::string& what);

// `what` is the subject of the message: "SCRAM".
Refusal NeedsMetadataVersion(const std::string& what, std::int16_t level);

// Notes a refusal in an element of a response.
template <class Element>
void Refuse(Element& element, Refusal refusal) {
  element.error_code = ToWire(refusal.code);
  element.error_message = std::move(refusal.message);
}

// Refuses every element when the request needs more records than it may. `what`: it changes.
template <class Elements>
bool RefuseTooMany(const std::vector<MetadataRecord>& records, const std::string& what,
                   Elements& elements) {
  if (records.size() <= kRecordsPerRequestMax) return false;
  for (auto& element : elements) {
    Refuse(element, AboveRecordsMax("changes more " + what));
  }
  return true;
}

}  // namespace gneiss::server
