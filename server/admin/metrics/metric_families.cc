// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/metric_families.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <prometheus/text_serializer.h>

#include "protocol/base/base64.h"
#include "protocol/base/utf8.h"
#include "server/security/hashes.h"

namespace gneiss::server {

using prometheus::ClientMetric;
namespace {

constexpr std::size_t kLabelBytesMax = 1024;  // group and client ids may have 32767

// A value that is cut or loses control characters ends in a hash, so that series stay distinct.
std::string LabelText(std::string_view value) {
  constexpr std::string_view kMark = "~sha256:";
  constexpr std::size_t kHashBytes = 12;
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\n') || c == 0x7f; };
  std::string text = ReplaceInvalidUtf8(value, "?");
  if (text.size() <= kLabelBytesMax && std::ranges::none_of(text, is_control) &&
      !text.contains(kMark)) {
    return text;
  }
  std::ranges::replace_if(text, is_control, '?');
  const std::string hash =
      std::string(kMark) + Base64(HashOf(HashKind::kSha256, value).substr(0, kHashBytes));
  return std::string(Utf8Prefix(text, kLabelBytesMax - hash.size())) + hash;
}

void Clean(Labels& labels) {
  for (ClientMetric::Label& label : labels) label.value = LabelText(label.value);
}

}  // namespace

void MetricFamilies::Family::Add(Labels labels, double value) {
  ClientMetric& metric = (*all_)[index_].metric.emplace_back();
  Clean(labels);
  metric.label = std::move(labels);
  metric.counter.value = value;  // the serializer takes the one that the type names
  metric.gauge.value = value;
}

void MetricFamilies::Family::Add(Labels labels, HistogramValue value) {
  ClientMetric& metric = (*all_)[index_].metric.emplace_back();
  Clean(labels);
  metric.label = std::move(labels);
  metric.histogram.sample_count = value.buckets.empty() ? 0 : value.buckets.back().cumulative_count;
  metric.histogram.sample_sum = value.sum;
  metric.histogram.bucket = std::move(value.buckets);
}

MetricFamilies::Family MetricFamilies::New(MetricType type, const char* name, const char* help) {
  prometheus::MetricFamily& family = families_.emplace_back();
  family.type = type;
  family.name = name;
  family.help = help;
  return Family(families_, families_.size() - 1);
}

std::string MetricFamilies::Text() const {
  return prometheus::TextSerializer().Serialize(families_);
}

}  // namespace gneiss::server
