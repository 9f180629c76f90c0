// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/net/dispatch/broker.h"
#include "server/registry/service/schema_registry.h"
#include "server/registry/store/store_test.h"
#include "server/testing/in_process_broker.h"

namespace gneiss::registry {
namespace {

// The safety rule: records are appended only to the state that they were decided against.
enum class StaleDecision { kDecidedAgain, kAppended };

// Two real registries write through one real leader. Often one commits between the other's decision
// and its append. Responses and states must be those of one store that takes the writes in turn.
class WritersSimulation {
 public:
  WritersSimulation(std::uint32_t seed, StaleDecision stale) : random_(seed), stale_(stale) {
    server::Broker& broker = node_.broker();
    const auto config = server::ReadRegistryConfig(broker.config().static_values).value();
    for (auto& writer : writers_) {
      writer = std::make_unique<server::SchemaRegistry>(
          server::SchemasTopic::Parts{config, broker, nullptr});
      writer->Start();
    }
  }

  // The first violation, or "".
  std::string Run() {
    for (int step = 0; step < 60 && violation_.empty(); ++step) {
      const std::size_t first = random_() % 2;
      Write(*writers_[first], random_() % 4 == 0 ? nullptr : writers_[1 - first].get());
      if (step % 10 != 9) continue;  // in between, a writer may be behind
      for (const auto& writer : writers_) {
        EXPECT_TRUE(writer->CatchUp());
        Compare(writer->Read(Describe), Describe(model_.state));
      }
    }
    return violation_;
  }

  int lost_races() const { return lost_races_; }

 private:
  struct Decided {
    std::string response;
    std::vector<StoreRecord> records{};
  };
  using Operation = std::function<Decided(const State&)>;

  static std::string Name(const Entry& entry) {
    return entry.subject + "/" + std::to_string(entry.version) + "=" + std::to_string(entry.id);
  }
  static std::string Describe(const State& state) {
    std::string text;
    for (const auto& [subject, versions] : state.subjects()) {
      for (const auto& [version, entry] : versions) {
        text += Name(*entry) + entry->content.text + (entry->deleted ? "-" : "+");
      }
    }
    return text;
  }

  Operation RandomOperation() {
    const std::string subject = "s" + std::to_string(random_() % 3);
    if (random_() % 4 == 0) {
      const Deletion deletion = random_() % 2 == 0 ? Deletion::kSoft : Deletion::kPermanent;
      return [=](const State& state) -> Decided {
        const auto decision = DeleteSubject(state, subject, deletion);
        if (!decision) return {decision.error().message};
        return {::testing::PrintToString(decision->answer), decision->records};
      };
    }
    const std::string type = random_() % 4 == 0 ? "string" : "int";  // they are incompatible
    const SchemaRequest request =
        Request("{'type':'" + type + "','n':" + std::to_string(random_() % 20) + "}");
    return [=](const State& state) -> Decided {
      const auto decision = Register(state, subject, request);
      if (!decision) return {decision.error().message};
      return {Name(*decision->answer), decision->records};
    };
  }

  void Write(server::SchemaRegistry& writer, server::SchemaRegistry* rival) {
    const Operation operation = RandomOperation();
    Decided decided;
    int runs = 0;
    EXPECT_TRUE(writer.Write([&](const State& state) {
      if (++runs == 1 || stale_ == StaleDecision::kDecidedAgain) decided = operation(state);
      if (runs == 1 && rival != nullptr && !decided.records.empty()) {
        // On this thread the locks of two brokers would nest.
        std::thread([&] { Write(*rival, nullptr); }).join();
      }
      return decided.records;
    }));
    lost_races_ += runs - 1;
    const Decided expected = operation(model_.state);
    for (const StoreRecord& record : expected.records) model_.Append(record);
    Compare(decided.response, expected.response);
  }

  void Compare(const std::string& actual, const std::string& expected) {
    if (violation_.empty() && actual != expected) violation_ = actual + " instead of " + expected;
  }

  std::mt19937 random_;
  const StaleDecision stale_;
  server::testing::InProcessBroker node_{
      {.properties = {{"schema.registry.listeners", "http://127.0.0.1:0"}}}};
  std::array<std::unique_ptr<server::SchemaRegistry>, 2> writers_;
  TestStore model_;
  std::string violation_;
  int lost_races_ = 0;
};

TEST(WritersSimulationTest, RacingWritersActAsOne) {
  int lost_races = 0;
  ForEachSeed("GNEISS_REGISTRY", 5, [&](std::uint32_t seed) {
    WritersSimulation simulation(seed, StaleDecision::kDecidedAgain);
    EXPECT_EQ(simulation.Run(), "");
    lost_races += simulation.lost_races();
  });
  EXPECT_GT(lost_races, 0);
}

TEST(WritersSimulationTest, ItNoticesTheBrokenRule) {
  EXPECT_NE(WritersSimulation(1, StaleDecision::kAppended).Run(), "");
}

}  // namespace
}  // namespace gneiss::registry
