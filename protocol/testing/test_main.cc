// SPDX-License-Identifier: Apache-2.0
// Runs the GoogleTest cases of the ctest entry by whose name the program was started; see
// gneiss_test in cmake/GneissTests.cmake. --gtest_filter selects among them.

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "protocol/base/testing/environment.h"

// Pairs of a source's path and its entry, up to a null pair. CMake writes them.
extern const char* const kEntryOfSource[][2];

namespace {

// Once GoogleTest has applied the filter, this keeps it from printing thousands of names.
class FilterReset : public testing::EmptyTestEventListener {
  void OnTestProgramStart(const testing::UnitTest&) override { GTEST_FLAG_SET(filter, "*"); }
};

}  // namespace

int main(int argc, char** argv) {
  const std::string entry = std::filesystem::path(argv[0]).filename();
  testing::InitGoogleTest(&argc, argv);
  if (GTEST_FLAG_GET(random_seed) == 0) {  // GoogleTest would take one from the clock
    GTEST_FLAG_SET(random_seed, static_cast<int>(std::max(gneiss::DefaultTestSeed(), 1U)));
  }
  std::map<std::string, std::string> entry_of_source;
  for (const auto* pair = kEntryOfSource; (*pair)[0] != nullptr; ++pair)
    entry_of_source[(*pair)[0]] = (*pair)[1];

  // The list of cases includes the parameterized ones only after InitGoogleTest.
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  std::map<std::string, std::string> entry_of_case;
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const std::string name = std::string(suite.name()) + "." + test.name();
      const auto owner = entry_of_source.find(test.file());
      if (owner == entry_of_source.end() || !entry_of_case.emplace(name, owner->second).second) {
        std::cerr << test.file() << ": " << name << " is in no entry, or is defined twice\n";
        return 1;
      }
    }
  }

  std::string filter = GTEST_FLAG_GET(filter);
  if (!filter.contains('-')) filter += '-';
  bool has_cases = false;
  for (const auto& [name, owner] : entry_of_case) {
    has_cases = has_cases || owner == entry;
    if (owner != entry) filter += ":" + name;
  }
  if (!has_cases) {
    std::cerr << "This build has no ctest entry " << entry
              << "; start one of the links beside it\n";
    return 1;
  }
  GTEST_FLAG_SET(filter, filter);
  testing::UnitTest::GetInstance()->listeners().Append(new FilterReset);
  return RUN_ALL_TESTS();
}
