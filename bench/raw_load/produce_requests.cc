// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/produce_requests.h"

#include <array>
#include <chrono>
#include <random>
#include <sstream>
#include <string>

#include "protocol/base/big_endian.h"

namespace gneiss::bench {
namespace {

// About 250 bytes, which gzip shrinks to a fifth.
std::string JsonEvent(std::mt19937_64& random, TimestampMs now) {
  constexpr std::array kTypes{"page_view", "click", "add_to_cart", "purchase", "search"};
  constexpr std::array kCountries{"DE", "US", "BR", "IN", "JP", "NG"};
  std::ostringstream out;
  out << R"({"event_id":")" << std::hex << random() << random() << std::dec << R"(","type":")"
      << kTypes[random() % kTypes.size()] << R"(","time":)" << now << R"(,"user":{"id":)"
      << random() % 1'000'000 << R"(,"country":")" << kCountries[random() % kCountries.size()]
      << R"("},"path":"/products/)" << random() % 10'000 << R"(","price_cents":)"
      << random() % 50'000 << R"(,"agent":"Mozilla/5.0 (X11; Linux x86_64) Firefox/)"
      << 100 + (random() % 40) << R"(","consent":true})";
  return out.str();
}

}  // namespace

SharedBytes BuildBatch(const RequestShape& shape, const records::BatchOptions& options,
                       SteadyClock::time_point due) {
  thread_local std::mt19937_64 random;
  const TimestampMs now =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  records::BatchOptions with_codec = options;
  with_codec.codec = shape.codec;
  records::BatchBuilder builder(with_codec);
  std::string value(shape.record_bytes, '\0');
  const std::size_t due_at = value.size() - kDueTimeBytes;
  for (std::size_t i = 0; i < shape.records_per_batch; ++i) {
    if (shape.codec != records::Codec::kNone) {
      builder.Add(std::nullopt, JsonEvent(random, now), now);
      continue;
    }
    for (std::size_t at = 0; at < due_at; at += sizeof(std::uint64_t)) {
      StoreBigEndian<std::uint64_t>(&value[at], random());
    }
    StoreBigEndian<std::int64_t>(&value[due_at], due.time_since_epoch().count());
    builder.Add(std::nullopt, value, now);
  }
  return SharedBytes::Own(ValueOf(builder.Build()));
}

SteadyClock::time_point DueTimeOf(std::span<const std::byte> batch) {
  // One byte follows the last value: the record's header count.
  const auto ticks = LoadBigEndian<std::int64_t>(batch.last(kDueTimeBytes + 1).data());
  return SteadyClock::time_point(SteadyClock::duration(ticks));
}

protocol::ProduceRequest BuildProduce(const Leader& leader, const RequestShape& shape,
                                      const SharedBytes& batch, std::size_t number) {
  if (shape.batches > leader.partitions.size()) Abort("more --batches than a leader's partitions");
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 30'000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = leader.topic;
  for (std::size_t i = 0; i < shape.batches; ++i) {
    const std::size_t at = (number * shape.batches + i) % leader.partitions.size();
    topic.partition_data.push_back({leader.partitions[at].index, wire::Records(batch)});
  }
  return request;
}

void ReceiveAck(Connection& connection, const RequestShape& shape, const SharedBytes& batch,
                Totals& totals) {
  const auto response = connection.Receive<protocol::ProduceResponse>();
  const auto& partitions = response.responses.at(0).partition_responses;
  if (partitions.size() != shape.batches) Abort("Produce: the response lacks partitions");
  for (const auto& partition : partitions) RequireNoError(partition.error_code, "Produce");
  ++totals.requests;
  totals.bytes += RequestBytes(shape, batch);
  totals.records += static_cast<std::int64_t>(shape.batches * shape.records_per_batch);
}

}  // namespace gneiss::bench
