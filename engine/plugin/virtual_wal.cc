// SPDX-License-Identifier: Apache-2.0
#include "engine/plugin/virtual_wal.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <system_error>
#include <utility>

#include "engine/files/log_frame.h"
#include "engine/files/sst_format.h"

namespace gneiss::engine {
namespace {

// Above the file numbers and sequence numbers of any real database.
constexpr char kVirtualWalName[] = "999999999999999.log";
constexpr std::uint64_t kFirstVirtualSequence = 10'000'000'000'000'000;

// As a write batch: sequence:fixed64 count:fixed32 type:u8 family:varint key [value].
std::string EncodeWrite(const VirtualWrite& write, std::uint64_t sequence) {
  constexpr char kDeletion = 4, kValue = 5;  // rocksdb::kTypeColumnFamily...
  constexpr std::uint32_t kCount = 1;
  std::string batch(sizeof sequence + sizeof kCount, '\0');
  std::memcpy(batch.data(), &sequence, sizeof sequence);
  std::memcpy(batch.data() + sizeof sequence, &kCount, sizeof kCount);
  batch += write.owner != nullptr ? kValue : kDeletion;
  sst::PutVarint(batch, write.family_id);
  sst::PutVarint(batch, write.key.size());
  batch += write.key;
  if (write.owner == nullptr) return batch;
  sst::PutVarint(batch, write.value.size());
  batch += write.value;
  return batch;
}

// Frames the writes as they are read.
class VirtualWalFile final : public rocksdb::FSSequentialFile {
 public:
  explicit VirtualWalFile(std::span<const VirtualWrite> writes) : writes_(writes) {}

  rocksdb::IOStatus Read(std::size_t bytes, const rocksdb::IOOptions&, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext*) override {
    for (; framed_.size() - read_ < bytes && next_ < writes_.size(); ++next_) {
      framed_.erase(0, std::exchange(read_, 0));
      framer_.Add(EncodeWrite(writes_[next_], kFirstVirtualSequence + next_), framed_);
    }
    *result = rocksdb::Slice(scratch, framed_.copy(scratch, bytes, read_));
    read_ += result->size();
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus Skip(std::uint64_t) override { return rocksdb::IOStatus::NotSupported(); }

 private:
  const std::span<const VirtualWrite> writes_;
  std::size_t next_ = 0;
  wal::Framer framer_;
  std::string framed_;
  std::size_t read_ = 0;  // of framed_
};

class VirtualWalFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  VirtualWalFileSystem(std::filesystem::path database, std::vector<VirtualWrite> writes)
      : FileSystemWrapper(rocksdb::FileSystem::Default()),
        database_(std::move(database)),
        writes_(std::move(writes)) {}
  const char* Name() const override { return "gneiss.VirtualWal"; }

  rocksdb::IOStatus GetChildren(const std::string& directory, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus listed = target()->GetChildren(directory, options, names, debug);
    std::error_code ignored;
    if (std::filesystem::equivalent(directory, database_, ignored)) {
      names->emplace_back(kVirtualWalName);
    }
    return listed;
  }
  rocksdb::IOStatus GetFileSize(const std::string& name, const rocksdb::IOOptions& options,
                                std::uint64_t* bytes, rocksdb::IODebugContext* debug) override {
    if (!name.ends_with(kVirtualWalName)) return target()->GetFileSize(name, options, bytes, debug);
    *bytes = 0;  // for RocksDB's accounts only
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus NewSequentialFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override {
    if (!name.ends_with(kVirtualWalName)) {
      return target()->NewSequentialFile(name, options, file, debug);
    }
    *file = std::make_unique<VirtualWalFile>(writes_);
    return rocksdb::IOStatus::OK();
  }

 private:
  const std::filesystem::path database_;
  const std::vector<VirtualWrite> writes_;
};

}  // namespace

std::unique_ptr<rocksdb::Env> EnvWithVirtualWal(const std::filesystem::path& database,
                                                std::vector<VirtualWrite> writes) {
  return rocksdb::NewCompositeEnv(
      std::make_shared<VirtualWalFileSystem>(database, std::move(writes)));
}

}  // namespace gneiss::engine
