// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/waiting_records.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "protocol/messages/gneiss/list_waiting_records.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/record_read.h"
#include "server/config/event_topics.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server::console {
namespace {

constexpr std::string_view kWaitingParameters[] = {"group",  "partition",  "limit",
                                                   "format", "key_format", "value_format"};
constexpr std::int64_t kWaitingLimitDefault = 50, kWaitingLimitMax = 500;
constexpr std::size_t kWaitingFieldBytesMax = 2048;  // so that the largest list fits one page

// The first timers of a topic by time, or the blocking records with the most behind them.
class WaitingRecords {
 public:
  WaitingRecords(const ConsoleRequest& request, const TopicImage& topic, std::string_view group)
      : request_(request), topic_(topic), group_(group) {}

  std::int64_t total() const { return total_; }
  const boost::json::array& problems() const { return problems_; }

  Result<boost::json::array> Read() {
    const HttpParameters& query = request_.http.target.query;
    GNEISS_RETURN_IF_ERROR(
        CheckQueryNames(query, std::span(kWaitingParameters).subspan(group_.empty() ? 1 : 0)));
    GNEISS_ASSIGN_OR_RETURN(
        const auto only, QueryInteger(query, "partition", {0, std::ssize(topic_.partitions) - 1}));
    GNEISS_ASSIGN_OR_RETURN(const auto limit, QueryInteger(query, "limit", {1, kWaitingLimitMax}));
    GNEISS_ASSIGN_OR_RETURN(const auto render,
                            ParseRenderOptions(query, {.field_bytes_max = kWaitingFieldBytesMax}));
    for (std::int32_t i = 0; std::cmp_less(i, topic_.partitions.size()); ++i) {
      if (only.value_or(i) == i)
        GNEISS_RETURN_IF_ERROR(
            List(i, static_cast<std::int32_t>(limit.value_or(kWaitingLimitDefault))));
    }
    std::map<std::int32_t, ByOffset> by_partition;
    for (Item& item : items_) by_partition[item.partition][item.entry.offset] = &item;
    for (const auto& [partition, items] : by_partition)
      GNEISS_RETURN_IF_ERROR(ReadRecords(partition, items, render));
    boost::json::array described;
    for (Item& item : items_) {
      if (!item.record.empty()) described.emplace_back(Describe(std::move(item)));
    }
    return described;
  }

 private:
  struct Item {
    std::int32_t partition = 0;
    protocol::ListWaitingRecordsResponse::WaitingRecord entry;
    boost::json::object record{};  // empty: it was removed meanwhile
  };
  using ByOffset = std::map<std::int64_t, Item*>;

  Status List(std::int32_t partition, std::int32_t limit) {
    const std::string name = topic_.name + "-" + std::to_string(partition);
    const BrokerId leader = topic_.partitions[static_cast<std::size_t>(partition)].leader;
    if (leader.value() < 0) return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, name);
    const protocol::ListWaitingRecordsRequest list{topic_.id, partition, group_, limit};
    GNEISS_ASSIGN_OR_RETURN(
        const auto response,
        request_.kafka.To(leader).Call<protocol::ListWaitingRecordsResponse>(list));
    std::string why = name;
    for (const auto& [reason, detail] : response.problems) {
      problems_.push_back(
          boost::json::object{{"partition", partition}, {"reason", reason}, {"detail", detail}});
      why += ": " + (detail.empty() ? reason : detail);
    }
    GNEISS_RETURN_IF_ERROR(CheckErrorCode(response.error_code, why));
    total_ += response.total;
    for (const auto& entry : response.entries) items_.push_back({partition, entry});
    std::ranges::sort(items_, {}, [](const Item& item) {
      return std::tuple(item.entry.deliver_at, -item.entry.waiting, item.partition,
                        item.entry.offset);
    });
    items_.resize(std::min(items_.size(), static_cast<std::size_t>(limit)));
    return {};
  }

  Status ReadRecords(std::int32_t partition, const ByOffset& items, const RenderOptions& render) {
    RecordQuery query{.options = {.limit = items.size(), .render = render}};
    for (auto next = items.begin(); next != items.end();) {
      query.cursor[partition].value = next->first;
      query.offsets.emplace();
      for (auto item = next; item != items.end(); ++item) query.offsets->push_back(item->first);
      GNEISS_ASSIGN_OR_RETURN(auto page, ReadRecordPage(request_, topic_, query));
      for (boost::json::value& record : page.at("records").as_array()) {
        Item& item = *items.at(record.at("offset").as_int64());
        item.record = std::move(record.as_object());
      }
      GNEISS_ASSIGN_OR_RETURN(query.cursor, ParseRecordCursor(page.at("cursor").as_string()));
      const auto reached = items.lower_bound(query.cursor[partition].value);
      if (std::exchange(next, reached) == reached)
        return Fail(Errc::kWouldBlock, "the records cannot be read now; try again");
    }
    return {};
  }

  boost::json::object Describe(Item item) const {
    if (group_.empty()) {
      item.record["deliver_at"] = item.entry.deliver_at;
    } else {
      item.record["waiting"] = item.entry.waiting;
      item.record["delivery_count"] = item.entry.delivery_count;
      item.record["member"] = nullptr;
      if (!item.entry.member_id.empty()) item.record["member"] = item.entry.member_id;
    }
    return std::move(item.record);
  }

  const ConsoleRequest& request_;
  const TopicImage& topic_;
  const std::string group_;
  std::vector<Item> items_;
  std::int64_t total_ = 0;
  boost::json::array problems_;
};

}  // namespace

Result<boost::json::object> ReadTopicTimers(const ConsoleRequest& request,
                                            const TopicImage& topic) {
  const auto target = ReadEventConfig(*request.broker.metadata().image(), topic.name).delay_target;
  if (!target)
    return Fail(Errc::kInvalidArgument,
                "the topic has no gneiss.delay.target, or is a cache or mirror");
  WaitingRecords waiting(request, topic, "");
  GNEISS_ASSIGN_OR_RETURN(auto timers, waiting.Read());
  const bool shows_configs = request.access.AllowsTopic(AclOperation::kDescribeConfigs, topic.name);
  return boost::json::object{{"target", OrNull(shows_configs ? target : std::nullopt)},
                             {"pending", waiting.total()},
                             {"problems", waiting.problems()},
                             {"timers", std::move(timers)}};
}

Result<boost::json::object> ReadBlockedKeys(const ConsoleRequest& request,
                                            const TopicImage& topic) {
  if (!ReadEventConfig(*request.broker.metadata().image(), topic.name).key_order)
    return Fail(Errc::kInvalidArgument, "the topic does not have gneiss.share.key.order=true");
  const std::string_view group = QueryText(request.http.target.query, "group");
  if (group.empty()) return Fail(Errc::kInvalidArgument, "the parameter group is required");
  WaitingRecords waiting(request, topic, group);
  GNEISS_ASSIGN_OR_RETURN(auto blocked, waiting.Read());
  return boost::json::object{{"total", waiting.total()}, {"blocked", std::move(blocked)}};
}

}  // namespace gneiss::server::console
