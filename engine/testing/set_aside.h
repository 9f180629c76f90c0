// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>
#include <filesystem>
#include "engine/api/set_aside.h"
#include "engine/testing/batches.h"

namespace gneiss::engine::testing {

// The values of all records that are set aside in a data directory.
inline Values SetAsideValues(const std::filesystem::path& data_dir) {
  ReadView view;
  const auto entries = ListSetAside(data_dir);
  for (const SetAsideEntry& entry : entries.value()) {
    EXPECT_TRUE(ReadSetAside(entry, [&](const records::RecordBatchView& batch) {
      view.batches.push_back(SharedBytes::CopyOf(batch.bytes()));
      return Status();
    }));
  }
  return ValuesOf(view);
}

}  // namespace gneiss::engine::testing
