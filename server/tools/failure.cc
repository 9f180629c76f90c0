// SPDX-License-Identifier: Apache-2.0
#include "server/tools/failure.h"

#include <iostream>
#include "server/net/client/retry.h"

namespace gneiss::tools {
namespace {

using protocol::ErrorCode;

struct Wording {
  ErrorCode code;
  std::string_view exception;  // without the word Exception; empty: as the code's name says
  std::string_view message;    // for responses that have none; empty: the code's name
};

constexpr Wording kWordings[] = {
    {ErrorCode::kUnknownServerError, "UnknownServer",
     "The server experienced an unexpected error when processing the request."},
    {ErrorCode::kOffsetOutOfRange, "",
     "The requested offset is not within the range of offsets maintained by the server."},
    {ErrorCode::kCorruptMessage, "CorruptRecord", ""},
    {ErrorCode::kUnknownTopicOrPartition, "", "This server does not host this topic-partition."},
    {ErrorCode::kLeaderNotAvailable, "",
     "There is no leader for this topic-partition as we are in the middle of a leadership "
     "election."},
    {ErrorCode::kRequestTimedOut, "Timeout", "The request timed out."},
    {ErrorCode::kMessageTooLarge, "RecordTooLarge",
     "The request included a message larger than the max message size the server will accept."},
    {ErrorCode::kStaleControllerEpoch, "ControllerMoved", ""},
    {ErrorCode::kNetworkException, "Network",
     "The server disconnected before a response was received."},
    {ErrorCode::kCoordinatorLoadInProgress, "",
     "The coordinator is loading and hence can't process requests."},
    {ErrorCode::kCoordinatorNotAvailable, "", "The coordinator is not available."},
    {ErrorCode::kNotCoordinator, "", "This is not the correct coordinator."},
    {ErrorCode::kInvalidTopicException, "InvalidTopic",
     "The request attempted to perform an operation on an invalid topic."},
    {ErrorCode::kRecordListTooLarge, "RecordBatchTooLarge",
     "The request included message batch larger than the configured segment size on the server."},
    {ErrorCode::kNotEnoughReplicas, "",
     "Messages are rejected since there are fewer in-sync replicas than required."},
    {ErrorCode::kInvalidGroupId, "", "The group id is invalid."},
    {ErrorCode::kUnknownMemberId, "", "The coordinator is not aware of this member."},
    {ErrorCode::kTopicAuthorizationFailed, "TopicAuthorization", "Topic authorization failed."},
    {ErrorCode::kGroupAuthorizationFailed, "GroupAuthorization", "Group authorization failed."},
    {ErrorCode::kClusterAuthorizationFailed, "ClusterAuthorization",
     "Cluster authorization failed."},
    {ErrorCode::kUnsupportedVersion, "", "The version of API is not supported."},
    {ErrorCode::kTopicAlreadyExists, "TopicExists", "Topic with this name already exists."},
    {ErrorCode::kInvalidPartitions, "", "Number of partitions is below 1."},
    {ErrorCode::kInvalidReplicationFactor, "",
     "Replication factor is below 1 or larger than the number of available brokers."},
    {ErrorCode::kInvalidReplicaAssignment, "", "Replica assignment is invalid."},
    {ErrorCode::kInvalidConfig, "InvalidConfiguration", "Configuration is invalid."},
    {ErrorCode::kNotController, "", "This is not the correct controller for this cluster."},
    {ErrorCode::kSecurityDisabled, "", "Security features are disabled."},
    {ErrorCode::kKafkaStorageError, "KafkaStorage",
     "Disk error when trying to access log file on the disk."},
    {ErrorCode::kSaslAuthenticationFailed, "SaslAuthentication", "SASL Authentication failed."},
    {ErrorCode::kNonEmptyGroup, "GroupNotEmpty", "The group is not empty."},
    {ErrorCode::kGroupIdNotFound, "", "The group id does not exist."},
    // Brokers before Kafka 2.4 send no reason.
    {ErrorCode::kInvalidRecord, "",
     "The broker has refused the record. A compacted topic takes none without a key."},
    {ErrorCode::kGroupSubscribedToTopic, "",
     "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to "
     "it."},
    {ErrorCode::kUnstableOffsetCommit, "", "There are unstable offsets that need to be cleared."},
    {ErrorCode::kResourceNotFound, "",
     "A request illegally referred to a resource that does not exist."},
    {ErrorCode::kUnknownTopicId, "", "This server does not host this topic ID."},
    {ErrorCode::kLogDirNotFound, "",
     "The user-specified log directory is not found in the broker config."},
    {ErrorCode::kPreferredLeaderNotAvailable, "", "The preferred leader was not available."},
    {ErrorCode::kEligibleLeadersNotAvailable, "",
     "Eligible topic partition leaders are not available."},
    {ErrorCode::kNoReassignmentInProgress, "", "No partition reassignment is in progress."},
    {ErrorCode::kDuplicateVoter, "", "The voter is already part of the set of voters."},
    {ErrorCode::kVoterNotFound, "", "The voter is not part of the set of voters."},
    {ErrorCode::kBrokerIdNotRegistered, "", "The given broker ID was not registered."},
};

const Wording* WordingOf(ErrorCode code) {
  for (const Wording& wording : kWordings) {
    if (wording.code == code) return &wording;
  }
  return nullptr;
}

// GROUP_ID_NOT_FOUND as GroupIdNotFound, which is how nearly all of Kafka's classes are named.
std::string CamelCase(std::string_view name) {
  std::string out;
  bool first = true;
  for (const char c : name) {
    if (c == '_') {
      first = true;
    } else {
      out += first || c < 'A' || c > 'Z' ? c : static_cast<char>(c - 'A' + 'a');
      first = false;
    }
  }
  return out;
}

}  // namespace

Failure Failure::Of(std::int16_t code, const std::optional<std::string>& message) {
  const ErrorCode known = protocol::ErrorCodeFromWire(code);
  const std::string name(protocol::ToString(known));
  const Wording* wording = WordingOf(known);
  std::string exception = wording == nullptr || wording->exception.empty()
                              ? CamelCase(name)
                              : std::string(wording->exception);
  std::string text = message.value_or("");
  if (!message) {
    text = wording == nullptr || wording->message.empty() ? name : std::string(wording->message);
  }
  Failure failure = KafkaError(exception + "Exception", std::move(text));
  failure.code_ = known;
  return failure;
}

std::string Failure::Trace() const {
  const bool waited = code_ != ErrorCode::kNone || ShortClass() == "TimeoutException";
  if (!waited) return ToString() + causes_;
  return "java.util.concurrent.ExecutionException: " + ToString() + "\nCaused by: " + ToString() +
         causes_;
}

std::string Failure::Report() const {
  return (code_ != ErrorCode::kNone ? ToString() : message_) + "\n" + Trace();
}

Failure Failure::CausedBy(const Failure& cause) const {
  Failure failure = *this;
  failure.causes_ = "\nCaused by: " + cause.Trace();
  return failure;
}

Failure Failure::NoResponse(std::string message) {
  Failure failure = TimedOut(std::move(message));
  failure.is_no_response_ = true;
  return failure;
}

bool IsRetriableForAdmin(ErrorCode code) {
  using enum ErrorCode;
  // These are the result of a command, or need an operator. After the last two it may have had its
  // effect.
  return IsRetriable(code) &&
         !client::IsOneOf(code, {kUnknownTopicOrPartition, kUnknownTopicId, kElectionNotNeeded,
                                 kPreferredLeaderNotAvailable, kEligibleLeadersNotAvailable,
                                 kReplicaNotAvailable, kListenerNotFound, kKafkaStorageError,
                                 kCorruptMessage, kThrottlingQuotaExceeded, kNotEnoughReplicas,
                                 kNotEnoughReplicasAfterAppend, kRequestTimedOut});
}

void Check(std::int16_t code, const std::optional<std::string>& message) {
  if (code != protocol::ToWire(ErrorCode::kNone)) throw Failure::Of(code, message);
}

Failure IllegalArgument(std::string message) {
  return {"java.lang.IllegalArgumentException", std::move(message)};
}

Failure KafkaError(std::string_view name, std::string message) {
  const std::string package = name == "InvalidRecordException" ? "" : "errors.";
  return {"org.apache.kafka.common." + package + std::string(name), std::move(message)};
}

Failure CommandFailed(std::string message) {
  return {"org.apache.kafka.tools.AdminCommandFailedException", std::move(message)};
}

Failure OperationFailed(std::string message) {
  return {"org.apache.kafka.tools.AdminOperationException", std::move(message)};
}

Failure ConfigFailure(const Error& error) {
  if (error.code == Errc::kNotFound) return {"java.nio.file.NoSuchFileException", error.detail};
  if (error.code == Errc::kInvalidArgument) {
    return {"org.apache.kafka.common.config.ConfigException", error.detail};
  }
  return KafkaError("SslAuthenticationException", error.detail);
}

void GiveUp(const std::string& message) {
  std::cout.flush();
  std::cerr << message << "\n";
  throw Exit{1};
}

Failure TimedOut(std::string message) { return KafkaError("TimeoutException", std::move(message)); }

}  // namespace gneiss::tools
