// SPDX-License-Identifier: Apache-2.0
#include "server/admin/telemetry/otlp_metrics.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace gneiss::server {
namespace {

using Bytes = std::span<const std::byte>;

constexpr std::size_t kNameBytesMax = 200;
constexpr std::size_t kAttributesBytesMax = 200;
constexpr std::uint64_t kDeltaTemporality = 1;

// The fields of opentelemetry.proto.metrics.v1 that are read, by the message that holds them.
namespace field {
constexpr int kResourceMetrics = 1;         // MetricsData
constexpr int kScopeMetrics = 2;            // ResourceMetrics
constexpr int kMetrics = 2;                 // ScopeMetrics
constexpr int kName = 1;                    // Metric
constexpr int kGauge = 5;                   // Metric
constexpr int kSum = 7;                     // Metric
constexpr int kDataPoints = 1;              // Gauge, Sum
constexpr int kAggregationTemporality = 2;  // Sum
constexpr int kIsMonotonic = 3;             // Sum
constexpr int kAsDouble = 4;                // NumberDataPoint
constexpr int kAsInt = 6;                   // NumberDataPoint
constexpr int kAttributes = 7;              // NumberDataPoint
constexpr int kKey = 1;                     // KeyValue
constexpr int kValue = 2;                   // KeyValue
constexpr int kStringValue = 1;             // AnyValue
constexpr int kBoolValue = 2;               // AnyValue
constexpr int kIntValue = 3;                // AnyValue
constexpr int kDoubleValue = 4;             // AnyValue
}  // namespace field

struct OtlpField {
  int id = 0;
  std::uint64_t number = 0;  // the bits of a varint or a fixed64, else 0
  Bytes bytes;               // of a length-delimited field, else empty

  std::string_view text() const {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }
};

bool ReadOtlpField(google::protobuf::io::CodedInputStream& in, Bytes message, OtlpField& read) {
  using Wire = google::protobuf::internal::WireFormatLite;
  const std::uint32_t tag = in.ReadTag();
  read.id = Wire::GetTagFieldNumber(tag);
  if (read.id == 0) return false;
  int size = 0;
  switch (Wire::GetTagWireType(tag)) {
    case Wire::WIRETYPE_VARINT:
      return in.ReadVarint64(&read.number);
    case Wire::WIRETYPE_FIXED64:
      return in.ReadLittleEndian64(&read.number);
    case Wire::WIRETYPE_FIXED32:
      return in.Skip(sizeof(std::uint32_t));
    case Wire::WIRETYPE_LENGTH_DELIMITED:
      if (!in.ReadVarintSizeAsInt(&size) || !in.Skip(size)) return false;
      read.bytes = message.first(static_cast<std::size_t>(in.CurrentPosition()))
                       .last(static_cast<std::size_t>(size));
      return true;
    default:
      return false;
  }
}

// Gathers points from nested messages. After a malformed one it reads nothing more.
class OtlpDecoder {
 public:
  explicit OtlpDecoder(std::size_t points_max) : points_max_(points_max) {}

  bool ReadMetricsData(Bytes message) {
    ForEach(message, field::kResourceMetrics, [this](Bytes resource) {
      ForEach(resource, field::kScopeMetrics, [this](Bytes scope) {
        ForEach(scope, field::kMetrics, [this](Bytes metric) { ReadMetric(metric); });
      });
    });
    return is_valid_;
  }

  std::vector<OtlpPoint> TakePoints() { return std::move(points_); }

 private:
  template <class Read>
  void ForEach(Bytes message, Read read) {
    is_valid_ = is_valid_ && std::in_range<int>(message.size());
    if (!is_valid_) return;
    const auto size = static_cast<int>(message.size());
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                              size);
    while (is_valid_ && in.CurrentPosition() < size) {
      OtlpField next;
      is_valid_ = ReadOtlpField(in, message, next);
      if (is_valid_) read(next);
    }
  }

  template <class Read>
  void ForEach(Bytes message, int wanted, Read read) {
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == wanted) read(in.bytes);
    });
  }

  void ReadMetric(Bytes message) {
    std::string_view name;
    Bytes gauge;
    Bytes sum;
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == field::kName) name = in.text().substr(0, kNameBytesMax);
      if (in.id == field::kGauge) gauge = in.bytes;
      if (in.id == field::kSum) sum = in.bytes;
    });
    ReadPoints(name, OtlpPoint::Kind::kGauge, gauge);
    ReadPoints(name, KindOfSum(sum), sum);
  }

  // What may also sink is no counter.
  OtlpPoint::Kind KindOfSum(Bytes message) {
    std::uint64_t temporality = 0;
    bool monotonic = false;
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == field::kAggregationTemporality) temporality = in.number;
      if (in.id == field::kIsMonotonic) monotonic = in.number != 0;
    });
    if (!monotonic) return OtlpPoint::Kind::kGauge;
    return temporality == kDeltaTemporality ? OtlpPoint::Kind::kDelta : OtlpPoint::Kind::kTotal;
  }

  void ReadPoints(std::string_view name, OtlpPoint::Kind kind, Bytes message) {
    ForEach(message, field::kDataPoints, [&](Bytes bytes) {
      OtlpPoint point{.metric = std::string(name), .attributes = {}, .kind = kind};
      ReadPoint(bytes, point);
      if (points_.size() < points_max_) points_.push_back(std::move(point));
    });
  }

  void ReadPoint(Bytes message, OtlpPoint& point) {
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == field::kAsDouble) point.value = std::bit_cast<double>(in.number);
      if (in.id == field::kAsInt) {
        point.value = static_cast<double>(static_cast<std::int64_t>(in.number));
      }
      if (in.id == field::kAttributes) AddAttribute(in.bytes, point.attributes);
    });
  }

  void AddAttribute(Bytes message, std::string& attributes) {
    std::string_view key;
    std::string value;
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == field::kKey) key = in.text();
      if (in.id == field::kValue) ReadValue(in.bytes, value);
    });
    if (!attributes.empty()) attributes += ',';
    attributes.append(key).append("=").append(value);
    attributes.resize(std::min(attributes.size(), kAttributesBytesMax));
  }

  void ReadValue(Bytes message, std::string& text) {
    ForEach(message, [&](const OtlpField& in) {
      if (in.id == field::kStringValue) text = in.text();
      if (in.id == field::kBoolValue) text = in.number != 0 ? "true" : "false";
      if (in.id == field::kIntValue) text = std::to_string(static_cast<std::int64_t>(in.number));
      if (in.id == field::kDoubleValue) text = std::to_string(std::bit_cast<double>(in.number));
    });
  }

  const std::size_t points_max_;
  std::vector<OtlpPoint> points_;
  bool is_valid_ = true;
};

}  // namespace

Result<std::vector<OtlpPoint>> DecodeOtlpMetrics(Bytes bytes, std::size_t points_max) {
  OtlpDecoder decoder(points_max);
  if (!decoder.ReadMetricsData(bytes)) {
    return Fail(Errc::kMalformed, "the pushed metrics are not a valid OTLP message");
  }
  return decoder.TakePoints();
}

}  // namespace gneiss::server
