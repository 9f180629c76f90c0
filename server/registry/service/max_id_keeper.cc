// SPDX-License-Identifier: Apache-2.0
#include "server/registry/service/max_id_keeper.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "protocol/error_codes.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/base/loops/block_on.h"
#include "server/cluster/controller/controller.h"
#include "server/config/config_change.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/schema_ids_config.h"
#include "server/net/dispatch/broker.h"
#include "server/registry/store/members.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::seconds kMaxIdsSaveWait{3};
constexpr std::chrono::seconds kMaxIdsRetryInterval{1};
constexpr std::size_t kMaxIdsTextBytesMax = 32'000;  // a config's value has at most 32767

void MergeMaxIds(const MaxIdKeeper::MaxIds& from, MaxIdKeeper::MaxIds& to) {
  for (const auto& [context, id] : from) to[context] = std::max(to[context], id);
}

Status SaveMaxIds(Broker& broker, const MaxIdKeeper::MaxIds& ids) {
  std::string members;
  for (const auto& [context, id] : ids) {
    std::string member = members.empty() ? "" : ",";
    AppendJsonString(context, member);
    member += ":" + std::to_string(id);
    if (members.size() + member.size() <= kMaxIdsTextBytesMax) members += member;
  }
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({std::to_underlying(ConfigResourceType::kBroker), "", {}});
  request.resources[0].configs.push_back(
      {std::string(kSchemaIdsConfigPrefix) + std::to_string(broker.config().node_id.value()),
       static_cast<std::int8_t>(ConfigOp::kSet), "{" + members + "}"});
  const auto response =
      BlockOn(broker.controller().Submit<protocol::IncrementalAlterConfigsResponse>(
          {}, std::move(request)));
  if (response.responses.empty()) return Fail(Errc::kInternal, "no response");
  const auto code = protocol::ErrorCodeFromWire(response.responses[0].error_code);
  if (code == protocol::ErrorCode::kNone) return {};
  return Fail(Errc::kStorage, std::string(ToString(code)));
}

}  // namespace

void MaxIdKeeper::ReadMetadata() {
  const MetadataImagePtr image = broker_.metadata().image();
  for (const auto& [name, value] : image->Configs(ConfigResourceType::kBroker, "")) {
    if (!IsSchemaIdsConfig(name)) continue;
    const registry::Json ids = registry::ParseJson(value).value_or(registry::Json());
    for (const auto& [context, id] : ids.members())
      saved_[context] = std::max(saved_[context], registry::CoerceToInt32(id).value_or(0));
  }
  MergeMaxIds(saved_, known_);
}

MaxIdKeeper::MaxIds MaxIdKeeper::Known() {
  const MutexLock lock(mutex_);
  ReadMetadata();
  return known_;
}

void MaxIdKeeper::Raise(const MaxIds& ids) {
  const MutexLock lock(mutex_);
  MergeMaxIds(ids, known_);
  if (known_ != saved_) ReadMetadata();
  if (known_ == saved_ || saving_since_) return;
  if (worker_.Start([this] { SaveUntilCurrent(); })) saving_since_ = Clock::System().Now();
}

void MaxIdKeeper::RaiseAndWait(const MaxIds& ids) {
  Raise(ids);
  const MutexLock lock(mutex_);
  for (const auto& [context, id] : ids) {
    while (saved_[context] < id && saving_since_ &&
           Clock::System().Now() < *saving_since_ + kMaxIdsSaveWait) {
      saved_changed_.WaitFor(mutex_, *saving_since_ + kMaxIdsSaveWait - Clock::System().Now());
    }
  }
}

void MaxIdKeeper::SaveUntilCurrent() {
  while (!worker_.is_stopping()) {
    const MaxIds ids = Known();
    if (const Status saved = SaveMaxIds(broker_, ids); !saved) {
      if (!worker_.Sleep(kMaxIdsRetryInterval)) return;
      LOG_EVERY_T(WARNING, 60)
          << "schema registry: cannot save the highest ids in the metadata, retrying error="
          << saved.error().detail;
      continue;
    }
    const MutexLock lock(mutex_);
    MergeMaxIds(ids, saved_);
    saved_changed_.NotifyAll();
    saving_since_ = Clock::System().Now();
    if (known_ == saved_) return saving_since_.reset();
  }
}

}  // namespace gneiss::server
