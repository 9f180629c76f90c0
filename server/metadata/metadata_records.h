// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/base/result.h"
#include "protocol/messages/metadata/abort_transaction_record.h"
#include "protocol/messages/metadata/access_control_entry_record.h"
#include "protocol/messages/metadata/begin_transaction_record.h"
#include "protocol/messages/metadata/broker_registration_change_record.h"
#include "protocol/messages/metadata/clear_elr_record.h"
#include "protocol/messages/metadata/client_quota_record.h"
#include "protocol/messages/metadata/config_record.h"
#include "protocol/messages/metadata/delegation_token_record.h"
#include "protocol/messages/metadata/end_transaction_record.h"
#include "protocol/messages/metadata/feature_level_record.h"
#include "protocol/messages/metadata/fence_broker_record.h"
#include "protocol/messages/metadata/no_op_record.h"
#include "protocol/messages/metadata/partition_change_record.h"
#include "protocol/messages/metadata/partition_record.h"
#include "protocol/messages/metadata/producer_ids_record.h"
#include "protocol/messages/metadata/register_broker_record.h"
#include "protocol/messages/metadata/register_controller_record.h"
#include "protocol/messages/metadata/remove_access_control_entry_record.h"
#include "protocol/messages/metadata/remove_delegation_token_record.h"
#include "protocol/messages/metadata/remove_topic_record.h"
#include "protocol/messages/metadata/remove_user_scram_credential_record.h"
#include "protocol/messages/metadata/topic_record.h"
#include "protocol/messages/metadata/unfence_broker_record.h"
#include "protocol/messages/metadata/unregister_broker_record.h"
#include "protocol/messages/metadata/unregister_controller_record.h"
#include "protocol/messages/metadata/user_scram_credential_record.h"
#include "server/metadata/acl_table.h"
#include "server/metadata/delegation_token.h"
#include "server/metadata/scram_credential.h"

namespace gneiss::server {

// The finalized metadata.version that our records follow: 4.4-IV2.
inline constexpr std::int16_t kMetadataVersion = 33;
inline constexpr std::string_view kMetadataVersionFeature = "metadata.version";

// Kafka's name for the log of these records.
inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

// One record of Kafka's metadata log, of the types that this broker acts on. A log of its own with
// any other type is refused (see DecodeMetadataRecord), so that nothing is ever passed over in
// silence.
using MetadataRecord =
    std::variant<protocol::AbortTransactionRecord, protocol::AccessControlEntryRecord,
                 protocol::BeginTransactionRecord, protocol::BrokerRegistrationChangeRecord,
                 protocol::ClearElrRecord, protocol::ClientQuotaRecord, protocol::ConfigRecord,
                 protocol::DelegationTokenRecord, protocol::EndTransactionRecord,
                 protocol::FeatureLevelRecord, protocol::FenceBrokerRecord, protocol::NoOpRecord,
                 protocol::PartitionChangeRecord, protocol::PartitionRecord,
                 protocol::ProducerIdsRecord, protocol::RegisterBrokerRecord,
                 protocol::RegisterControllerRecord, protocol::RemoveAccessControlEntryRecord,
                 protocol::RemoveDelegationTokenRecord, protocol::RemoveTopicRecord,
                 protocol::RemoveUserScramCredentialRecord, protocol::TopicRecord,
                 protocol::UnfenceBrokerRecord, protocol::UnregisterBrokerRecord,
                 protocol::UnregisterControllerRecord, protocol::UserScramCredentialRecord>;

// A record's frame in the log is Kafka's: frame version (1), record type and record version, each
// an unsigned varint, then the message.
// ON DISK: the values of the metadata store.

// The record that adds an ACL.
protocol::AccessControlEntryRecord AclRecord(const Uuid& id, const AclResource& resource,
                                             const AclRule& rule);

// The record that gives a user a credential.
protocol::UserScramCredentialRecord ScramRecord(const std::string& user, ScramMechanism mechanism,
                                                const ScramCredential& credential);

// The record that makes a delegation token, or changes it.
protocol::DelegationTokenRecord DelegationTokenRecordOf(const DelegationToken& token);

// In the newest version of its type that `metadata_version` allows. Errors: kInvalidArgument for a
// field that this version lacks, or a string beyond the format's bound of 32767 bytes, which a
// config list that grows by APPEND can reach.
Result<std::string> EncodeMetadataRecord(const MetadataRecord& record,
                                         std::int16_t metadata_version = kMetadataVersion);

// Errors: kMalformed; kUnsupportedVersion for a frame, type or version that this build does not
// know, with a detail that names it.
Result<MetadataRecord> DecodeMetadataRecord(std::span<const std::byte> bytes);

// Whether replay skips this record of the quorum's log: the state of a finished migration from
// ZooKeeper.
bool IsForOthers(std::span<const std::byte> bytes);

}  // namespace gneiss::server
