// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/error_codes.h"
#include "server/cluster/raft/testing/raft_test_cluster.h"
#include "server/cluster/raft/testing/record_list.h"

namespace gneiss::server {

// Three initial voters, not started yet.
class RaftFixture : public ::testing::Test {
 protected:
  RaftFixture() { FLAGS_minloglevel = google::GLOG_FATAL; }

  bool AwaitReady(std::chrono::milliseconds time_max = std::chrono::seconds(10)) {
    const auto all_ready = [&] {
      return std::ranges::all_of(lists_, [&](const auto& entry) {
        return !cluster_.is_running(entry.first) || StatusOf(entry.first).is_ready;
      });
    };
    return cluster_.RunUntil([&] { return cluster_.leader() && all_ready(); }, time_max);
  }
  void StartAll() {
    ASSERT_TRUE(cluster_.StartAll());
    ASSERT_TRUE(AwaitReady());
  }
  void Restart(int node) {
    cluster_.Kill(node);
    ASSERT_TRUE(cluster_.Start(node));
  }
  void Wipe(int node) {
    cluster_.store(node).Wipe();
    Restart(node);
  }
  void Commit(const std::string& value) {
    RaftVoter& voter = cluster_.voter(leader());
    const Offset end = voter.Append({&value, 1}).value();
    ASSERT_TRUE(cluster_.RunUntil([&] { return voter.high_watermark() >= end; }));
  }

  template <class Response, class Request>
  std::shared_ptr<std::optional<Response>> Send(int node, const Request& request) {
    auto response = std::make_shared<std::optional<Response>>();
    cluster_.voter(node).Handle(request, [response](Response r) { *response = std::move(r); });
    return response;
  }
  template <class Response, class Request>
  Response Call(int node, const Request& request) {
    const auto response = Send<Response>(node, request);
    EXPECT_TRUE(cluster_.RunUntil([&] { return response->has_value(); }));
    return response->value();
  }

  int leader() const { return cluster_.leader().value(); }
  int follower() const { return leader() % 3 + 1; }
  RaftStatus StatusOf(int node) { return cluster_.voter(node).status(); }
  const std::vector<std::string>& ValuesOf(int node) const { return lists_.at(node)->values; }
  std::vector<int> Voters() {
    std::vector<int> voters;
    for (const RaftNodeStatus& node : StatusOf(leader()).nodes) {
      if (node.is_voter) voters.push_back(node.id.value());
    }
    return voters;
  }

  std::map<int, std::shared_ptr<RecordList>> lists_;
  RaftTestCluster cluster_{
      3, 1, [this](int node, RaftVoter&) { return lists_[node] = std::make_shared<RecordList>(); }};
};

}  // namespace gneiss::server
