// SPDX-License-Identifier: Apache-2.0
#include "server/embed/storage.h"

#include <unistd.h>

#include <mutex>
#include <utility>
#include <vector>

#include "server/broker/data_at_start.h"
#include "server/broker/part_options.h"
#include "server/broker/standalone_partitions.h"
#include "server/cluster/controller/log_replay.h"
#include "server/config/broker_config_parser.h"
#include "server/config/config_schema.h"
#include "server/config/protective_settings.h"
#include "server/config/tiering_rules.h"

namespace gneiss::server {
namespace {

embed::Status::Code ToPublicCode(Errc code) {
  using enum embed::Status::Code;
  switch (code) {
    case Errc::kInvalidArgument:
      return kInvalidArgument;
    case Errc::kNotFound:
      return kNotFound;
    case Errc::kAlreadyExists:
      return kAlreadyExists;
    case Errc::kOutOfRange:
      return kOutOfRange;
    case Errc::kCorrupt:
    case Errc::kInvalidRecord:
      return kCorrupt;
    case Errc::kDiskFull:
    case Errc::kResourceExhausted:
      return kTryAgain;
    case Errc::kShuttingDown:
      return kClosed;
    default:
      return kStorage;
  }
}

Result<BrokerConfig> EmbeddedConfig(const std::string& directory, ConfigMap settings) {
  if (directory.empty()) return Fail(Errc::kInvalidArgument, "The directory name is empty.");
  // A broker only warns of these, but nobody reads the log of a library.
  for (const auto& [name, value] : settings) {
    if (BrokerKeyOf(name).type != ConfigType::kUnknown) continue;
    return Fail(Errc::kInvalidArgument, name + " is not a broker setting.");
  }
  GNEISS_ASSIGN_OR_RETURN(ParsedBrokerConfig parsed, ParseBrokerConfig(settings));
  if (parsed.config.quorum || settings.contains("log.dirs") || settings.contains("log.dir")) {
    return Fail(Errc::kInvalidArgument,
                "The library opens one directory of a standalone broker: leave out log.dirs and "
                "the settings of a cluster.");
  }
  // Kafka's seven days would delete records that the directory's broker is configured to keep.
  if (!IsStatedIn(settings, kRetentionMs)) parsed.config.adopted->Set({{kRetentionMs, "-1"}});
  parsed.config.log_dirs = {directory};
  GNEISS_RETURN_IF_ERROR(RepairAndFindDataOf(parsed.config));
  AddFirstUsers(parsed.config);
  return std::move(parsed.config);
}

// A Database in a global variable is destroyed after the statics that its Open has constructed,
// RocksDB's thread pools among them. This is constructed after those, and so closes it in time.
class CloseAtExit {
 public:
  ~CloseAtExit() {
    if (::getpid() != process_) return;  // a forked child has none of the threads
    const MutexLock lock(mutex_);
    for (const auto& weak : open_) {
      if (const auto storage = weak.lock()) static_cast<void>(storage->Close());
    }
  }

  void Add(const std::shared_ptr<EmbeddedStorage>& storage) {
    const MutexLock lock(mutex_);
    std::erase_if(open_, [](const auto& weak) { return weak.expired(); });
    open_.push_back(storage);
  }

 private:
  const pid_t process_ = ::getpid();
  Mutex mutex_;
  std::vector<std::weak_ptr<EmbeddedStorage>> open_ GUARDED_BY(mutex_);
};

}  // namespace

embed::Status ToPublicStatus(const Status& status) {
  if (status) return {};
  return {ToPublicCode(status.error().code), status.error().detail};
}

Result<std::shared_ptr<EmbeddedStorage>> EmbeddedStorage::Open(const std::string& directory,
                                                               const ConfigMap& settings) {
  auto parts = std::make_unique<Parts>();
  GNEISS_ASSIGN_OR_RETURN(parts->config, EmbeddedConfig(directory, settings));
  const BrokerConfig& config = parts->config;
  if (HasTieredStorage(config))
    return Fail(Errc::kInvalidArgument, "The library has no tiered storage.");
  GNEISS_ASSIGN_OR_RETURN(parts->engine,
                          engine::Engine::Open(EngineOptionsOf(config, PlanOf(config))));
  GNEISS_RETURN_IF_ERROR(CheckIsNotBeingRestored(parts->engine->metadata_log()));
  GNEISS_ASSIGN_OR_RETURN(parts->controller,
                          LocalController::Open(parts->engine->metadata_log(), config));
  parts->partitions = OpenStandalonePartitions(*parts->engine, *parts->controller, config);
  auto storage = std::make_shared<EmbeddedStorage>(std::move(parts));
  static CloseAtExit at_exit;
  at_exit.Add(storage);
  return storage;
}

embed::Status EmbeddedStorage::Use(const std::function<Status(const Parts&)>& call) const {
  if (!is_closing_) {
    const std::shared_lock lock(mutex_);
    if (parts_ != nullptr) return ToPublicStatus(call(*parts_));
  }
  return {embed::Status::Code::kClosed, "The database is closed."};
}

Status EmbeddedStorage::Close() {
  is_closing_ = true;
  const std::unique_lock lock(mutex_);
  const std::unique_ptr<Parts> parts = std::move(parts_);
  if (parts == nullptr) return {};
  parts->controller->Stop();
  return parts->engine->Close();
}

}  // namespace gneiss::server
