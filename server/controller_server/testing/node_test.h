// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "engine/testing/temp_dir.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/error_codes_of.h"
#include "server/base/error_mapping.h"
#include "server/metadata/acl_table.h"
#include "server/metadata/topic_config.h"
#include "server/net/http/control_client.h"
#include "server/testing/gneiss_process.h"

namespace gneiss::server {

// Nodes 1 to 3 of a cluster as processes: combined ones, unless the test changes `settings_`.
class NodeTest : public ::testing::Test {
 protected:
  static constexpr const char* kAuthorizer =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  // A socket that is bound and does not listen keeps each controller's port from other programs.
  NodeTest() {
    namespace ip = boost::asio::ip;
    for (const int id : {1, 2, 3}) {
      ip::tcp::socket& socket = ports_.try_emplace(id, context_, ip::tcp::v4()).first->second;
      socket.set_option(ip::tcp::socket::reuse_address(true));
      socket.bind({ip::address_v4::loopback(), 0});
      settings_["controller.quorum.voters"] +=
          (id > 1 ? "," : "") + std::to_string(id) + "@" + Address(id);
    }
  }

  std::uint16_t Port(int id) const { return ports_.at(id).local_endpoint().port(); }
  std::string Address(int id) const { return "127.0.0.1:" + std::to_string(Port(id)); }
  std::filesystem::path Data(int id) const { return dir_ / std::to_string(id); }

  // Writes the node's settings, and returns the flag that names them.
  std::string Config(int id) const {
    const std::string path = Data(id).string() + ".properties";
    std::ofstream file(path);
    file << "node.id=" << id << "\nlog.dirs=" << Data(id).string() << "\nlisteners=CONTROLLER://"
         << Address(id)
         << (settings_.at("process.roles").contains("broker") ? ",PLAINTEXT://127.0.0.1:0\n"
                                                              : "\n");
    for (const auto& [name, value] : settings_) file << name << "=" << value << "\n";
    return "--config=" + path;
  }
  testing::Process& Start(int id, std::vector<std::string> flags = {}) {
    flags.push_back(Config(id));
    nodes_.erase(id);
    return nodes_.try_emplace(id, std::move(flags)).first->second;
  }
  int Stop(int id) {
    nodes_.at(id).Signal(SIGTERM);
    return nodes_.at(id).Wait();
  }

  std::string Page(int id, const std::string& path) const {
    const Result<HttpResponse> response = AskBroker(Data(id), "GET", path);
    return response ? response->body : response.error().detail;
  }
  ::testing::AssertionResult AwaitReadyz(int id, const ::testing::Matcher<std::string>& expected =
                                                     ::testing::StartsWith("ready")) const {
    constexpr int kPollMs = 10;
    for (int waited = 0; waited < testing::kPatienceMs; waited += kPollMs) {
      if (expected.Matches(Page(id, "/readyz"))) return ::testing::AssertionSuccess();
      std::this_thread::sleep_for(std::chrono::milliseconds(kPollMs));
    }
    return ::testing::AssertionFailure() << Page(id, "/readyz");
  }

  template <class Response>
  static ErrorCode FirstError(const Response& response) {
    std::int16_t first = 0;
    protocol::ErrorCodesOf<Response>::ForEach(response, [&first](std::int16_t code) {
      if (first == 0) first = code;
    });
    return protocol::ErrorCodeFromWire(first);
  }
  static protocol::CreateTopicsRequest NewTopic(const std::string& name, std::int16_t replicas = 1,
                                                std::int32_t partitions = 1) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = replicas;
    return request;
  }
  static protocol::CreateAclsRequest ClusterAcl(const std::string& user, AclOperation operation,
                                                const std::string& host = "*") {
    protocol::CreateAclsRequest request;
    auto& acl = request.creations.emplace_back();
    acl.resource_type = static_cast<std::int8_t>(AclResourceType::kCluster);
    acl.resource_name = "kafka-cluster";
    acl.principal = "User:" + user;
    acl.host = host;
    acl.operation = static_cast<std::int8_t>(operation);
    acl.permission_type = static_cast<std::int8_t>(AclPermission::kAllow);
    return request;
  }

  engine::testing::TempDir dir_;
  ConfigMap settings_{{"process.roles", "broker,controller"},
                      {"controller.listener.names", "CONTROLLER"}};
  boost::asio::io_context context_;
  std::map<int, boost::asio::ip::tcp::socket> ports_;
  std::map<int, testing::Process> nodes_;
};

}  // namespace gneiss::server
