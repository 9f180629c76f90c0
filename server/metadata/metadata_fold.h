// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {

// Replays the record on the partition that it names.
void ApplyPartitionChange(const protocol::PartitionChangeRecord& record, PartitionImage& partition);

// MetadataFold applies records to an image, one after the other: image + records = next image.
// The maps of the image are copied when a record first touches them, once per fold, and a topic
// once per fold however many of its partitions change.
// Records between BeginTransaction and EndTransaction count together, once they end, or not at all.
// Threads: one at a time. The image it began with stays as it was.
class MetadataFold {
 public:
  MetadataFold() = default;  // begins with the empty image
  explicit MetadataFold(const MetadataImage& image) : image_(image) {}

  // Applies the record at `offset`. Errors: kCorrupt for one that contradicts what is there, such
  // as a partition of an unknown topic; the fold is then useless.
  Status Apply(Offset offset, const MetadataRecord& record);

  // At the end of a snapshot or a log. Errors: kCorrupt if a topic lacks a partition below another.
  Status CheckComplete() const;

  // Partitions that are led in an older epoch than this are led in it from now on.
  void RaiseLeaderEpochs(LeaderEpoch to);

  // What has been applied so far, an open group of records included; changes with the next Apply.
  const MetadataImage& image() const { return image_; }

  // The same for good, without an open group. The fold goes on from there.
  MetadataImagePtr Publish();

  // The topics that were removed since the last call; none while a group is open.
  std::vector<Uuid> TakeRemovedTopics();

 private:
  Status Fold(Offset offset, const protocol::AbortTransactionRecord& record);
  Status Fold(Offset offset, const protocol::AccessControlEntryRecord& record);
  Status Fold(Offset offset, const protocol::BeginTransactionRecord& record);
  Status Fold(Offset offset, const protocol::BrokerRegistrationChangeRecord& record);
  Status Fold(Offset offset, const protocol::ClearElrRecord& record);
  Status Fold(Offset offset, const protocol::ClientQuotaRecord& record);
  Status Fold(Offset offset, const protocol::ConfigRecord& record);
  Status Fold(Offset offset, const protocol::DelegationTokenRecord& record);
  Status Fold(Offset offset, const protocol::EndTransactionRecord& record);
  Status Fold(Offset offset, const protocol::FeatureLevelRecord& record);
  Status Fold(Offset offset, const protocol::FenceBrokerRecord& record);
  Status Fold(Offset offset, const protocol::NoOpRecord& record);
  Status Fold(Offset offset, const protocol::PartitionChangeRecord& record);
  Status Fold(Offset offset, const protocol::PartitionRecord& record);
  Status Fold(Offset offset, const protocol::ProducerIdsRecord& record);
  Status Fold(Offset offset, const protocol::RegisterBrokerRecord& record);
  Status Fold(Offset offset, const protocol::RegisterControllerRecord& record);
  Status Fold(Offset offset, const protocol::RemoveAccessControlEntryRecord& record);
  Status Fold(Offset offset, const protocol::RemoveDelegationTokenRecord& record);
  Status Fold(Offset offset, const protocol::RemoveTopicRecord& record);
  Status Fold(Offset offset, const protocol::RemoveUserScramCredentialRecord& record);
  Status Fold(Offset offset, const protocol::TopicRecord& record);
  Status Fold(Offset offset, const protocol::UnfenceBrokerRecord& record);
  Status Fold(Offset offset, const protocol::UnregisterBrokerRecord& record);
  Status Fold(Offset offset, const protocol::UnregisterControllerRecord& record);
  Status Fold(Offset offset, const protocol::UserScramCredentialRecord& record);

  void SetConfig(const ConfigResource& resource, const std::string& name,
                 const std::optional<std::string>& value);
  void ForgetCopies();
  Result<BrokerImage*> FindBroker(BrokerId id);
  // A copy of the topic that this fold may change; it stands in the image already.
  Result<TopicImage*> MutableTopic(const Uuid& id);
  void Place(std::shared_ptr<TopicImage> topic);
  // A part of the image that this fold may change: copied when it is touched for the first time.
  template <class Part>
  static Part& Own(std::shared_ptr<Part>& own, std::shared_ptr<const Part>& in_image) {
    if (own == nullptr) {
      own = std::make_shared<Part>(*in_image);
      in_image = own;
    }
    return *own;
  }
  MetadataImage::Topics& MutableTopics() { return Own(topics_, image_.topics_); }
  MetadataImage::TopicsById& MutableTopicsById() {
    return Own(topics_by_id_, image_.topics_by_id_);
  }
  MetadataImage::AllConfigs& MutableConfigs() { return Own(configs_, image_.configs_); }
  MetadataImage::ClientQuotas& MutableClientQuotas() {
    return Own(client_quotas_, image_.client_quotas_);
  }
  AclTable& MutableAcls() { return Own(acls_, image_.acls_); }
  MetadataImage::ScramCredentials& MutableScramCredentials() {
    return Own(scram_credentials_, image_.scram_credentials_);
  }
  MetadataImage::DelegationTokens& MutableDelegationTokens() {
    return Own(delegation_tokens_, image_.delegation_tokens_);
  }

  MetadataImage image_;
  MetadataImagePtr before_group_;  // null: no group is open
  std::vector<Uuid> removed_topics_;
  std::size_t removed_before_group_ = 0;
  // Partitions that wait for one with a lower index, by topic id and index.
  std::map<std::pair<Uuid, std::size_t>, PartitionImage> early_partitions_;
  // The parts of image_ that were copied since the last ForgetCopies; null when still shared.
  std::shared_ptr<MetadataImage::Topics> topics_;
  std::shared_ptr<MetadataImage::TopicsById> topics_by_id_;
  std::shared_ptr<MetadataImage::AllConfigs> configs_;
  std::shared_ptr<MetadataImage::ClientQuotas> client_quotas_;
  std::shared_ptr<MetadataImage::ScramCredentials> scram_credentials_;
  std::shared_ptr<MetadataImage::DelegationTokens> delegation_tokens_;
  std::shared_ptr<AclTable> acls_;
  std::shared_ptr<MetadataImage::Controllers> controllers_;
  std::unordered_map<Uuid, std::shared_ptr<TopicImage>> touched_;
};

}  // namespace gneiss::server
