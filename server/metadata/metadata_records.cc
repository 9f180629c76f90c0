// SPDX-License-Identifier: Apache-2.0
#include "server/metadata/metadata_records.h"

#include <cstdint>
#include <type_traits>
#include <utility>

#include "protocol/messages/metadata/delegation_token_record.h"
#include "protocol/messages/metadata/remove_delegation_token_record.h"
#include "protocol/messages/metadata/zk_migration_state_record.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/metadata/metadata_version.h"

namespace gneiss::server {
namespace {

constexpr std::uint32_t kFrameVersion = 1;

template <class Record>
std::int16_t RecordVersion(std::int16_t metadata_version) {
  // `oldest` is the version at kMetadataVersionMin; each of `levels` has added one.
  [[maybe_unused]] const auto raised = [metadata_version](int oldest, auto... levels) {
    return static_cast<std::int16_t>((oldest + ... + (metadata_version >= levels ? 1 : 0)));
  };
  if constexpr (std::is_same_v<Record, protocol::PartitionRecord> ||
                std::is_same_v<Record, protocol::PartitionChangeRecord>) {
    return raised(0, kDirectoryAssignmentSince, kElrRecordsSince);
  } else if constexpr (std::is_same_v<Record, protocol::RegisterBrokerRecord>) {
    return raised(1, kZkMigrationSince, kDirectoryAssignmentSince, kCordonedLogDirsSince);
  } else if constexpr (std::is_same_v<Record, protocol::BrokerRegistrationChangeRecord>) {
    return raised(1, kDirectoryAssignmentSince, kCordonedLogDirsSince);
  } else {
    static_assert(Record::kMaxVersion == 0, "a new record version needs its metadata.version here");
    return 0;
  }
}

std::unexpected<Error> Unsupported(const char* what, std::uint32_t type, std::uint32_t version) {
  return Fail(Errc::kUnsupportedVersion, std::string(what) + " (type " + std::to_string(type) +
                                             ", version " + std::to_string(version) + ")");
}

template <class Record>
Result<MetadataRecord> DecodeAs(wire::Reader& in, std::uint32_t version) {
  if (version < Record::kMinVersion || version > Record::kMaxVersion) {
    return Unsupported("a metadata record of a newer version", Record::kRecordKey, version);
  }
  GNEISS_ASSIGN_OR_RETURN(Record record, Record::Decode(in, static_cast<std::int16_t>(version)));
  return MetadataRecord(std::move(record));
}

// Tries the alternatives of the variant one after the other: there are two dozen.
template <std::size_t kIndex = 0>
Result<MetadataRecord> DecodeByType(wire::Reader& in, std::uint32_t type, std::uint32_t version) {
  if constexpr (kIndex == std::variant_size_v<MetadataRecord>) {
    return Unsupported("a metadata record of an unknown type", type, version);
  } else {
    using Record = std::variant_alternative_t<kIndex, MetadataRecord>;
    if (type == static_cast<std::uint32_t>(Record::kRecordKey))
      return DecodeAs<Record>(in, version);
    return DecodeByType<kIndex + 1>(in, type, version);
  }
}

}  // namespace

protocol::AccessControlEntryRecord AclRecord(const Uuid& id, const AclResource& resource,
                                             const AclRule& rule) {
  protocol::AccessControlEntryRecord record;
  record.id = id;
  record.resource_type = static_cast<std::int8_t>(resource.type);
  record.resource_name = resource.name;
  record.pattern_type = static_cast<std::int8_t>(resource.pattern);
  record.principal = rule.principal;
  record.host = rule.host;
  record.operation = static_cast<std::int8_t>(rule.operation);
  record.permission_type = static_cast<std::int8_t>(rule.permission);
  return record;
}

protocol::UserScramCredentialRecord ScramRecord(const std::string& user, ScramMechanism mechanism,
                                                const ScramCredential& credential) {
  protocol::UserScramCredentialRecord record;
  record.name = user;
  record.mechanism = static_cast<std::int8_t>(mechanism);
  record.salt = SharedBytes::CopyOf(credential.salt);
  record.stored_key = SharedBytes::CopyOf(credential.stored_key);
  record.server_key = SharedBytes::CopyOf(credential.server_key);
  record.iterations = credential.iterations;
  return record;
}

protocol::DelegationTokenRecord DelegationTokenRecordOf(const DelegationToken& token) {
  protocol::DelegationTokenRecord record;
  record.owner = token.owner;
  record.requester = token.requester;
  record.renewers = token.renewers;
  record.issue_timestamp = token.issued;
  record.max_timestamp = token.expires_at_last;
  record.expiration_timestamp = token.expires;
  record.token_id = token.id;
  return record;
}

Result<std::string> EncodeMetadataRecord(const MetadataRecord& record,
                                         std::int16_t metadata_version) {
  wire::Writer out;
  out.WriteUnsignedVarint(kFrameVersion);
  GNEISS_RETURN_IF_ERROR(std::visit(
      [&](const auto& message) {
        using Record = std::decay_t<decltype(message)>;
        const std::int16_t version = RecordVersion<Record>(metadata_version);
        out.WriteUnsignedVarint(static_cast<std::uint32_t>(Record::kRecordKey));
        out.WriteUnsignedVarint(static_cast<std::uint32_t>(version));
        return message.Encode(out, version);
      },
      record));
  return out.TakeString();
}

Result<MetadataRecord> DecodeMetadataRecord(std::span<const std::byte> bytes) {
  wire::Reader in(bytes);
  const std::uint32_t frame_version = in.ReadUnsignedVarint();
  const std::uint32_t type = in.ReadUnsignedVarint();
  const std::uint32_t version = in.ReadUnsignedVarint();
  GNEISS_RETURN_IF_ERROR(in.status());
  if (frame_version != kFrameVersion) {
    return Fail(Errc::kUnsupportedVersion,
                "a metadata record in frame version " + std::to_string(frame_version));
  }
  return DecodeByType(in, type, version);
}

bool IsForOthers(std::span<const std::byte> bytes) {
  wire::Reader in(bytes);
  const std::uint32_t frame_version = in.ReadUnsignedVarint();
  const std::uint32_t type = in.ReadUnsignedVarint();
  return in.status() && frame_version == kFrameVersion &&
         type == static_cast<std::uint32_t>(protocol::ZkMigrationStateRecord::kRecordKey);
}

}  // namespace gneiss::server
