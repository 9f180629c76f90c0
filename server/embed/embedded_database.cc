// SPDX-License-Identifier: Apache-2.0
// gneiss/database.h: topics change through the controller, as they do for a Kafka client.
#include <utility>

#include "gneiss/database.h"
#include "protocol/error_codes.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/base/loops/block_on.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/embed/embedded_log.h"
#include "server/embed/storage.h"

namespace gneiss::server {
namespace {

Errc ErrcOfAdminError(protocol::ErrorCode code) {
  using enum protocol::ErrorCode;
  if (code == kTopicAlreadyExists) return Errc::kAlreadyExists;
  if (code == kUnknownTopicOrPartition) return Errc::kNotFound;
  const bool is_of_storage =
      code == kKafkaStorageError || code == kUnknownServerError || code == kNotController;
  return is_of_storage ? Errc::kStorage : Errc::kInvalidArgument;
}

template <class TopicResult>
Status StatusOfTopic(const TopicResult& result) {
  if (result.error_code == 0) return {};
  const protocol::ErrorCode code = protocol::ErrorCodeFromWire(result.error_code);
  return Fail(ErrcOfAdminError(code), result.error_message.value_or(std::string(ToString(code))));
}

template <class Config>
void AddConfigs(const embed::Settings& settings, std::vector<Config>& configs) {
  for (const auto& [name, value] : settings) {
    Config& config = configs.emplace_back();
    config.name = name;
    config.value = value;
  }
}

class EmbeddedDatabase final : public embed::Database {
 public:
  explicit EmbeddedDatabase(std::shared_ptr<EmbeddedStorage> storage)
      : storage_(std::move(storage)) {}
  ~EmbeddedDatabase() override { static_cast<void>(storage_->Close()); }

  embed::Status CreateTopic(const std::string& topic, std::int32_t partitions,
                            const embed::Settings& settings) override {
    protocol::CreateTopicsRequest::CreatableTopic wanted{topic, partitions, 1, {}, {}};
    AddConfigs(settings, wanted.configs);
    return UseFor(topic, [&](const Parts& parts) {
      return StatusOfTopic(BlockOn(SubmitTopic(*parts.controller, wanted)));
    });
  }

  embed::Status AlterTopic(const std::string& topic, const embed::Settings& settings) override {
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::kTopic);
    resource.resource_name = topic;
    AddConfigs(settings, resource.configs);
    return UseFor(topic, [&](const Parts& parts) {
      return StatusOfTopic(
          BlockOn(parts.controller->Submit<protocol::IncrementalAlterConfigsResponse>({}, request))
              .responses.at(0));
    });
  }

  embed::Status DeleteTopic(const std::string& topic) override {
    protocol::DeleteTopicsRequest request;
    request.topics.emplace_back().name = topic;
    request.timeout_ms = INT32_MAX;
    return UseFor(topic, [&](const Parts& parts) {
      const ControllerRequest newest{.version = protocol::DeleteTopicsRequest::kMaxVersion};
      return StatusOfTopic(
          BlockOn(parts.controller->Submit<protocol::DeleteTopicsResponse>(newest, request))
              .responses.at(0));
    });
  }

  embed::Status ListTopics(std::map<std::string, std::int32_t>* topics) const override {
    return storage_->Use([&](const Parts& parts) {
      topics->clear();
      const MetadataImagePtr image = parts.controller->image();
      for (const auto& [name, topic] : image->topics()) {
        if (!IsInternalTopic(name)) topics->emplace(name, topic->partitions.size());
      }
      return Status();
    });
  }

  embed::Status OpenLog(const std::string& topic, std::int32_t partition,
                        std::unique_ptr<embed::Log>* log) override {
    const TopicPartition tp{topic, PartitionId(partition)};
    return UseFor(topic, [&](const Parts& parts) -> Status {
      const auto known = parts.controller->image()->FindTopic(topic);
      if (known == nullptr || partition < 0 || partition >= std::ssize(known->partitions)) {
        return Fail(Errc::kNotFound, "There is no partition " + tp.ToString() + ".");
      }
      const PartitionPtr found = parts.partitions->Find(topic, tp.partition);
      if (found == nullptr) return Fail(Errc::kStorage, tp.ToString() + " is offline.");
      *log = NewEmbeddedLog(storage_, *found);
      return {};
    });
  }

  embed::Status Close() override { return ToPublicStatus(storage_->Close()); }

 private:
  using Parts = EmbeddedStorage::Parts;

  embed::Status UseFor(const std::string& topic, const std::function<Status(const Parts&)>& call) {
    if (IsInternalTopic(topic)) {
      return {embed::Status::Code::kInvalidArgument, topic + " is an internal topic."};
    }
    const MutexLock lock(topics_mutex_);
    return storage_->Use(call);
  }

  const std::shared_ptr<EmbeddedStorage> storage_;
  Mutex topics_mutex_;  // so that nobody finds a topic whose logs are not open yet
};

}  // namespace
}  // namespace gneiss::server

namespace gneiss::embed {

Status Database::Open(const std::string& directory, const Settings& broker_settings,
                      std::unique_ptr<Database>* database) {
  auto storage = server::EmbeddedStorage::Open(directory, broker_settings);
  if (!storage) return server::ToPublicStatus(std::unexpected(storage.error()));
  *database = std::make_unique<server::EmbeddedDatabase>(std::move(*storage));
  return {};
}

}  // namespace gneiss::embed
