// SPDX-License-Identifier: Apache-2.0
#include "engine/rocks/compressed_output.h"

#include <rocksdb/table.h>
#include <utility>

namespace gneiss::engine {
namespace {

// Set while the thread has a CompressedOutput.
thread_local const std::function<void()>* compressed_output_hook = nullptr;

class LargeBlockPolicy final : public rocksdb::FlushBlockPolicy {
 public:
  bool Update(const rocksdb::Slice&, const rocksdb::Slice& value) override {
    const bool is_full = bytes_ >= CompressedOutput::kBlockBytes;
    // Also right before and after a block is compressed, which is the longest step.
    constexpr std::size_t kPacedBytes = std::size_t{32} << 10;
    if (*compressed_output_hook && (is_full || bytes_ >= paces_at_)) {
      (*compressed_output_hook)();
      paces_at_ = is_full ? 0 : bytes_ + kPacedBytes;
    }
    bytes_ = (is_full ? 0 : bytes_) + value.size();
    return is_full;
  }

 private:
  std::size_t bytes_ = 0;
  std::size_t paces_at_ = 0;
};

class BlockPolicyFactory final : public rocksdb::FlushBlockBySizePolicyFactory {
 public:
  rocksdb::FlushBlockPolicy* NewFlushBlockPolicy(
      const rocksdb::BlockBasedTableOptions& options,
      const rocksdb::BlockBuilder& block) const override {
    if (compressed_output_hook != nullptr) return new LargeBlockPolicy;  // RocksDB owns it
    return FlushBlockBySizePolicyFactory::NewFlushBlockPolicy(options, block);
  }
};

}  // namespace

CompressedOutput::CompressedOutput(rocksdb::CompactionOptions& options, std::function<void()> pace)
    : pace_(std::move(pace)) {
  options.compression = rocksdb::kZSTD;
  compressed_output_hook = &pace_;
}

CompressedOutput::~CompressedOutput() { compressed_output_hook = nullptr; }

std::shared_ptr<rocksdb::FlushBlockPolicyFactory> CompressedOutput::NewPolicyFactory() {
  return std::make_shared<BlockPolicyFactory>();
}

}  // namespace gneiss::engine
