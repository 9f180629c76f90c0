// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/cluster/controller/controller.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// ForwardingController passes requests on to the active controller of a quorum, each in an Envelope
// that tells whose it is; what the broker itself wants goes without one.
//
// An answer comes when this broker's own metadata have what was changed, so that a client that
// hears of a new topic can use it here, or after a second at most. A request of which nobody knows
// whether it was carried out, since the connection was lost, is made again only if that does no
// harm; else it is answered with REQUEST_TIMED_OUT.
//
// The calls block, on a few threads of their own. What waits for these is bounded.
// Threads: any, except Start, Stop and the destructor.
class ForwardingController final : public Controller {
 public:
  // What it stands on; all of it outlives the controller.
  struct Parts {
    ActiveController& quorum;
    PeerOptions options;
    MetadataSource& metadata;
    BrokerId self;
    std::function<std::int64_t()> broker_epoch;
  };
  explicit ForwardingController(Parts parts);
  ~ForwardingController() override;

  // Follows the metadata from here on, which is to be after everybody else has begun to: what was
  // changed is known to all of them when an answer comes. Before, no answer waits for that. The
  // metadata must have stopped changing when the controller ends.
  void Start();
  // Ends the calls under way and refuses later ones.
  void Stop();

  boost::asio::awaitable<protocol::CreateTopicsResponse> CreateTopics(
      ControllerRequest who, protocol::CreateTopicsRequest request) override;
  boost::asio::awaitable<protocol::DeleteTopicsResponse> DeleteTopics(
      ControllerRequest who, protocol::DeleteTopicsRequest request) override;
  boost::asio::awaitable<protocol::CreatePartitionsResponse> CreatePartitions(
      ControllerRequest who, protocol::CreatePartitionsRequest request) override;
  boost::asio::awaitable<protocol::IncrementalAlterConfigsResponse> IncrementalAlterConfigs(
      ControllerRequest who, protocol::IncrementalAlterConfigsRequest request) override;
  boost::asio::awaitable<protocol::AlterConfigsResponse> AlterConfigs(
      ControllerRequest who, protocol::AlterConfigsRequest request) override;
  boost::asio::awaitable<protocol::AlterClientQuotasResponse> AlterClientQuotas(
      ControllerRequest who, protocol::AlterClientQuotasRequest request) override;
  boost::asio::awaitable<protocol::AlterUserScramCredentialsResponse> AlterUserScramCredentials(
      ControllerRequest who, protocol::AlterUserScramCredentialsRequest request) override;
  boost::asio::awaitable<protocol::CreateDelegationTokenResponse> CreateDelegationToken(
      ControllerRequest who, protocol::CreateDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::RenewDelegationTokenResponse> RenewDelegationToken(
      ControllerRequest who, protocol::RenewDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::ExpireDelegationTokenResponse> ExpireDelegationToken(
      ControllerRequest who, protocol::ExpireDelegationTokenRequest request) override;
  boost::asio::awaitable<protocol::CreateAclsResponse> CreateAcls(
      ControllerRequest who, protocol::CreateAclsRequest request) override;
  boost::asio::awaitable<protocol::DeleteAclsResponse> DeleteAcls(
      ControllerRequest who, protocol::DeleteAclsRequest request) override;
  boost::asio::awaitable<protocol::ElectLeadersResponse> ElectLeaders(
      ControllerRequest who, protocol::ElectLeadersRequest request) override;
  boost::asio::awaitable<protocol::AlterPartitionReassignmentsResponse> AlterPartitionReassignments(
      ControllerRequest who, protocol::AlterPartitionReassignmentsRequest request) override;
  boost::asio::awaitable<protocol::ListPartitionReassignmentsResponse> ListPartitionReassignments(
      ControllerRequest who, protocol::ListPartitionReassignmentsRequest request) override;
  boost::asio::awaitable<protocol::DescribeQuorumResponse> DescribeQuorum(
      ControllerRequest who, protocol::DescribeQuorumRequest request) override;
  boost::asio::awaitable<protocol::UpdateFeaturesResponse> UpdateFeatures(
      ControllerRequest who, protocol::UpdateFeaturesRequest request) override;
  boost::asio::awaitable<protocol::UnregisterBrokerResponse> UnregisterBroker(
      ControllerRequest who, protocol::UnregisterBrokerRequest request) override;
  boost::asio::awaitable<std::optional<protocol::AddRaftVoterResponse>> AddRaftVoter(
      ControllerRequest who, protocol::AddRaftVoterRequest request) override;
  boost::asio::awaitable<std::optional<protocol::RemoveRaftVoterResponse>> RemoveRaftVoter(
      ControllerRequest who, protocol::RemoveRaftVoterRequest request) override;
  boost::asio::awaitable<std::optional<protocol::UnregisterControllerResponse>>
  UnregisterController(ControllerRequest who,
                       protocol::UnregisterControllerRequest request) override;
  boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override;

  std::optional<ServedVersions> VersionsOf(std::int16_t api_key) const override EXCLUDES(mutex_);

 private:
  using Repeat = ControllerChannel::Repeat;
  // A call, made on one of the threads: over `line`, until its deadline.
  struct Line {
    ControllerChannel& channel;
    TimePoint deadline;
  };
  using Call = std::move_only_function<void(Result<Line>)>;
  struct Waiting {
    TimePoint deadline;
    Call call;
  };
  // A request changes the metadata, or only asks.
  enum class Effect { kChange, kNone };

  template <class Response, class Request>
  boost::asio::awaitable<Response> Forward(ControllerRequest who, Request request, Repeat repeat,
                                           Effect effect = Effect::kChange);
  // For a client, in an Envelope, or for the broker itself.
  template <class Response, class Request>
  Result<Response> Ask(const Line& line, const ControllerRequest& who, const Request& request,
                       Repeat repeat);
  template <class Response, class Request>
  Result<Response> Send(const Line& line, const Request& request, Repeat repeat);
  Result<std::int64_t> TakeProducerIds(const Line& line);

  void Enqueue(Call call) EXCLUDES(mutex_);
  void Run(ControllerChannel& channel) EXCLUDES(mutex_);
  void NoteVersions(const ControllerChannel& channel) EXCLUDES(mutex_);
  void AwaitOwnMetadata(const Line& line) EXCLUDES(mutex_);

  const Parts parts_;
  std::vector<std::unique_ptr<ControllerChannel>> channels_;  // one for each thread
  std::vector<std::thread> threads_;

  mutable Mutex mutex_;
  CondVar filled_;
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  CondVar applied_more_;
  std::optional<Offset> applied_ GUARDED_BY(mutex_);  // of our metadata; none: not started
  // Of the controller, for the APIs that are passed on; empty while none has answered.
  std::map<std::int16_t, ServedVersions> versions_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
