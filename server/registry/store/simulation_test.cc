// SPDX-License-Identifier: Apache-2.0
#include <random>

#include "protocol/base/testing/simulation_seeds.h"
#include "server/registry/store/store_test.h"

namespace gneiss::registry {
namespace {

// Random writes, some of which are cut short by a crash, between compactions and restarts.
class StoreSimulation : private TestStore {
 public:
  explicit StoreSimulation(std::uint32_t seed) : random_(seed) {}

  void Step() {
    const std::string subject = (Below(4) == 0 ? ":.c:s" : "s") + Number(3);
    const Deletion deletion = Below(2) == 0 ? Deletion::kSoft : Deletion::kPermanent;
    const std::size_t choice = Below(20);
    if (choice < 8) {
      AddSchema(subject);
    } else if (choice < 12) {
      Write(DeleteVersion(state, subject, 1 + static_cast<int>(Below(4)), deletion));
    } else if (choice < 16) {
      Write(DeleteSubject(state, subject, deletion));
    } else if (choice == 16) {
      Write(UpdateConfig(state, subject, JsonOf("{'compatibility':'FULL_TRANSITIVE'}")));
    } else if (choice == 17) {
      Write(SetMode(state, subject, Below(2) == 0 ? Mode::kImport : Mode::kReadWrite, Force::kNo));
    } else {
      const std::string before = Describe();
      CompactAndReload(Below(log.size() + 1));
      EXPECT_EQ(Describe(), before);
    }
    for (const auto& [name, versions] : state.subjects()) {
      for (const auto& [version, entry] : versions) CheckEntry(entry);
    }
  }

  std::size_t id_count() const { return guids_.size(); }

 private:
  std::size_t Below(std::size_t bound) { return random_() % bound; }
  std::string Number(std::size_t max) { return std::to_string(1 + Below(max)); }

  // Whether the write was acknowledged.
  template <class T>
  bool Write(Outcome<Decision<T>> decision) {
    const bool crash = decision && Below(8) == 0;
    if (crash) decision->records.resize(Below(decision->records.size() + 1));
    return Commit(decision) == 0 && !crash;
  }

  void AddSchema(const std::string& subject) {
    // A request without references would match a version with the same text that has some.
    const std::string variant = Number(5);
    SchemaRequest request = Request("{'type':'int','n':" + variant + "}");
    if (variant == "1") request.content.references = {{"r", "s" + Number(3), 1}};
    if (EffectiveMode(state, subject) == Mode::kImport) {
      request.id = state.MaxId(SplitSubject(subject).context) + 2;
      request.version = static_cast<int>(Below(5));
    }
    const auto decision = Register(state, subject, request);
    if (!Write(decision)) return;
    EXPECT_EQ(GetById(state, decision->answer->id, subject).value()->content, request.content);
    EXPECT_TRUE(Register(state, subject, request).value().records.empty());
  }

  void CheckEntry(const EntryPtr& entry) {
    const std::string context(SplitSubject(entry->subject).context);
    EXPECT_EQ(guids_.try_emplace({context, entry->id}, entry->guid).first->second, entry->guid);
    EXPECT_TRUE(state.WithId(context, entry->id).contains(entry));
    EXPECT_TRUE(state.WithGuid(entry->guid).contains(entry));
    for (const Reference& reference : entry->content.references) {
      const EntryPtr target = FindVersion(state, QualifySubject(reference.subject, entry->subject),
                                          reference.version, Deleted::kInclude);
      EXPECT_TRUE(target != nullptr && state.ReferrersOf(*target).contains(entry));
    }
  }

  std::string Describe() const {
    std::string text;
    for (const auto& [subject, versions] : state.subjects())
      text += subject + " " + Versions(subject);
    for (const auto& [scope, config] : state.configs()) text += scope + WriteJson(config);
    for (const auto& [scope, mode] : state.modes()) text.append(scope).append(ModeName(mode));
    for (const auto& name : ListContexts(state)) text += name + std::to_string(state.MaxId(name));
    for (const auto& [id, guid] : guids_) {
      text +=
          std::to_string(state.WithId(id.first, id.second).size() + state.WithGuid(guid).size());
    }
    return text;
  }

  std::mt19937 random_;
  std::map<std::pair<std::string, int>, Uuid> guids_;  // of every id that was ever given
};

TEST(StoreSimulationTest, CompactionChangesNothingAndNoIdIsGivenTwice) {
  std::size_t ids = 0;
  ForEachSeed("GNEISS_REGISTRY", 40, [&](std::uint32_t seed) {
    StoreSimulation simulation(seed);
    for (int step = 0; step < 300 && !HasFailure(); ++step) simulation.Step();
    ids += simulation.id_count();
  });
  EXPECT_GT(ids, 5U);
}

}  // namespace
}  // namespace gneiss::registry
