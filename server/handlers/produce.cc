// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/produce.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "engine/api/commit_burst.h"
#include "engine/api/producer_list.h"
#include "protocol/base/big_endian.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/validate.h"
#include "protocol/wire/reader.h"
#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/base/loops/commit_relay.h"
#include "server/base/loops/completions.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/repeated_partitions.h"
#include "server/handlers/common/replica_wait.h"
#include "server/handlers/produce_answer.h"
#include "server/handlers/produce_batch.h"
#include "server/handlers/produce_conditions.h"
#include "server/handlers/produce_schema_ids.h"
#include "server/handlers/produce_transaction.h"
#include "server/handlers/produce_upstream.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/remote_configs.h"
#include "server/metadata/validation_rules.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/claim.h"
#include "server/net/dispatch/encode_response.h"
#include "server/net/dispatch/known_brokers.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/replica/replication/replica_set.h"

// One request:
//
//  1. ProducePlan finds the partitions and refuses what can be refused without a look at the
//     records.
//  2. What belongs to a transaction is entered there, with its coordinator if it is the first.
//  3. Validate checks the batches: here if they are small, else on a storage thread, for the
//     event loop serves other connections, too. Then schema ids and keys, if the topic asks.
//  4. Append hands all batches to their logs in one go, so that they join one write.
//  5. LetNextBegin lets the connection's next request begin: the order of these batches is fixed.
//  6. The answer waits until all batches are written and, with acks=all, until the in-sync replicas
//     have them. With acks=0 there is none, and an error can only close the connection.
//
// Most requests wait in step 6 only. PendingProduce takes those through the same steps without a
// coroutine. The batches of caches and mirrors go to upstream in place of step 4 (PassedWrites).

namespace gneiss::server {

namespace {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

constexpr std::int16_t kFirstVersionWithZstd = 7;
constexpr std::int16_t kFirstProduceWithLeaderHints = 10;
constexpr std::int16_t kFirstProduceWithTopicIds = 13;

// What a request may have in Acks.
constexpr std::int16_t kAllReplicas = -1;
constexpr std::int16_t kNoAnswer = 0;
constexpr std::int16_t kLeaderOnly = 1;

// The admin client of Kafka's own tools, which may write to internal topics.
constexpr std::string_view kAdminClientId = "__admin_client";

// Up to this size a request shares its group commit with the others of the loop's turn. A larger
// one is worth a wake-up of its own, and is written while the loop reads the next.
constexpr std::size_t kSharedCommitBytesMax = std::size_t{128} << 10;

using Batch = ProduceBatch;

std::size_t CountPartitions(const ProduceRequest& request) {
  std::size_t count = 0;
  for (const auto& topic : request.topic_data) count += topic.partition_data.size();
  return count;
}

// The attributes of the first batch; 0 when there is none that could have any.
std::int16_t AttributesOf(const SharedBytes& records) {
  if (records.size() < records::kHeaderBytes) return 0;
  if (static_cast<std::int8_t>(records.view()[records::kMagicPosition]) != records::kMagic)
    return 0;
  return LoadBigEndian<std::int16_t>(records.data() + records::kCrcStart);
}

bool IsTransactional(const ProduceRequest& request) {
  for (const ProduceRequest::TopicProduceData& topic : request.topic_data) {
    for (const ProduceRequest::PartitionProduceData& partition : topic.partition_data) {
      if (!partition.records || partition.records->empty()) continue;
      const std::int16_t attributes = AttributesOf(partition.records->Contiguous());
      if ((attributes & records::kTransactionalBit) != 0) return true;
    }
  }
  return false;
}

// Of the entries that name one partition only the last counts.
void DropReplaced(std::vector<ProduceRequest::PartitionProduceData>& entries) {
  if (!RepeatsPartition(entries, &ProduceRequest::PartitionProduceData::index)) return;
  std::unordered_set<std::int32_t> seen;
  std::vector<ProduceRequest::PartitionProduceData> kept;
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    if (seen.insert(entry->index).second) kept.push_back(std::move(*entry));
  }
  std::ranges::reverse(kept);
  entries = std::move(kept);
}

// ProducePlan makes the response's entries, in the order of the request, and decides which batches
// go on.
class ProducePlan {
 public:
  ProducePlan(const RequestContext& ctx, const ProduceRequest& request, ProduceResponse& response)
      : ctx_(ctx),
        request_(request),
        response_(response),
        access_(AccessOf(ctx)),
        finder_(ctx.broker().partitions(), ctx.broker().metadata().image(),
                ctx.broker().config().node_id, access_, AclOperation::kWrite) {}

  std::vector<Batch> Make() {
    const std::optional<std::string>& id = request_.transactional_id;
    const bool is_refused =
        IsTransactional(request_) && (!id || !access_.MayTransact(AclOperation::kWrite, *id));
    std::vector<Batch> batches;
    batches.reserve(CountPartitions(request_));
    response_.responses.reserve(request_.topic_data.size());
    for (const ProduceRequest::TopicProduceData& topic : request_.topic_data) {
      if (topic.partition_data.empty()) continue;
      auto& out = response_.responses.emplace_back();
      out.name = topic.name;
      out.topic_id = topic.topic_id;
      out.partition_responses.resize(topic.partition_data.size());  // batches point into it
      for (std::size_t i = 0; i < topic.partition_data.size(); ++i) {
        ProduceAnswer& answer = out.partition_responses[i];
        answer.index = topic.partition_data[i].index;
        if (is_refused) {
          Refuse(ErrorCode::kTransactionalIdAuthorizationFailed, answer);
        } else {
          AddBatch(topic, topic.partition_data[i], answer, batches);
        }
      }
    }
    return batches;
  }

 private:
  void AddBatch(const ProduceRequest::TopicProduceData& topic,
                const ProduceRequest::PartitionProduceData& data, ProduceAnswer& answer,
                std::vector<Batch>& batches) {
    PartitionLookup found = ctx_.version() >= kFirstProduceWithTopicIds
                                ? finder_.Find(topic.topic_id, PartitionId(data.index))
                                : finder_.Find(topic.name, PartitionId(data.index));
    SharedBytes records = data.records ? data.records->Contiguous() : SharedBytes();
    ErrorCode error = found.error;
    if (error == ErrorCode::kNone) error = CheckRights(*found.partition, records);
    if (error == ErrorCode::kNone) {
      batches.push_back({std::move(found.partition), std::move(records), &answer, {}});
      const bool is_local = batches.back().partition->config->link.mode == UpstreamMode::kLocal;
      if (!is_local && !CheckLinkedWrite(ctx_, batches.back())) batches.pop_back();
      return;
    }
    Refuse(error, answer);
  }

  // What the request may not do in a topic. What it sends is looked at first, as Kafka does.
  ErrorCode CheckRights(const Partition& partition, const SharedBytes& records) const {
    ErrorCode error = ErrorCode::kNone;
    if (request_.acks < kAllReplicas || request_.acks > kLeaderOnly) {
      error = ErrorCode::kInvalidRequiredAcks;
    } else if (ctx_.client_id() != kAdminClientId && IsInternalTopic(partition.tp.topic)) {
      error = ErrorCode::kInvalidTopicException;
    }
    if (error == ErrorCode::kNone && partition.config->is_being_replaced &&
        MustAwaitUndo(partition, records))
      return ErrorCode::kNotEnoughReplicas;  // which all clients retry
    if (error != ErrorCode::kNone && !HasShapeOfABatch(records)) error = ErrorCode::kInvalidRecord;
    return error;
  }

  // The undo in turn waits for open transactions.
  bool MustAwaitUndo(const Partition& partition, const SharedBytes& batch) const {
    if (ctx_.client_id() == kUndoClientId) return false;
    const auto header = records::BatchHeader::Parse(batch.view());
    return !header || std::ranges::none_of(partition.log->ActiveProducers(), [&](const auto& one) {
      return one.producer_id == header->producer_id && one.current_txn_start_offset != kNoOffset;
    });
  }

  const RequestContext& ctx_;
  const ProduceRequest& request_;
  ProduceResponse& response_;
  const Access access_;
  const PartitionFinder finder_;
};

// Takes the records out of `request`.
std::vector<Batch> PlanBatches(const RequestContext& ctx, ProduceRequest& request,
                               ProduceResponse& response) {
  for (auto& topic : request.topic_data) DropReplaced(topic.partition_data);
  std::vector<Batch> batches = ProducePlan(ctx, request, response).Make();
  request.topic_data.clear();
  return batches;
}

// True when looking the batches through may keep the loop from its other connections for long.
bool IsTooLargeForLoop(const ProduceRequest& request) {
  std::size_t bytes = 0;
  std::size_t compressed_bytes = 0;
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      if (!partition.records) continue;
      const SharedBytes batch = partition.records->Contiguous();
      bytes += batch.size();
      const auto codec = static_cast<records::Codec>(AttributesOf(batch) & records::kCodecMask);
      if (codec == records::Codec::kNone) continue;
      const bool is_fast = codec == records::Codec::kLz4 || codec == records::Codec::kSnappy;
      compressed_bytes += batch.size() / (is_fast ? 2 : 1);
      if (records::SizeDecompressedAtOnce(codec, batch.view().subspan(records::kHeaderBytes)) >
          limits::kUnpackedBytesOnLoopMax)
        return true;
    }
  }
  return bytes > limits::kValidatedBytesOnLoopMax ||
         compressed_bytes > limits::kCompressedBytesOnLoopMax;
}

// What a batch may unpack to where it is checked.
enum class Unpacking { kLittle, kAny };

// Checks all batches. False when they unpack to more than is allowed here: they are to be checked
// again with Unpacking::kAny. Threads: any.
bool Validate(std::vector<Batch>& batches, std::int16_t version, TimestampMs now,
              Unpacking unpacking) {
  std::size_t unpacked = 0;
  for (Batch& batch : batches) {
    records::ValidationRules rules = ValidationRulesOf(*batch.partition->config);
    if (IsPassedThrough(batch))
      rules = {.max_message_bytes = rules.max_message_bytes};  // upstream's apply
    if (version < kFirstVersionWithZstd) rules.zstd = records::ZstdSupport::kRefused;
    const bool little = unpacking == Unpacking::kLittle;
    if (little) rules.decompressed_bytes_max = limits::kUnpackedBytesOnLoopMax;
    batch.validated = records::ValidateForAppend(batch.records, rules, now);
    const bool refused = !*batch.validated;
    if (!little) continue;
    if (refused && batch.validated->error().code == Errc::kMessageTooLarge) return false;
    unpacked += refused ? limits::kUnpackedBytesOnLoopMax : (*batch.validated)->decompressed_bytes;
    if (unpacked > limits::kRequestUnpackedBytesOnLoopMax) return false;
  }
  return true;
}

// False: a storage thread has to do it, for a batch unpacks to much or may be recompressed.
bool ValidateOnLoop(std::vector<Batch>& batches, std::int16_t version, TimestampMs now) {
  const auto keeps_codec = [](const Batch& batch) {
    return batch.partition->config->keep_producer_codec;
  };
  return std::ranges::all_of(batches, keeps_codec) &&
         Validate(batches, version, now, Unpacking::kLittle);
}

// With acks=all: who has too few replicas in sync takes nothing that could not become safe.
void DropUnsafe(std::vector<Batch>& batches) {
  std::erase_if(batches, [](const Batch& batch) {
    if (!LacksReplicas(batch.partition->replicas)) return false;
    Refuse(ErrorCode::kNotEnoughReplicas, *batch.answer);
    return true;
  });
}

using Appends = Completions<Result<engine::AppendResult>>;

// Hands all batches to their logs in one go, so that they join one write. Those that may have to
// reach other replicas go through `wait`, which is made for the first of them. In a cluster that is
// any: a partition gets its second replica whenever somebody wants it.
std::shared_ptr<Appends> Append(RequestContext& ctx, std::int16_t acks, std::vector<Batch>& batches,
                                std::optional<ReplicaWait>& wait) {
  const engine::CommitBurst burst;
  const bool may_wait = acks == kAllReplicas && ctx.broker().config().quorum.has_value();
  std::shared_ptr<Appends> appends = Appends::Create(batches.size());
  for (std::size_t i = 0; i < batches.size(); ++i) {
    Batch& batch = batches[i];
    batch.terms.as = batch.partition->leader_epoch;
    batch.terms.may_skip_sync = acks != kAllReplicas;
    engine::AppendDone done = appends->Slot(i);
    if (may_wait) {
      batch.terms.acks = engine::Acks::kInSync;
      if (!wait) wait.emplace(ctx);
      done = wait->Guard(std::move(done));
    }
    // The answer may take long, and the request's frame is not to wait for it.
    batch.bytes = std::exchange(batch.records, {}).size();
    batch.partition->log->Append(std::move(**batch.validated), batch.terms, std::move(done));
  }
  return appends;
}

// How long other replicas may take. As in Kafka that does not bound a write which needs none; but
// one may come meanwhile, and is not waited for without end.
std::chrono::milliseconds ReplicaTime(std::int32_t timeout_ms, const std::vector<Batch>& batches) {
  constexpr std::int32_t kWithoutReplicasMs = 30'000;
  const bool has_replicas = std::ranges::any_of(
      batches, [](const Batch& batch) { return batch.partition->replicas != nullptr; });
  return std::chrono::milliseconds(std::max(timeout_ms, has_replicas ? 0 : kWithoutReplicasMs));
}

// Answers the batches that did not pass and leaves the others.
void DropRefused(std::vector<Batch>& batches) {
  std::erase_if(batches, [](const Batch& batch) {
    if (*batch.validated) return false;
    AnswerRefusal(batch, batch.validated->error());
    return true;
  });
}

// After an error code, the connection's next request would overtake this one's retry.
void CloseForStalledLogDir(RequestContext& ctx, std::vector<Batch>& batches) {
  ctx.CloseConnection("a log directory of its Produce is stalled, and has no request memory left");
  batches.clear();
}

bool ReadsColdProducers(const Batch& batch) {
  if (!*batch.validated) return false;
  const records::BatchHeader& header = (*batch.validated)->header;
  return header.has_producer_id() &&
         engine::AppendReadsProducers(*batch.partition->log, header.producer_id);
}

// So that the event loop does not wait for a disk when it appends.
asio::awaitable<void> PrefetchColdProducers(RequestContext& ctx, std::vector<Batch>& batches,
                                            Claim claim) {
  for (const Batch& batch : batches) {
    if (!ReadsColdProducers(batch)) continue;
    const int dir = batch.partition->log->log_dir_index();
    const RequestContext::LogDirHold hold = ctx.HoldForLogDir(dir);
    if (!hold) co_return CloseForStalledLogDir(ctx, batches);
    auto work = [&batch] {
      engine::PrefetchProducers(*batch.partition->log,
                                {&(*batch.validated)->header.producer_id, 1});
      return true;
    };
    co_await ctx.broker().queues().log_dir(dir).producer_reads.Run(work, claim);
  }
}

// Counts the request's memory for each of its log directories, until that has written its batches.
// False: one of them is stalled, and would take the memory of the others.
bool HoldForLogDirs(RequestContext& ctx, std::vector<Batch>& batches) {
  if (ctx.frame_bytes() < limits::kReadAheadBytes) return true;
  using Owners = std::vector<std::shared_ptr<const void>>;
  std::vector<std::shared_ptr<Owners>> by_dir(ctx.broker().config().log_dirs.size());
  for (Batch& batch : batches) {
    const int dir = by_dir.size() > 1 ? batch.partition->log->log_dir_index() : 0;
    std::shared_ptr<Owners>& owners = by_dir[static_cast<std::size_t>(dir)];
    if (owners == nullptr) {
      const RequestContext::LogDirHold hold = ctx.HoldForLogDir(dir);
      if (!hold) return false;
      owners = std::make_shared<Owners>(1, *hold);
    }
    SharedBytes& records = (*batch.validated)->records;
    if (owners->back() != records.owner()) owners->push_back(records.owner());
    records = SharedBytes(owners, records.view());
  }
  return true;
}

std::optional<std::string> FirstError(const ProduceResponse& response) {
  for (const ProduceResponse::TopicProduceResponse& topic : response.responses) {
    for (const ProduceAnswer& answer : topic.partition_responses) {
      if (answer.error_code == 0) continue;
      return "produce with acks=0 failed, partition=" + topic.name + "-" +
             std::to_string(answer.index) +
             " error=" + std::string(ToString(protocol::ErrorCodeFromWire(answer.error_code)));
    }
  }
  return std::nullopt;
}

// Tells the client where the leaders are that it has missed, so that it need not ask for metadata
// first (KIP-951).
void AddLeaders(const RequestContext& ctx, ProduceResponse& response) {
  if (ctx.version() < kFirstProduceWithLeaderHints) return;
  std::optional<PartitionFinder> finder;
  std::optional<KnownBrokers> brokers;
  for (ProduceResponse::TopicProduceResponse& topic : response.responses) {
    for (ProduceAnswer& answer : topic.partition_responses) {
      if (answer.error_code != ToWire(ErrorCode::kNotLeaderOrFollower)) continue;
      if (!finder) {
        const Broker& broker = ctx.broker();
        const MetadataImagePtr image = broker.metadata().image();
        finder.emplace(broker.partitions(), image, broker.config().node_id);
        brokers.emplace(ctx, *image);
      }
      const PartitionFinder::Leader leader =
          ctx.version() >= kFirstProduceWithTopicIds
              ? finder->FindLeader(topic.topic_id, PartitionId(answer.index))
              : finder->FindLeader(topic.name, PartitionId(answer.index));
      answer.current_leader = {leader.id.value(), leader.epoch.value()};
      AddNodeEndpoint(*brokers, leader.id.value(), response.node_endpoints);
    }
  }
}

// Steps 4 and 5, for the batches that have passed validation.
std::shared_ptr<Appends> BeginAppends(RequestContext& ctx, const ProduceRequest& request,
                                      std::vector<Batch>& batches,
                                      std::optional<ReplicaWait>& wait) {
  DropRefused(batches);
  RefuseIgnoredHeaders(ctx, batches);
  if (!HoldForLogDirs(ctx, batches)) {
    CloseForStalledLogDir(ctx, batches);
    return Appends::Create(0);
  }
  if (ctx.broker().upstream() != nullptr) DropOvertaking(ctx, batches);
  std::shared_ptr<Appends> appends = Append(ctx, request.acks, batches, wait);
  if (wait) wait->Begin(ReplicaTime(request.timeout_ms, batches));
  if (FinishConditions(ctx, batches)) ctx.LetNextBegin();  // the order of these batches is fixed
  return appends;
}

// REQUIRES: every partition has its result in `response`.
void FinishProduce(RequestContext& ctx, std::int16_t acks, ProduceResponse& response) {
  Charge(ctx, QuotaKind::kProduce, static_cast<double>(ctx.frame_bytes()));
  if (acks == kNoAnswer) {
    static_cast<void>(ctx.TakeThreadTime());  // as in Kafka, nobody pays for it
    ctx.SuppressResponse();
    if (std::optional<std::string> error = FirstError(response)) {
      ctx.CloseConnection(std::move(*error));
    }
  }
  AddLeaders(ctx, response);
}

// PendingProduce is a request that waits for nothing but its appends.
// Threads: its connection's loop only.
class PendingProduce final : public PendingResponse {
 public:
  explicit PendingProduce(RequestContext& ctx)
      : ctx_(ctx), relay_(CommitRelay::Of(ctx.executor())) {}

  // False: the batches go to upstream or need another thread, and none was appended.
  bool Begin(ProduceRequest& request) {
    acks_ = request.acks;
    batches_ = PlanBatches(ctx_, request, response_);
    if (std::ranges::any_of(batches_, IsPassedThrough)) return false;
    if (std::ranges::any_of(batches_, NeedsSchemaIds)) return false;
    if (acks_ == kAllReplicas) DropUnsafe(batches_);
    if (!ValidateOnLoop(batches_, ctx_.version(), ctx_.broker().clock().WallMs())) return false;
    if (std::ranges::any_of(batches_, ReadsColdProducers)) return false;
    if (std::ranges::any_of(batches_, HasConditions) && !PrepareConditionsOnLoop(ctx_, batches_))
      return false;
    engine::CommitBurst burst;
    appends_ = BeginAppends(ctx_, request, batches_, wait_);
    if (ctx_.frame_bytes() <= kSharedCommitBytesMax) relay_.WakeAfterTurn(burst);
    return true;
  }

  void WhenReady(std::move_only_function<void()> ready) override {
    ready_ = std::move(ready);
    appends_->Then([this] { relay_.Post(std::move(ready_)); });
  }

  Status Encode(wire::Writer& out) override {
    wait_.reset();
    for (std::size_t i = 0; i < batches_.size(); ++i)
      AnswerAppend(batches_[i], appends_->result(i));
    FinishProduce(ctx_, acks_, response_);
    return EncodeResponse(ctx_, response_, out);
  }

 private:
  RequestContext& ctx_;
  CommitRelay& relay_;
  std::int16_t acks_ = kAllReplicas;
  ProduceResponse response_;
  std::vector<Batch> batches_;
  std::shared_ptr<Appends> appends_;
  std::move_only_function<void()> ready_;
  std::optional<ReplicaWait> wait_;
};

}  // namespace

std::unique_ptr<PendingResponse> ProduceHandler::TryBegin(RequestContext& ctx, wire::Reader in) {
  if (ctx.frame_bytes() > limits::kValidatedBytesOnLoopMax) return nullptr;
  Result<Request> request = Request::Decode(in, ctx.version());
  if (!request || request->transactional_id) return nullptr;
  if (CountPartitions(*request) > limits::kElementsOnLoopMax) return nullptr;
  if (IsTooLargeForLoop(*request)) return nullptr;
  auto pending = std::make_unique<PendingProduce>(ctx);
  return pending->Begin(*request) ? std::move(pending) : nullptr;
}

asio::awaitable<ProduceHandler::Response> ProduceHandler::Handle(RequestContext& ctx,
                                                                 Request request) {
  Response response;
  if (!LoopShare(ctx).Take(CountPartitions(request))) co_return response;
  const bool is_large = IsTooLargeForLoop(request);
  std::vector<Batch> batches = PlanBatches(ctx, request, response);
  if (request.transactional_id) {
    co_await EnterTransaction(ctx, *request.transactional_id, batches);
  }
  std::optional<PassedWrites> passed;
  if (std::ranges::any_of(batches, IsPassedThrough)) {
    co_await passed.emplace(ctx, request).Admit(batches);
  }
  if (request.acks == kAllReplicas) DropUnsafe(batches);
  const std::int16_t version = ctx.version();
  const TimestampMs now = ctx.broker().clock().WallMs();
  const auto claim = [&] { return request.acks == kNoAnswer ? KeptClaimOf(ctx) : ClaimOf(ctx); };
  if (is_large || !ValidateOnLoop(batches, version, now)) {
    auto work = [&batches, version, now, &ctx] {
      const ThreadTime time(ctx);
      return Validate(batches, version, now, Unpacking::kAny);
    };
    co_await ctx.broker().queues().cpu().Run(std::move(work), claim());
  }
  if (std::ranges::any_of(batches, ReadsColdProducers)) {
    co_await PrefetchColdProducers(ctx, batches, claim());
    if (batches.empty()) co_return response;
  }
  if (std::ranges::any_of(batches, NeedsSchemaIds)) {
    DropRefused(batches);
    co_await ValidateSchemaIds(ctx, batches);
  }
  if (std::ranges::any_of(batches, HasConditions)) {
    DropRefused(batches);
    if (!co_await PrepareConditions(ctx, request.timeout_ms, batches)) co_return response;
  }

  if (passed) {
    DropRefused(batches);
    co_await passed->Send(batches);
  }
  std::optional<ReplicaWait> wait;
  std::shared_ptr<Appends> appends;
  const bool shares_commit = ctx.frame_bytes() <= kSharedCommitBytesMax;
  {
    engine::CommitBurst burst;
    appends = BeginAppends(ctx, request, batches, wait);
    if (shares_commit) CommitRelay::Of(ctx.executor()).WakeAfterTurn(burst);
  }
  // The request keeps the committers alive until the relay has woken them.
  if (shares_commit) co_await asio::post(ctx.executor(), asio::use_awaitable);
  const std::vector<Result<engine::AppendResult>> results = co_await All(appends);
  for (std::size_t i = 0; i < batches.size(); ++i) AnswerAppend(batches[i], results[i]);
  wait.reset();
  if (passed) co_await passed->AwaitResults();
  FinishProduce(ctx, request.acks, response);
  co_return response;
}

}  // namespace gneiss::server
