// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/flush_block_policy.h>
#include <rocksdb/options.h>
#include <functional>
#include <memory>

namespace gneiss::engine {

// CompressedOutput makes a CompactFiles on this thread write zstd, in blocks that are large enough
// for it. RocksDB takes a codec for each call, but has one block size for a column family.
class CompressedOutput {
 public:
  static constexpr std::size_t kBlockBytes = std::size_t{128} << 10;

  // `pace` is called several times for each block, and may sleep.
  explicit CompressedOutput(rocksdb::CompactionOptions& options,
                            std::function<void()> pace = nullptr);
  ~CompressedOutput();
  CompressedOutput(const CompressedOutput&) = delete;
  CompressedOutput& operator=(const CompressedOutput&) = delete;

  // For the table options. It has the name of RocksDB's default, which stock tools use instead.
  static std::shared_ptr<rocksdb::FlushBlockPolicyFactory> NewPolicyFactory();

 private:
  const std::function<void()> pace_;
};

}  // namespace gneiss::engine
