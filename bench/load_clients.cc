// SPDX-License-Identifier: Apache-2.0
#include "bench/load_clients.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>

namespace gneiss::bench {
namespace {

constexpr int kAdminTimeoutMs = 60'000;
constexpr int kPollTimeoutMs = 100;
constexpr std::size_t kMessagesPerPoll = 1000;

using ErrorText = std::array<char, 512>;

// Reports of success as well: whoever polls for them also frees the records, which otherwise the
// client's sending thread has to do. With small records that halves the rate.
void OnReport(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  Die(std::string("a record was refused: ") + rd_kafka_err2str(message->err));
}

Client MakeClient(rd_kafka_type_t type, const Settings& settings) {
  ErrorText error;
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [name, value] : settings) {
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error.data(), error.size()) !=
        RD_KAFKA_CONF_OK) {
      Die(error.data());
    }
  }
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(conf, OnReport);
  rd_kafka_t* client = rd_kafka_new(type, conf, error.data(), error.size());
  if (client == nullptr) Die(error.data());
  return Client(client);
}

rd_kafka_NewTopic_t* NewTopic(const std::string& name, const Topics& topics,
                              const Settings& configs) {
  ErrorText error;
  rd_kafka_NewTopic_t* topic = rd_kafka_NewTopic_new(name.c_str(), topics.partitions_each,
                                                     topics.replicas, error.data(), error.size());
  if (topic == nullptr) Die(error.data());
  for (const auto& [key, value] : configs) {
    rd_kafka_NewTopic_set_config(topic, key.c_str(), value.c_str());
  }
  return topic;
}

void CheckCreated(rd_kafka_event_t* event) {
  if (event == nullptr) Die("CreateTopics timed out");
  const rd_kafka_CreateTopics_result_t* result = rd_kafka_event_CreateTopics_result(event);
  // Else the producer would have the topic made, with one partition.
  if (result == nullptr || rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    Die(rd_kafka_event_error_string(event));
  }
  std::size_t count = 0;
  const rd_kafka_topic_result_t** topics = rd_kafka_CreateTopics_result_topics(result, &count);
  for (std::size_t i = 0; i < count; ++i) {
    const rd_kafka_resp_err_t code = rd_kafka_topic_result_error(topics[i]);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR && code != RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS) {
      Die(std::string("CreateTopics: ") + rd_kafka_err2str(code));
    }
  }
}

}  // namespace

void Die(const std::string& what) {
  std::fprintf(stderr, "broker_bench: %s\n", what.c_str());
  // Not exit(): clients' threads still run.
  std::_Exit(1);
}

void CreateTopics(const Settings& connection, const Topics& topics, const Settings& configs) {
  const Client admin = MakeClient(RD_KAFKA_PRODUCER, connection);
  const std::unique_ptr<rd_kafka_queue_t, Destroy> queue(rd_kafka_queue_new(admin.get()));
  // One at a time: a broker may bound the partitions of a request.
  for (const std::string& name : topics.names) {
    rd_kafka_NewTopic_t* topic = NewTopic(name, topics, configs);
    rd_kafka_CreateTopics(admin.get(), &topic, 1, nullptr, queue.get());
    rd_kafka_event_t* event = rd_kafka_queue_poll(queue.get(), kAdminTimeoutMs);
    CheckCreated(event);
    rd_kafka_event_destroy(event);
    rd_kafka_NewTopic_destroy(topic);
  }
}

Producer::Producer(const Settings& settings, const Topics& topics)
    : partitions_each_(topics.partitions_each), client_(MakeClient(RD_KAFKA_PRODUCER, settings)) {
  for (const std::string& name : topics.names) {
    topics_.emplace_back(rd_kafka_topic_new(client_.get(), name.c_str(), nullptr));
  }
}

void Producer::Send(std::int64_t partition, std::string_view key, std::string_view value,
                    Value kind) {
  rd_kafka_topic_t* topic = topics_[static_cast<std::size_t>(partition / partitions_each_)].get();
  const auto index = static_cast<std::int32_t>(partition % partitions_each_);
  const int flags = kind == Value::kCopied ? RD_KAFKA_MSG_F_COPY : 0;
  while (rd_kafka_produce(topic, index, flags, const_cast<char*>(value.data()), value.size(),
                          key.empty() ? nullptr : key.data(), key.size(), nullptr) != 0) {
    if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      Die(rd_kafka_err2str(rd_kafka_last_error()));
    }
    Poll(1);
  }
}

void Producer::Finish() {
  while (rd_kafka_outq_len(client_.get()) > 0) Poll(1);
}

Consumer::Consumer(const Settings& settings, const Topics& topics)
    : client_(MakeClient(RD_KAFKA_CONSUMER, settings)), messages_(kMessagesPerPoll) {
  rd_kafka_poll_set_consumer(client_.get());
  rd_kafka_topic_partition_list_t* partitions =
      rd_kafka_topic_partition_list_new(static_cast<int>(topics.partitions()));
  for (const std::string& name : topics.names) {
    for (std::int32_t p = 0; p < topics.partitions_each; ++p) {
      rd_kafka_topic_partition_list_add(partitions, name.c_str(), p)->offset =
          RD_KAFKA_OFFSET_BEGINNING;
    }
  }
  if (rd_kafka_assign(client_.get(), partitions) != RD_KAFKA_RESP_ERR_NO_ERROR) Die("assign");
  rd_kafka_topic_partition_list_destroy(partitions);
  queue_.reset(rd_kafka_queue_get_consumer(client_.get()));
}

Consumer::~Consumer() {
  queue_.reset();
  rd_kafka_consumer_close(client_.get());
}

std::size_t Consumer::Fetch(std::int64_t most) {
  const std::size_t wanted = std::min(messages_.size(), static_cast<std::size_t>(most));
  const ssize_t count =
      rd_kafka_consume_batch_queue(queue_.get(), kPollTimeoutMs, messages_.data(), wanted);
  if (count < 0) Die("the consumer's queue failed");
  const auto fetched = static_cast<std::size_t>(count);
  for (std::size_t i = 0; i < fetched; ++i) {
    if (messages_[i]->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      Die(rd_kafka_message_errstr(messages_[i]));
    }
  }
  return fetched;
}

}  // namespace gneiss::bench
