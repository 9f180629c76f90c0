// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/client_quotas_plan.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/error_codes.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

using protocol::AlterClientQuotasRequest;
using Describe = protocol::DescribeClientQuotasRequest;

constexpr std::int8_t kExact = 0;
constexpr std::int8_t kDefault = 1;
constexpr std::int8_t kAny = 2;

using Changes = std::vector<std::pair<std::string, std::optional<double>>>;  // null: removed

class ClientQuotasPlanTest : public ::testing::Test {
 protected:
  static AlterClientQuotasRequest::EntryData Entry(const QuotaEntity& entity,
                                                   const Changes& changes) {
    AlterClientQuotasRequest::EntryData entry;
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : changes) {
      entry.ops.push_back({key, value.value_or(0), !value.has_value()});
    }
    return entry;
  }

  ErrorCode Change(const QuotaEntity& entity, const Changes& changes) {
    AlterClientQuotasRequest request;
    request.entries.push_back(Entry(entity, changes));
    return Change(request).front();
  }

  std::vector<ErrorCode> Change(const AlterClientQuotasRequest& request) {
    const auto plan = PlanAlterClientQuotas(*image_, request);
    records_ = plan.records.size();
    MetadataFold fold(*image_);
    for (const MetadataRecord& record : plan.records) {
      EXPECT_TRUE(fold.Apply(image_->offset() + 1, record).has_value());
    }
    image_ = fold.Publish();
    std::vector<ErrorCode> codes;
    for (const auto& entry : plan.response.entries) {
      codes.push_back(protocol::ErrorCodeFromWire(entry.error_code));
    }
    return codes;
  }

  static Describe Filter(std::vector<Describe::ComponentData> components, bool strict = false) {
    Describe request;
    request.components = std::move(components);
    request.strict = strict;
    return request;
  }
  std::size_t Count(const Describe& request) const {
    const auto response = DescribeQuotas(*image_, request);
    EXPECT_EQ(response.error_code, 0);
    return response.entries->size();
  }
  ErrorCode Refusal(const Describe& request) const {
    const auto response = DescribeQuotas(*image_, request);
    EXPECT_FALSE(response.entries);
    return protocol::ErrorCodeFromWire(response.error_code);
  }

  MetadataImagePtr image_ = std::make_shared<const MetadataImage>();
  std::size_t records_ = 0;
};

TEST_F(ClientQuotasPlanTest, QuotasAreSetAndRemovedOneByOne) {
  const QuotaEntity app = {{"client-id", "app"}};
  EXPECT_EQ(Change(app, {{"producer_byte_rate", 1000}, {"request_percentage", 0.5}}),
            ErrorCode::kNone);
  EXPECT_EQ(image_->client_quotas().at(app),
            (QuotaValues{{"producer_byte_rate", 1000}, {"request_percentage", 0.5}}));
  EXPECT_EQ(Change(app, {{"producer_byte_rate", std::nullopt}}), ErrorCode::kNone);
  EXPECT_EQ(image_->client_quotas().at(app), (QuotaValues{{"request_percentage", 0.5}}));
  EXPECT_EQ(Change(app, {{"request_percentage", std::nullopt}}), ErrorCode::kNone);
  EXPECT_THAT(image_->client_quotas(), IsEmpty());
}

TEST_F(ClientQuotasPlanTest, WhatDoesNotChangeIsNotWritten) {
  const QuotaEntity all = {{"user", std::nullopt}};
  Change(all, {{"producer_byte_rate", 1000}});
  EXPECT_EQ(records_, 1U);
  Change(all, {{"producer_byte_rate", 1000}, {"consumer_byte_rate", std::nullopt}});
  EXPECT_EQ(records_, 0U);
}

TEST_F(ClientQuotasPlanTest, OneWrongChangeRefusesItsEntityAndNoOther) {
  AlterClientQuotasRequest request;
  request.entries.push_back(
      Entry({{"client-id", "app"}}, {{"producer_byte_rate", 1}, {"producer_byte_rats", 1}}));
  request.entries.push_back(Entry({{"client-id", "job"}}, {{"producer_byte_rate", 1}}));
  EXPECT_THAT(Change(request), ElementsAre(ErrorCode::kInvalidRequest, ErrorCode::kNone));
  EXPECT_THAT(image_->client_quotas(), SizeIs(1));
}

// Kafka's way with those who repeat themselves.
TEST_F(ClientQuotasPlanTest, OfARepeatedEntityTheFirstIsChangedAndTheAnswerIsAnError) {
  AlterClientQuotasRequest request;
  request.entries.push_back(Entry({{"client-id", "app"}}, {{"producer_byte_rate", 1}}));
  request.entries.push_back(Entry({{"client-id", "app"}}, {{"producer_byte_rate", 2}}));
  EXPECT_THAT(Change(request), ElementsAre(ErrorCode::kInvalidRequest));
  EXPECT_EQ(image_->client_quotas().at({{"client-id", "app"}}).at("producer_byte_rate"), 1);
  EXPECT_EQ(Change({{"client-id", "job"}}, {{"producer_byte_rate", 1}, {"producer_byte_rate", 2}}),
            ErrorCode::kInvalidRequest);
  EXPECT_THAT(image_->client_quotas(), SizeIs(1));
}

TEST_F(ClientQuotasPlanTest, ValidateOnlyChecksAndWritesNothing) {
  AlterClientQuotasRequest request;
  request.validate_only = true;
  request.entries.push_back(Entry({{"client-id", "app"}}, {{"producer_byte_rate", 1}}));
  request.entries.push_back(Entry({{"client-id", "job"}}, {{"producer_byte_rate", 0}}));
  EXPECT_THAT(Change(request), ElementsAre(ErrorCode::kNone, ErrorCode::kInvalidRequest));
  EXPECT_EQ(records_, 0U);
}

TEST_F(ClientQuotasPlanTest, EntitiesAreUsersClientIdsBothOrAddresses) {
  const Changes rate = {{"producer_byte_rate", 1}};
  EXPECT_EQ(Change({{"user", "ann"}, {"client-id", std::nullopt}}, rate), ErrorCode::kNone);
  EXPECT_EQ(Change({}, rate), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Change({{"team", "a"}}, rate), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Change({{"user", ""}}, rate), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Change({{"ip", "127.0.0.1"}}, rate), ErrorCode::kInvalidRequest);
  const Changes connections = {{"connection_creation_rate", 1}};
  EXPECT_EQ(Change({{"ip", "127.0.0.1"}}, connections), ErrorCode::kNone);
  EXPECT_EQ(Change({{"ip", std::nullopt}}, connections), ErrorCode::kNone);
  EXPECT_EQ(Change({{"user", "ann"}}, connections), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Change({{"ip", "127.0.0.1"}, {"user", "ann"}}, connections),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(Change({{"ip", "localhost"}}, connections), ErrorCode::kInvalidRequest);
}

TEST_F(ClientQuotasPlanTest, ARequestThatChangesTooMuchIsRefusedWhole) {
  AlterClientQuotasRequest request;
  for (int i = 0; i <= 10'000; ++i) {
    request.entries.push_back(
        Entry({{"client-id", std::to_string(i)}}, {{"producer_byte_rate", 1}}));
  }
  EXPECT_EQ(Change(request).front(), ErrorCode::kPolicyViolation);
  EXPECT_EQ(records_, 0U);
}

TEST_F(ClientQuotasPlanTest, ValuesAreAboveZeroAndRatesOfBytesAreWhole) {
  const auto set = [this](const char* key, double value) {
    return Change({{"client-id", "app"}}, {{key, value}});
  };
  EXPECT_EQ(set("producer_byte_rate", 0), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("producer_byte_rate", -1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("producer_byte_rate", 1.5), ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("producer_byte_rate", std::numeric_limits<double>::quiet_NaN()),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(set("request_percentage", 0.01), ErrorCode::kNone);
  EXPECT_EQ(set("controller_mutation_rate", 0.5), ErrorCode::kNone);
}

TEST_F(ClientQuotasPlanTest, AFilterPicksByNameByDefaultAndByType) {
  const Changes rate = {{"producer_byte_rate", 1}};
  Change({{"client-id", "app"}}, rate);
  Change({{"client-id", std::nullopt}}, rate);
  Change({{"client-id", "app"}, {"user", "ann"}}, rate);
  EXPECT_EQ(Count(Filter({})), 3U);
  EXPECT_EQ(Count(Filter({}, true)), 0U);
  EXPECT_EQ(Count(Filter({{"client-id", kExact, "app"}})), 2U);
  EXPECT_EQ(Count(Filter({{"client-id", kExact, "app"}}, true)), 1U);
  EXPECT_EQ(Count(Filter({{"client-id", kDefault, std::nullopt}})), 1U);
  EXPECT_EQ(Count(Filter({{"client-id", kAny, std::nullopt}})), 3U);
  EXPECT_EQ(Count(Filter({{"client-id", kAny, std::nullopt}, {"user", kExact, "ann"}})), 1U);
}

TEST_F(ClientQuotasPlanTest, FiltersThatMakeNoSenseAreRefused) {
  EXPECT_EQ(Refusal(Filter({{"", kAny, std::nullopt}})), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Refusal(Filter({{"team", kAny, std::nullopt}})), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(Refusal(Filter({{"user", 3, std::nullopt}})), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Refusal(Filter({{"user", kExact, std::nullopt}})), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Refusal(Filter({{"user", kAny, "ann"}})), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Refusal(Filter({{"user", kAny, std::nullopt}, {"user", kExact, "ann"}})),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(Refusal(Filter({{"user", kAny, std::nullopt}, {"ip", kAny, std::nullopt}})),
            ErrorCode::kInvalidRequest);
}

}  // namespace
}  // namespace gneiss::server
