// SPDX-License-Identifier: Apache-2.0
// A group member on librdkafka's own interface as a process of its own: the arguments and the lines
// of member.py. Threads: one.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>

#include "../librdkafka/client.h"

namespace compat {
namespace {

constexpr int kMemberPollMs = 100;

volatile std::sig_atomic_t stopping = 0;

// The machine's monotonic clock, as Python's time.monotonic_ns().
long long Now() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

void Say(const char* event, const rd_kafka_topic_partition_list_t& partitions) {
  std::string numbers;
  for (int i = 0; i < partitions.cnt; ++i) {
    numbers += (i == 0 ? "" : ",") + std::to_string(partitions.elems[i].partition);
  }
  std::printf("%s %lld %s\n", event, Now(), numbers.c_str());
  std::fflush(stdout);
}

void Check(rd_kafka_error_t* error) {
  if (error == nullptr) return;
  std::fprintf(stderr, "%s\n", rd_kafka_error_string(error));
  std::abort();
}

void Rebalanced(rd_kafka_t* consumer, rd_kafka_resp_err_t what,
                rd_kafka_topic_partition_list_t* partitions, void*) {
  if (what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    Say("assigned", *partitions);
    Check(rd_kafka_incremental_assign(consumer, partitions));
    return;
  }
  const bool lost = rd_kafka_assignment_lost(consumer) != 0;
  Check(rd_kafka_incremental_unassign(consumer, partitions));
  Say(lost ? "lost" : "revoked", *partitions);
}

void ReportCommit(rd_kafka_t*, rd_kafka_resp_err_t error, rd_kafka_topic_partition_list_t* offsets,
                  void*) {
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  for (int i = 0; i < offsets->cnt; ++i) {
    const rd_kafka_topic_partition_t& one = offsets->elems[i];
    if (one.err != RD_KAFKA_RESP_ERR_NO_ERROR || one.offset < 0) continue;
    std::printf("committed %lld %d %lld\n", Now(), one.partition,
                static_cast<long long>(one.offset));
  }
  std::fflush(stdout);
}

Settings SettingsOf(const std::string& group, const std::string& protocol) {
  Settings settings = {{"group.id", group},
                       {"auto.offset.reset", "earliest"},
                       {"auto.commit.interval.ms", "200"},
                       {"enable.auto.offset.store", "false"},
                       {"reconnect.backoff.ms", "20"},
                       {"reconnect.backoff.max.ms", "200"},
                       {"log_level", "0"}};
  if (protocol == "classic") {  // the only one that Debian's librdkafka knows
    settings.insert(settings.end(), {{"partition.assignment.strategy", "cooperative-sticky"},
                                     {"session.timeout.ms", "3000"},
                                     {"heartbeat.interval.ms", "300"}});
  } else {
    settings.emplace_back("group.protocol", protocol);
  }
  return settings;
}

void Run(const Settings& settings, const std::string& topic) {
  const Handle consumer =
      NewHandle(RD_KAFKA_CONSUMER, settings, nullptr, [](rd_kafka_conf_t* conf) {
        rd_kafka_conf_set_rebalance_cb(conf, &Rebalanced);
        rd_kafka_conf_set_offset_commit_cb(conf, &ReportCommit);
      });
  rd_kafka_subscribe(consumer.get(), OnePartition(topic, RD_KAFKA_PARTITION_UA, 0).get());
  while (stopping == 0) {
    const Message message(rd_kafka_consumer_poll(consumer.get(), kMemberPollMs));
    if (!message || message->err != RD_KAFKA_RESP_ERR_NO_ERROR) continue;
    const std::string value(static_cast<const char*>(message->payload), message->len);
    std::printf("read %lld %d %lld %s\n", Now(), message->partition,
                static_cast<long long>(message->offset), value.c_str());
    std::fflush(stdout);
    rd_kafka_offsets_store(consumer.get(),
                           OnePartition(topic, message->partition, message->offset + 1).get());
  }
}

}  // namespace
}  // namespace compat

int main(int argc, char** argv) {
  if (argc != 5) {
    std::fprintf(stderr, "usage: %s BOOTSTRAP GROUP TOPIC PROTOCOL\n", argv[0]);
    return 2;
  }
  std::signal(SIGTERM, [](int) { compat::stopping = 1; });
  setenv("BOOTSTRAP", argv[1], /*overwrite=*/1);  // where NewHandle() looks
  try {
    compat::Run(compat::SettingsOf(argv[2], argv[4]), argv[3]);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
