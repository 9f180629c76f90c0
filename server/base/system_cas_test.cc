// SPDX-License-Identifier: Apache-2.0
#include "server/base/system_cas.h"

#include <fstream>

#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"

namespace gneiss::server {
namespace {

TEST(SystemCasTest, TheBundleIsFoundWhereTheDistributionHasIt) {
  const engine::testing::TempDir root;
  std::filesystem::create_directories(root / "etc/ssl/certs");
  EXPECT_EQ(SystemCaFile(root.path()), "");
  std::filesystem::create_directories(root / "etc/pki/tls/certs");
  std::ofstream(root / "etc/pki/tls/certs/ca-bundle.crt") << "PEM";
  EXPECT_EQ(SystemCaFile(root.path()), root / "etc/pki/tls/certs/ca-bundle.crt");
}

}  // namespace
}  // namespace gneiss::server
