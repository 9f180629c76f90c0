// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace gneiss::wire {

// The fields that a Scanner reports. The last three are positions, and have no bytes.
enum class FieldRole : std::uint8_t {
  kNone,
  kErrorCode,
  kTopicName,
  kTopicId,
  kGroupId,
  kResourceType,
  kResourceName,
  kAllowAutoCreation,
  kNodeId,
  kHost,
  kPort,
  kAfterBrokers,
  kEndpoints,        // NodeEndpoints and the tagged fields follow, and end the message
  kTaggedEndpoints,  // the last tagged fields follow; tag 0 is NodeEndpoints
};

// A plan is an array of steps that ends with kEnd. protocol/gen/scan_plans.py generates them.
struct ScanStep {
  enum class Kind : std::uint8_t {
    kFixed,  // `size` bytes
    // A count, and `size` bytes for each.
    kInt16Sized,
    kInt32Sized,
    kCompactSized,
    // A count, and the next `size` steps for each. kRepeat follows those.
    kArray,
    kCompactArray,
    kNullable,
    kRepeat,
    kTags,
    kEnd,
  };
  Kind kind;
  FieldRole role;
  std::uint16_t size;
};

// Both begin with the header's tagged fields, if it has them.
struct VersionPlans {
  const ScanStep* request;
  const ScanStep* response;
};

struct ApiPlans {
  std::int16_t key;
  std::string_view name;
  std::int16_t min_version;
  std::int16_t max_version;
  std::int16_t first_flexible;
  bool has_host_in_response;
  const VersionPlans* versions;

  // Null for a version outside the schema.
  const VersionPlans* Of(std::int16_t version) const {
    return version < min_version || version > max_version ? nullptr
                                                          : &versions[version - min_version];
  }
};

// Scanner walks a message that arrives in pieces, without decoding it or allocating. It skips all
// but the fields with a role, so the caller need not even read record bytes. Threads: one at a
// time.
class Scanner {
 public:
  enum class Outcome : std::uint8_t { kField, kNeedsInput, kEnd, kMalformed };
  struct Field {
    FieldRole role = FieldRole::kNone;
    const std::byte* begin = nullptr;  // with its length prefix
    std::span<const std::byte> value;  // empty for null
  };

  explicit Scanner(const ScanStep* plan) : step_(plan) {}

  // Consumes `input` up to the end of the next field with a role. After kNeedsInput, what is left
  // of it (about 32 KiB at most) has to begin the next input.
  Outcome Next(std::span<const std::byte>& input);
  const Field& field() const { return field_; }

  // How many of the next bytes it will not look at. The caller may Skip these instead.
  std::size_t skippable() const { return skippable_; }
  void Skip(std::size_t bytes) { skippable_ -= bytes; }

 private:
  class Cursor;
  // Changes nothing if the cursor fails. Returns whether it has found a field.
  bool Step(Cursor& in);
  bool Take(Cursor& in, std::size_t count);
  void Enter(const Cursor& in, std::size_t count);
  void StepTag(Cursor& in);

  const ScanStep* step_;
  std::size_t skippable_ = 0;
  std::uint32_t tags_left_ = 0;
  std::uint32_t depth_ = 0;
  std::array<std::uint32_t, 8> elements_left_{};  // by depth
  Field field_;
};

}  // namespace gneiss::wire
