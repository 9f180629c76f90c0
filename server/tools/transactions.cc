// SPDX-License-Identifier: Apache-2.0
// kafka-transactions

#include <algorithm>
#include <chrono>
#include <iostream>
#include <utility>

#include "server/tools/subcommands.h"
#include "server/tools/table.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/transaction_calls.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutTransactions =
    "This tool is used to analyze the transactional state of producers in the cluster. It can be "
    "used to detect and recover from hanging transactions.";

constexpr OptionSpec kBrokers = {"bootstrap-server", Takes::kValue, "host:port,...",
                                 "The bootstrap brokers. Required."};
constexpr OptionSpec kClientConfig = {"command-config", Takes::kValue, "file",
                                      "A properties file with settings of the client."};
constexpr OptionSpec kTopic = {"topic", Takes::kValue, "topic", "The topic."};
constexpr OptionSpec kPartition = {"partition", Takes::kValue, "number", "The partition."};

constexpr OptionSpec kList[] = {
    kBrokers,
    kClientConfig,
    {"duration-filter", Takes::kValue, "ms", "Only transactions that are open for longer."},
    {"transactional-id-pattern", Takes::kValue, "regex", "Only these transactional ids."},
};
constexpr OptionSpec kDescribe[] = {
    kBrokers,
    kClientConfig,
    {"transactional-id", Takes::kValue, "id", "The transactional id. Required."},
};
constexpr OptionSpec kDescribeProducers[] = {
    kBrokers,
    kClientConfig,
    {"broker-id", Takes::kValue, "id", "The replica to ask; default: the leader."},
    kTopic,
    kPartition,
};
constexpr OptionSpec kAbort[] = {
    kBrokers,
    kClientConfig,
    {"coordinator-epoch", Takes::kValue, "number", "With --producer-id."},
    kPartition,
    {"producer-epoch", Takes::kValue, "number", "With --producer-id."},
    {"producer-id", Takes::kValue, "id", "The producer, for brokers before 3.0."},
    {"start-offset", Takes::kValue, "offset", "Where the transaction begins."},
    kTopic,
};
constexpr OptionSpec kFindHanging[] = {
    kBrokers,
    kClientConfig,
    {"broker-id", Takes::kValue, "id", "Only partitions of this broker."},
    {"max-transaction-timeout", Takes::kValue, "minutes",
     "Transactions that are open for less cannot hang; default: 15."},
    kPartition,
    kTopic,
};
constexpr OptionSpec kForceTerminate[] = {
    kBrokers,
    kClientConfig,
    {"transactionalId", Takes::kValue, "id", "The transactional id. Required."},
};

constexpr Subcommand kTransactionsSubcommands[] = {
    {"list", "List transactions.", kList, "bootstrap-server", ""},
    {"describe", "Describe the transaction of an id.", kDescribe,
     "bootstrap-server transactional-id", ""},
    {"describe-producers", "Describe the active producers of a partition.", kDescribeProducers,
     "bootstrap-server topic partition", ""},
    {"abort", "Abort a hanging transaction.", kAbort, "bootstrap-server topic partition", ""},
    {"find-hanging", "Find hanging transactions.", kFindHanging, "bootstrap-server", ""},
    {"forceTerminateTransaction", "Abort the transaction of an id, and fence off its producer.",
     kForceTerminate, "bootstrap-server transactionalId", ""},
};

// The result of `call`; its failure ends the tool, with `what` in front.
template <class Call>
auto OrGiveUp(const std::string& what, Call call) {
  try {
    return call();
  } catch (const Failure& failure) {
    GiveUp(what + ": " + failure.message() + ". Enable debug logging for additional detail.");
  }
}

std::int64_t NowMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::vector<ProducerState> ProducersOf(Cluster& cluster, const TopicPartition& partition,
                                       std::optional<std::int32_t> broker) {
  return AllOf(DescribeProducers(cluster, {partition}, broker)).at(partition);
}

TopicPartition AskedPartition(const Options& options) {
  return {options.Get("topic"), options.FindInt("partition").value_or(0)};
}

void PrintTransactions(Cluster& cluster, const Options& options) {
  TransactionFilter filter;
  filter.longer_than_ms =
      std::max<std::int64_t>(options.FindLong("duration-filter").value_or(-1), -1);
  const std::string pattern = options.Get("transactional-id-pattern");
  if (!pattern.empty()) filter.pattern = pattern;
  std::vector<Row> rows;
  for (const TransactionListing& found :
       OrGiveUp("Failed to list transactions", [&] { return ListTransactions(cluster, filter); })) {
    rows.push_back({found.id, std::to_string(found.coordinator), std::to_string(found.producer_id),
                    found.state});
  }
  PrintTable({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"}, rows);
}

void PrintTransaction(Cluster& cluster, const Options& options) {
  const std::string id = options.Get("transactional-id");
  const TransactionDescription found =
      OrGiveUp("Failed to describe transaction state of transactional-id `" + id + "`",
               [&] { return DescribeTransaction(cluster, id); });
  const std::optional<std::int64_t> started = found.started_ms;
  PrintTable({"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
              "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
              "TopicPartitions"},
             {{std::to_string(found.coordinator), id, std::to_string(found.producer_id),
               std::to_string(found.producer_epoch), found.state, std::to_string(found.timeout_ms),
               started ? std::to_string(*started) : "None",
               started ? std::to_string(NowMs() - *started) : "None",
               Join(found.partitions, ",",
                    [](const TopicPartition& partition) { return partition.ToString(); })}});
}

void DescribeProducersOfPartition(Cluster& cluster, const Options& options) {
  const TopicPartition partition = AskedPartition(options);
  const std::optional<std::int32_t> broker = options.FindInt("broker-id");
  std::vector<Row> rows;
  for (const ProducerState& producer :
       OrGiveUp("Failed to describe producers for partition " + partition.ToString() + " on " +
                    (broker ? "broker " + std::to_string(*broker) : "leader"),
                [&] { return ProducersOf(cluster, partition, broker); })) {
    const std::int64_t begin = producer.current_txn_start_offset;
    rows.push_back({std::to_string(producer.producer_id), std::to_string(producer.producer_epoch),
                    std::to_string(std::max(producer.coordinator_epoch, -1)),
                    std::to_string(producer.last_sequence), std::to_string(producer.last_timestamp),
                    begin < 0 ? "None" : std::to_string(begin)});
  }
  PrintTable({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
              "LastTimestamp", "CurrentTransactionStartOffset"},
             rows);
}

OpenTransaction TransactionAt(Cluster& cluster, const TopicPartition& partition,
                              std::int64_t start_offset) {
  const std::vector<ProducerState> producers =
      OrGiveUp("Failed to validate producer state for partition " + partition.ToString(),
               [&] { return ProducersOf(cluster, partition, std::nullopt); });
  const auto found =
      std::ranges::find(producers, start_offset, &ProducerState::current_txn_start_offset);
  if (start_offset < 0 || found == producers.end()) {
    GiveUp("Could not find any open transactions starting at offset " +
           std::to_string(start_offset) + " on partition " + partition.ToString());
  }
  return {partition, found->producer_id, static_cast<std::int16_t>(found->producer_epoch),
          std::max(found->coordinator_epoch, 0)};
}

// Before 3.0 brokers do not tell of their producers, so a person has to.
OpenTransaction TransactionAsToldBy(const Options& options, const TopicPartition& partition,
                                    std::int64_t producer_id) {
  const std::optional<std::int32_t> epoch = options.FindInt("producer-epoch");
  if (!epoch) GiveUp("Missing required argument --producer-epoch");
  const std::optional<std::int32_t> coordinator_epoch = options.FindInt("coordinator-epoch");
  if (!coordinator_epoch) GiveUp("Missing required argument --coordinator-epoch");
  return {partition, producer_id, static_cast<std::int16_t>(*epoch),
          std::max(*coordinator_epoch, 0)};
}

void Abort(Cluster& cluster, const Options& options) {
  const TopicPartition partition = AskedPartition(options);
  const std::optional<std::int64_t> start_offset = options.FindLong("start-offset");
  const std::optional<std::int64_t> producer_id = options.FindLong("producer-id");
  if (!start_offset && !producer_id) {
    GiveUp(
        "The transaction to abort must be identified either with --start-offset (for brokers on "
        "3.0 or above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for older "
        "brokers)");
  }
  const OpenTransaction transaction = start_offset
                                          ? TransactionAt(cluster, partition, *start_offset)
                                          : TransactionAsToldBy(options, partition, *producer_id);
  OrGiveUp("Failed to abort transaction " + transaction.ToString(),
           [&] { AbortTransaction(cluster, transaction); });
}

// A transaction that is open in a partition.
struct Candidate {
  TopicPartition partition;
  ProducerState producer;
};

std::vector<TopicPartition> PartitionsToSearch(Cluster& cluster, const Options& options) {
  if (options.Has("partition")) return {AskedPartition(options)};
  std::vector<std::string> names = options.All("topic");
  if (names.empty()) {
    for (const Topic& topic : ListTopics(cluster)) names.push_back(topic.name);
  }
  const std::optional<std::int32_t> broker = options.FindInt("broker-id");
  std::vector<TopicPartition> partitions;
  for (const Topic& topic : DescribeTopics(cluster, names)) {
    for (const Partition& partition : topic.partitions) {
      if (!broker || std::ranges::count(partition.replicas, *broker) > 0) {
        partitions.push_back({topic.name, partition.index});
      }
    }
  }
  return partitions;
}

std::vector<Candidate> FindCandidates(Cluster& cluster, const Options& options) {
  constexpr std::int64_t kMinuteMs = 60'000;
  const std::int64_t begun_before =
      NowMs() - options.FindInt("max-transaction-timeout").value_or(15) * kMinuteMs;
  std::vector<Candidate> candidates;
  for (const auto& [partition, producers] : AllOf(DescribeProducers(
           cluster, PartitionsToSearch(cluster, options), options.FindInt("broker-id")))) {
    for (const ProducerState& producer : producers) {
      if (producer.current_txn_start_offset >= 0 && producer.last_timestamp < begun_before) {
        candidates.push_back({partition, producer});
      }
    }
  }
  return candidates;
}

// Whether the coordinator is still going to end the transaction of `id` in a partition.
bool IsExpected(Cluster& cluster, const std::string& id, const TopicPartition& partition) {
  try {
    return DescribeTransaction(cluster, id).partitions.contains(partition);
  } catch (const Failure& failure) {
    if (failure.code() != protocol::ErrorCode::kTransactionalIdNotFound) throw;
    return false;
  }
}

std::vector<Candidate> FindHanging(Cluster& cluster, const Options& options) {
  std::vector<Candidate> hanging = FindCandidates(cluster, options);
  if (hanging.empty()) return hanging;
  TransactionFilter filter;
  for (const Candidate& candidate : hanging) {
    filter.producer_ids.push_back(candidate.producer.producer_id);
  }
  const std::vector<TransactionListing> known = ListTransactions(cluster, filter);
  std::erase_if(hanging, [&](const Candidate& candidate) {
    const auto owner =
        std::ranges::find(known, candidate.producer.producer_id, &TransactionListing::producer_id);
    return owner != known.end() && IsExpected(cluster, owner->id, candidate.partition);
  });
  return hanging;
}

void PrintHanging(Cluster& cluster, const Options& options) {
  if (!options.Has("topic") && !options.Has("broker-id")) {
    GiveUp(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of "
        "the search");
  }
  if (options.Has("partition") && !options.Has("topic")) {
    GiveUp("The --partition argument requires --topic to be provided");
  }
  std::vector<Row> rows;
  for (const auto& [partition, producer] : OrGiveUp(
           "Failed to find hanging transactions", [&] { return FindHanging(cluster, options); })) {
    constexpr std::int64_t kMinuteMs = 60'000;
    rows.push_back({partition.topic, std::to_string(partition.partition),
                    std::to_string(producer.producer_id), std::to_string(producer.producer_epoch),
                    std::to_string(std::max(producer.coordinator_epoch, -1)),
                    std::to_string(producer.current_txn_start_offset),
                    std::to_string(producer.last_timestamp),
                    std::to_string((NowMs() - producer.last_timestamp) / kMinuteMs)});
  }
  PrintTable({"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch",
              "StartOffset", "LastTimestamp", "Duration(min)"},
             rows);
}

}  // namespace

int RunTransactions(const Arguments& arguments) {
  if (!arguments.empty() && (arguments[0] == "-v" || arguments[0] == "--version")) {
    std::cout << kVersionText << "\n";
    return 0;
  }
  if (arguments == Arguments{"--version"} || arguments == Arguments{"-v"}) {
    std::cout << kVersionText << "\n";
    return 0;
  }
  const SubcommandLine line("kafka-transactions", kAboutTransactions, kTransactionsSubcommands,
                            WithCommandFirst(arguments));
  const Options& options = line.options();
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  if (line.command() == "list") {
    PrintTransactions(cluster, options);
  } else if (line.command() == "describe") {
    PrintTransaction(cluster, options);
  } else if (line.command() == "describe-producers") {
    DescribeProducersOfPartition(cluster, options);
  } else if (line.command() == "abort") {
    Abort(cluster, options);
  } else if (line.command() == "find-hanging") {
    PrintHanging(cluster, options);
  } else {
    const std::string id = options.Get("transactionalId");
    OrGiveUp("Failed to force terminate transactionalId `" + id + "`",
             [&] { FenceProducer(cluster, id); });
  }
  return 0;
}

}  // namespace gneiss::tools
