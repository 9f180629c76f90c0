// SPDX-License-Identifier: Apache-2.0
// A load on any Kafka broker that costs its sender next to nothing: requests are built once, and of
// a response only error codes and batch headers are read. One workload per run, one line of JSON:
//   create        creates the topic and waits for its leaders, as all that produce do first
//   produce       as fast as the broker acknowledges, with acks=all
//   transactions  the same in transactions, of which some are aborted
//   fetch         each connection replays all partitions from offset 0, again and again
//   replay        one reader reads the topic once, while each connection produces to
//                 --producer_topic at --rate; the reader's rate and the producers' latency
//   tail          each connection reads what one producer appends at --rate; end-to-end latency
//   steady        each connection produces to random partitions at --rate
//   metadata, list_offsets, group_offsets: these requests, as fast as the broker responds

#include <gflags/gflags.h>

#include <string>
#include <vector>

#include "bench/raw_load/producers.h"
#include "bench/raw_load/queries.h"
#include "bench/raw_load/readers.h"
#include "bench/raw_load/transactions.h"

DEFINE_string(bootstrap, "", "host:port of a broker");
DEFINE_string(ca_file, "", "use TLS, and trust the certificates in this PEM file");
DEFINE_string(workload, "produce",
              "create, produce, transactions, fetch, replay, tail, steady, metadata, list_offsets "
              "or group_offsets");
DEFINE_string(topic, "bench", "the topic");
DEFINE_string(producer_topic, "bench-live", "replay: the topic of the producers");
DEFINE_int32(partitions, 6, "partitions of a new topic");
DEFINE_double(seconds, 0, "end after this time");
DEFINE_uint32(megabytes, 0, "end when this much is produced");
DEFINE_uint32(passes, 0, "fetch: end when each connection has read the topic this often");
DEFINE_uint32(connections, 1, "producers or readers per leader");
DEFINE_uint32(in_flight, 1, "produce: requests in flight per connection");
DEFINE_uint32(batches, 1, "batches per Produce request, each for another partition");
DEFINE_uint32(records, 1, "records per batch");
DEFINE_uint32(record_bytes, 1000, "bytes of a record's value");
DEFINE_string(codec, "none", "produce: gzip, snappy, lz4 or zstd, with JSON events as values");
DEFINE_double(skew, 1, "steady: 1 is uniform; with 3, an eighth of the partitions gets half");
DEFINE_double(rate, 500, "requests per second of a paced producer");
DEFINE_int32(partition_max_bytes, 1 << 20, "max.partition.fetch.bytes");
DEFINE_int32(max_bytes, 50 << 20, "fetch.max.bytes");
DEFINE_bool(read_committed, false, "fetch with isolation.level=read_committed");

namespace gneiss::bench {
namespace {

RequestShape Shape() {
  for (int number = 0; number < records::kCodecCount; ++number) {
    const auto codec = static_cast<records::Codec>(number);
    if (ToString(codec) == FLAGS_codec)
      return {FLAGS_batches, FLAGS_records, FLAGS_record_bytes, codec};
  }
  Abort("unknown --codec " + FLAGS_codec);
}

FetchOptions Fetching() {
  return {FLAGS_partition_max_bytes, FLAGS_max_bytes, FLAGS_read_committed};
}

std::vector<Run::Task> ReplayBesideProducers(const Leader& leader) {
  CreateTopic(leader.endpoint, FLAGS_producer_topic, FLAGS_partitions);
  const Leader live = FindLeaders(leader.endpoint, FLAGS_producer_topic).at(0);
  std::vector<Run::Task> tasks;
  while (tasks.size() < FLAGS_connections) {
    tasks.emplace_back([producer = PacedProducer(live, Shape(), FLAGS_rate)](Run& run) {
      return Totals{.latencies = producer(run).latencies};
    });
  }
  tasks.emplace_back([reader = ReplayReader(leader, Fetching(), 1)](Run& run) {
    Totals totals = reader(run);
    run.Stop();
    return totals;
  });
  return tasks;
}

std::vector<Run::Task> TasksFor(const Leader& leader) {
  std::vector<Run::Task> tasks;
  if (FLAGS_workload == "produce") {
    tasks = Producers(leader, Shape(), FLAGS_connections, FLAGS_in_flight);
  } else if (FLAGS_workload == "fetch") {
    while (tasks.size() < FLAGS_connections) {
      tasks.push_back(ReplayReader(leader, Fetching(), FLAGS_passes));
    }
  } else if (FLAGS_workload == "transactions") {
    const std::string prefix =
        leader.topic + "-" + std::to_string(leader.partitions[0].index) + "-";
    while (tasks.size() < FLAGS_connections) {
      tasks.push_back(
          TransactionalProducer(leader, Shape(), prefix + std::to_string(tasks.size())));
    }
  } else if (FLAGS_workload == "replay") {
    tasks = ReplayBesideProducers(leader);
  } else if (FLAGS_workload == "tail") {
    while (tasks.size() < FLAGS_connections) tasks.push_back(TailReader(leader, Fetching()));
    tasks.emplace_back([producer = PacedProducer(leader, Shape(), FLAGS_rate)](Run& run) {
      producer(run);
      return Totals{};  // only what is delivered counts
    });
  } else if (FLAGS_workload == "steady") {
    for (unsigned seed = 0; seed < FLAGS_connections; ++seed)
      tasks.push_back(
          PacedProducer(leader, Shape(), FLAGS_rate, RandomPartitions{seed, FLAGS_skew}));
  } else if (FLAGS_workload == "metadata") {
    tasks.push_back(MetadataQueries(leader, FLAGS_connections));
  } else if (FLAGS_workload == "list_offsets") {
    tasks.push_back(ListOffsetsQueries(leader, FLAGS_connections));
  } else if (FLAGS_workload == "group_offsets") {
    tasks.push_back(GroupOffsetQueries(leader, FLAGS_connections));
  } else if (FLAGS_workload != "create") {
    Abort("unknown --workload " + FLAGS_workload);
  }
  return tasks;
}

void CheckFlags() {
  if (!FLAGS_bootstrap.contains(':')) Abort("--bootstrap must be host:port");
  if (FLAGS_record_bytes < kDueTimeBytes) Abort("--record_bytes must be at least 8");
  for (const auto count : {FLAGS_connections, FLAGS_in_flight, FLAGS_batches, FLAGS_records}) {
    if (count == 0) Abort("--connections, --in_flight, --batches, --records cannot be 0");
  }
  if (!(FLAGS_rate > 0 && FLAGS_skew > 0)) Abort("--rate and --skew must be positive");
  if (FLAGS_codec != "none" && FLAGS_workload != "produce")
    Abort("--codec needs --workload=produce");
  const auto volume = FLAGS_workload == "fetch" ? FLAGS_passes : FLAGS_megabytes;
  if (FLAGS_workload != "create" && FLAGS_workload != "replay" && FLAGS_seconds <= 0 &&
      volume == 0) {
    Abort("the run needs an end: --seconds, or --megabytes to produce, or --passes to fetch");
  }
}

void RunWorkload() {
  CheckFlags();
  const std::size_t colon = FLAGS_bootstrap.rfind(':');
  const Endpoint bootstrap{FLAGS_bootstrap.substr(0, colon), FLAGS_bootstrap.substr(colon + 1),
                           FLAGS_ca_file};
  if (FLAGS_workload != "fetch" && FLAGS_workload != "replay") {
    CreateTopic(bootstrap, FLAGS_topic, FLAGS_partitions);
  }
  std::vector<Run::Task> tasks;
  for (const Leader& leader : FindLeaders(bootstrap, FLAGS_topic)) {
    for (Run::Task& task : TasksFor(leader)) tasks.push_back(std::move(task));
  }
  Run({.seconds = FLAGS_seconds, .bytes = std::int64_t{FLAGS_megabytes} * 1'000'000})
      .Execute(tasks);
}

}  // namespace
}  // namespace gneiss::bench

int main(int argc, char** argv) {
  gflags::SetUsageMessage("a load on any Kafka broker that costs its sender next to nothing");
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  gneiss::bench::RunWorkload();
}
