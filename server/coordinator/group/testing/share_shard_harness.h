// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/coordinator/group/share/share_group_type.h"
#include "server/coordinator/group/testing/group_shard_harness.h"
#include "server/coordinator/group/testing/held_share_persister.h"

namespace gneiss::server {

// A shard with share groups. All calls are for the group "g".
class ShareShardHarness : public GroupShardHarness {
 protected:
  template <class T>
  using Later = std::shared_ptr<std::optional<T>>;

  ShareShardHarness() { Reload(); }

  void Reload() {
    shard_->Close(ErrorCode::kNotCoordinator);
    NewShard();
    shard_->AddType<ShareGroupType>(
        ShareGroupSources{.topics = [this] { return topics_; },
                          .settings = [this](const std::string&) { return config_; },
                          .persister = persister_});
    shard_->Load([this] { return ReadLog(); }, [](const auto&, const auto&) { return false; });
  }
  void Pass(std::chrono::milliseconds duration) {
    clock_.Advance(duration);
    shard_->Tick();
  }

  template <class T, class Method, class Argument>
  Later<T> Call(Method method, const Argument& argument) {
    auto later = std::make_shared<std::optional<T>>();
    const auto event = [&](GroupShard::State& state, Deliveries& out) {
      (state.groups.type<ShareGroupType>().*method)(
          "g", argument, [later](T result) { *later = std::move(result); }, out);
    };
    EXPECT_EQ(shard_->Write(event), ErrorCode::kNone);
    return later;
  }
  Later<ShareHeartbeatResult> SendHeartbeat(const ShareHeartbeatRequest& request) {
    return Call<ShareHeartbeatResult>(&ShareGroupType::Heartbeat, request);
  }
  ShareHeartbeatResult Join(const std::string& member, const std::string& topic = "logs") {
    return SendHeartbeat({.member_id = member, .topic_names = std::vector{topic}})->value();
  }
  ShareHeartbeatResult Heartbeat(const std::string& member, std::int32_t epoch) {
    return SendHeartbeat({.member_id = member, .member_epoch = epoch})->value();
  }
  Later<ShareOffsetsResult> Alter(std::int32_t partition, std::int64_t offset) {
    ShareStartOffsets offsets;
    offsets[{TopicId(2), partition}] = offset;
    return Call<ShareOffsetsResult>(&ShareGroupType::AlterOffsets, offsets);
  }
  Later<ErrorCode> SendDelete() {
    auto later = std::make_shared<std::optional<ErrorCode>>();
    shard_->DeleteGroup("g", [later](ErrorCode error) { *later = error; });
    return later;
  }
  ShareGroupDescription Described() const {
    return shard_->Read([](const GroupShard::State& state) {
      return state.groups.type<ShareGroupType>().Describe("g");
    });
  }

  ShareMembershipConfig config_;
  HeldSharePersister persister_;
};

}  // namespace gneiss::server
