// SPDX-License-Identifier: Apache-2.0
#include "engine/store/family_maker.h"

#include <glog/logging.h>

#include <algorithm>
#include <span>
#include <utility>

#include "engine/base/fault_point.h"
#include "engine/base/rocks_status.h"
#include "protocol/base/thread_name.h"

namespace gneiss::engine {
namespace {

// So many requests at once are part of a burst, which is over when none comes for so long.
constexpr std::size_t kBurst = 8;
constexpr std::chrono::milliseconds kBurstPause{2};

// Why there is no family of this name to hand out.
Error WhyNot(const rocksdb::Status& status, const std::string& name) {
  const std::string doing = "create column family " + name;
  if (status.ok()) return {Errc::kAlreadyExists, doing + ": it was asked for twice"};
  // RocksDB 7.8 has it and gives it to nobody, after a first attempt that lacked a descriptor.
  if (status.IsInvalidArgument()) return {Errc::kStorage, doing + ": not before the next start"};
  return FromRocks(status, doing).error();
}

}  // namespace

FamilyMaker::FamilyMaker(std::shared_ptr<Database> database, rocksdb::ColumnFamilyOptions options,
                         Announce announce, OnFailure on_failure)
    : database_(std::move(database)),
      options_(std::move(options)),
      announce_(std::move(announce)),
      on_failure_(std::move(on_failure)),
      thread_([this] { Run(); }) {}

FamilyMaker::~FamilyMaker() { Stop(); }

void FamilyMaker::Create(std::string name, const format::PartitionRef& partition, Made made) {
  Add(Request{.name = std::move(name),
              .partition = partition,
              .made = std::move(made),
              .family = {},
              .dropped = {}});
}

void FamilyMaker::Drop(std::shared_ptr<Family> family,
                       std::move_only_function<void(const Status&)> dropped) {
  Add(Request{.name = {},
              .partition = {},
              .made = {},
              .family = std::move(family),
              .dropped = std::move(dropped)});
}

void FamilyMaker::Add(Request request) {
  {
    MutexLock lock(mutex_);
    if (!stopping_) {
      requests_.push_back(std::move(request));
      work_.NotifyOne();
      return;
    }
  }
  const auto refusal = Fail(Errc::kShuttingDown, "the store is closing");
  if (request.family != nullptr) {
    request.dropped(refusal);
  } else {
    request.made(refusal);
  }
}

void FamilyMaker::Stop() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    work_.NotifyOne();
  }
  if (thread_.joinable()) thread_.join();
}

void FamilyMaker::Run() {
  NameThisThread("family-maker");
  while (true) {
    std::vector<Request> requests;
    {
      MutexLock lock(mutex_);
      while (requests_.empty() && !stopping_) work_.Wait(mutex_);
      if (requests_.empty()) return;
      // A burst goes on: what each call costs grows with the families that there are.
      for (std::size_t seen = 0; seen < requests_.size() && requests_.size() >= kBurst;) {
        seen = requests_.size();
        work_.WaitFor(mutex_, kBurstPause);
      }
      requests.swap(requests_);
    }
    Serve(requests);
  }
}

void FamilyMaker::Serve(std::vector<Request>& requests) {
  auto at = requests.begin();
  while (at != requests.end()) {
    if (at->family != nullptr) {
      DropOne(*at++);
      continue;
    }
    const auto end = std::find_if(at, requests.end(),
                                  [](const Request& request) { return request.family != nullptr; });
    const std::span burst(at, end);
    if (const Status announced = AnnounceAll(burst); announced) {
      CreateAll(burst);
    } else {
      for (Request& request : burst) request.made(std::unexpected(announced.error()));
    }
    at = end;
  }
}

Status FamilyMaker::AnnounceAll(std::span<const Request> requests) const {
  if (!announce_) return {};
  std::vector<format::PartitionRef> partitions;
  for (const Request& request : requests) partitions.push_back(request.partition);
  return announce_(partitions);
}

void FamilyMaker::CreateAll(std::span<Request> requests) {
  std::vector<std::string> names;
  for (const Request& request : requests) {
    if (!made_.contains(request.name)) names.push_back(request.name);
  }
  GNEISS_FAULT_POINT("family.before_create");
  const Creation creation = CreateFamilies(names);
  if (!creation.manifest.ok()) return Refuse(requests, creation.manifest);
  // Its directory is gone, or the disk is.
  if (creation.status.IsIOError() && !MayPass(creation.status)) {
    return Refuse(requests, creation.status);
  }
  GNEISS_FAULT_POINT("family.before_first_batch");
  // When one fails those before it exist; the one that failed tells why, the rest is asked anew.
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (auto made = made_.extract(requests[i].name)) {
      requests[i].made(std::move(made.mapped()));
      continue;
    }
    requests[i].made(std::unexpected(WhyNot(creation.status, requests[i].name)));
    if (i + 1 < requests.size()) CreateAll(requests.subspan(i + 1));
    return;
  }
}

FamilyMaker::Creation FamilyMaker::CreateFamilies(const std::vector<std::string>& names) {
  rocksdb::DB& db = database_->db();
  RocksFileSystem& file_system = database_->file_system();
  MutexLock turn(file_system.faults().manifest_turn());
  Creation creation{.status = db.DisableFileDeletions(), .manifest = {}};
  if (!creation.status.ok()) return creation;
  file_system.DeferManifestSyncs();
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  if (!names.empty()) creation.status = db.CreateColumnFamilies(options_, names, &handles);
  for (rocksdb::ColumnFamilyHandle* const handle : handles) {
    made_.emplace(handle->GetName(), std::make_shared<Family>(database_, handle));
  }
  creation.manifest = file_system.SyncManifest();
  // Files that an older MANIFEST names may still be needed.
  if (!creation.manifest.ok()) file_system.faults().KeepFilesUntilResumed(db);
  const rocksdb::Status enabled = file_system.ResumeDeletions(db);
  LOG_IF(WARNING, !enabled.ok()) << "files are kept error=" << enabled.ToString();
  return creation;
}

// The families are there, but may not be after a power cut. If there was no room for them the next
// MANIFEST holds them all, and who asks again gets them.
void FamilyMaker::Refuse(std::span<Request> requests, const rocksdb::Status& why) {
  if (!MayPass(why)) made_.clear();
  if (on_failure_) on_failure_(why);
  for (Request& request : requests) {
    request.made(std::unexpected(FromRocks(why, "create column families").error()));
  }
}

void FamilyMaker::DropOne(Request& request) {
  GNEISS_FAULT_POINT("family.before_drop");
  rocksdb::DB& db = database_->db();
  rocksdb::Status dropped;
  {
    DiskFaults& faults = database_->file_system().faults();
    MutexLock turn(faults.manifest_turn());
    dropped = db.DropColumnFamily(request.family->handle());
    // As RocksDB 7.8 does it after all other failures of its MANIFEST.
    if (dropped.IsIOError()) faults.KeepFilesUntilResumed(db);
  }
  GNEISS_FAULT_POINT("family.before_unbind");
  request.dropped(FromRocks(dropped, "drop column family " + request.family->name()));
  if (dropped.IsIOError() && on_failure_) on_failure_(dropped);
}

}  // namespace gneiss::engine
