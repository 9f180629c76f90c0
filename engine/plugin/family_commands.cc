// SPDX-License-Identifier: Apache-2.0
#include "engine/plugin/family_commands.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <string>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/plugin/tool_store.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

constexpr std::string_view kCreate = "create_column_family";
constexpr std::string_view kDrop = "drop_column_family";

// As the broker opens it, for writing.
class OpenedStore {
 public:
  explicit OpenedStore(const std::filesystem::path& database) : tool_(OptionsFor(database)) {
    opened_ = rocksdb::DB::Open(rocksdb::DBOptions(tool_.options), database.string(),
                                tool_.families, &handles_, OutDb(db_));
  }
  OpenedStore(const OpenedStore&) = delete;
  OpenedStore& operator=(const OpenedStore&) = delete;
  ~OpenedStore() {
    for (rocksdb::ColumnFamilyHandle* handle : handles_) db_->DestroyColumnFamilyHandle(handle);
  }

  const rocksdb::Status& opened() const { return opened_; }

  rocksdb::Status Create(const std::string& name) {
    rocksdb::ColumnFamilyHandle* handle = nullptr;
    rocksdb::Status status = db_->CreateColumnFamily(tool_.options, name, &handle);
    if (handle != nullptr) handles_.push_back(handle);
    return status;
  }

  rocksdb::Status Drop(const std::string& name) {
    const auto handle = std::ranges::find(handles_, name, &rocksdb::ColumnFamilyHandle::GetName);
    if (handle == handles_.end())
      return rocksdb::Status::NotFound("there is no such column family");
    return db_->DropColumnFamily(*handle);
  }

 private:
  const ToolOptions tool_;
  std::vector<rocksdb::ColumnFamilyHandle*> handles_;
  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::Status opened_;
};

}  // namespace

bool ChangesFamilies(std::string_view command) { return command == kCreate || command == kDrop; }

Status ChangeFamilies(const std::filesystem::path& database, std::string_view command,
                      std::string_view name) {
  if (name.empty()) {
    return Fail(Errc::kInvalidArgument,
                std::string(command) + " needs the name of a column family");
  }
  OpenedStore store(database);
  GNEISS_RETURN_IF_ERROR(FromRocks(store.opened(), "open " + database.string()));
  const std::string family(name);
  return FromRocks(command == kCreate ? store.Create(family) : store.Drop(family),
                   std::string(command) + " " + family);
}

}  // namespace gneiss::engine
