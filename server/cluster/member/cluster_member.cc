// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/cluster_member.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include <set>
#include "engine/api/membership.h"
#include "server/cluster/controller/broker_protections.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/member/last_run.h"
#include "server/cluster/member/node_identity.h"
#include "server/cluster/member/registration_request.h"
#include "server/cluster/member/state_change_log.h"
#include "server/cluster/member/unclean_recovery.h"
#include "server/config/effective_config.h"
#include "server/config/log_dirs.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/broker_address.h"
#include "server/metadata/recovery_plan.h"
#include "server/net/client/calls/metadata.h"

// A broker's way into a cluster:
//
//  1. Any of the controllers tells the cluster's id and who leads them. The data directory must be
//     this node's in this cluster, or new.
//  2. The metadata are read first, for they say whether this build can be a member at all.
//  3. The broker registers; from then on heartbeats keep the registration alive. It is fenced.
//  4. The metadata are read up to the registration. An older image would say that this broker leads
//     what others lead by now.
//  5. The rest of the broker opens its partitions by that image, and subscribes.
//  6. Start: the image moves on, and the controllers let the broker serve.

namespace gneiss::server {
namespace {

using LastRun = BrokerLifecycle::LastRun;
using std::chrono::milliseconds;

// Controllers that start together with the broker are there after a moment.
constexpr milliseconds kSilentSearch{1000};
// A call that finds no controller returns after this, so that the log says it.
constexpr milliseconds kPollMax{5000};
// Twice what two idle metadata fetches take, and well below a broker's session.
constexpr milliseconds kMetadataAgeMax{2000};
// Between two looks whether there is something to keep.
constexpr milliseconds kKeepInterval{1000};
// After metadata that cannot be read: somebody has to do something about it.
constexpr milliseconds kUnreadablePause{5000};

bool IsUnreadable(const Error& error) {
  return error.code == Errc::kCorrupt || error.code == Errc::kUnsupportedVersion;
}

bool MayPass(const Error& error) {
  return !IsUnreadable(error) && error.code != Errc::kInvalidArgument;
}

bool IsAnyShuttingDown(const MetadataImage& image) {
  return std::ranges::any_of(image.brokers(), [](const auto& entry) {
    return entry.second.in_controlled_shutdown && !entry.second.fenced;
  });
}

std::optional<std::string> ClusterIdOfBrokers(const MetadataImage& image,
                                              const std::string& listener, PeerOptions options) {
  options.timeout = kPollMax;
  for (const auto& [id, broker] : image.brokers()) {
    const auto address = FindBrokerAddress(image, id, listener);
    if (broker.fenced || !address) continue;
    const auto connection = PeerConnection::Open(*address, options);
    if (!connection) continue;
    const auto response = (*connection)->Call(client::Metadata());
    if (response && response->cluster_id) return response->cluster_id;
  }
  return std::nullopt;
}

}  // namespace

ClusterMember::ClusterMember(Parts parts)
    : parts_(std::move(parts)),
      config_(*parts_.config.quorum),
      quorum_(config_.servers, parts_.peers, config_.voters),
      follower_(quorum_, parts_.peers, parts_.config),
      peer_directories_(parts_.log, parts_.config.node_id),
      kept_(parts_.log) {}

Result<std::unique_ptr<ClusterMember>> ClusterMember::Join(Parts parts) {
  std::unique_ptr<ClusterMember> member(new ClusterMember(std::move(parts)));
  GNEISS_RETURN_IF_ERROR(member->FindQuorum());
  if (member->cluster_id_.empty()) GNEISS_RETURN_IF_ERROR(member->AskBrokersForClusterId());
  const Parts& own = member->parts_;
  if (!own.admit) {
    GNEISS_RETURN_IF_ERROR(
        CheckOwner(own.log, own.config.log_dirs, member->cluster_id_, own.config.node_id));
  }
  GNEISS_RETURN_IF_ERROR(member->ReadUpTo(Offset(0)));
  if (const auto why = WhyNotToBeTaken(*member->image())) {
    return Fail(Errc::kUnsupportedVersion, *why);
  }
  if (!HasTieredStorage(own.config))
    GNEISS_RETURN_IF_ERROR(CheckHasNoTieredTopics(*member->image()));
  if (own.admit) GNEISS_RETURN_IF_ERROR(own.admit(member->cluster_id_, *member->image()));
  GNEISS_ASSIGN_OR_RETURN(member->directory_ids_, DirectoryIds(own.log, own.config.log_dirs));
  GNEISS_RETURN_IF_ERROR(member->Register());
  member->quorum_.RequireExistingQuorum();
  // No sooner: one that is refused has to be free to take another id, or to join other controllers.
  if (!own.admit) {
    GNEISS_RETURN_IF_ERROR(
        ClaimForMember(own.log, own.config.log_dirs, member->cluster_id_, own.config.node_id));
  }
  GNEISS_RETURN_IF_ERROR(member->ReadUpTo(Offset(member->broker_epoch())));
  return member;
}

ClusterMember::~ClusterMember() { Stop(); }

Status ClusterMember::FindQuorum() {
  const TimePoint deadline = Clock::System().Now() + config_.registration_timeout;
  const Result<std::string> stored = parts_.log.GetProperty(kClusterIdProperty);
  const bool is_member = !parts_.admit && stored && parts_.log.GetProperty(kNodeIdProperty);
  quorum_.set_cluster_id(is_member ? *stored : parts_.config.first_cluster_id);
  if (is_member || std::ranges::any_of(parts_.config.log_dirs, engine::HasOwner))
    quorum_.RequireExistingQuorum();
  const bool knows_cluster = !quorum_.cluster_id().empty();
  auto found = quorum_.Find(std::min(deadline, Clock::System().Now() + kSilentSearch));
  if (const auto theirs = quorum_.foreign_cluster()) return RefuseForeignCluster(*theirs);
  std::set<std::string> logged;  // the first reason may pass, and another one stay
  while (!found && found.error().code == Errc::kTimedOut && Clock::System().Now() < deadline) {
    LOG_IF(INFO, logged.insert(found.error().detail).second)
        << "cluster: waiting for the controllers: " << found.error().detail;
    found = quorum_.Find(std::min(deadline, Clock::System().Now() + kSilentSearch));
  }
  if (!found) {
    return Fail(found.error().code, found.error().detail +
                                        ": check controller.quorum.bootstrap.servers, and that the "
                                        "controllers run");
  }
  if (const auto foreign = knows_cluster ? std::nullopt : quorum_.FindForeignServer()) {
    return Fail(Errc::kInvalidArgument,
                "the controllers at " + *foreign + " and " +
                    HostAndPort(found->address.host, found->address.port) +
                    " belong to different clusters: correct controller.quorum.bootstrap.servers, "
                    "or add --cluster_id");
  }
  const BrokerId self = parts_.config.node_id;
  if (!parts_.config.controller && quorum_.IsController(self)) {
    return Fail(Errc::kInvalidArgument, "node.id=" + std::to_string(self.value()) +
                                            " is in use by a controller: give this broker a unique "
                                            "id, or remove and unregister that controller");
  }
  cluster_id_ = quorum_.cluster_id();
  return {};
}

Status ClusterMember::RefuseForeignCluster(const std::string& theirs) const {
  const std::string name = theirs.empty() ? "another cluster" : theirs;
  if (!parts_.admit) {
    GNEISS_RETURN_IF_ERROR(
        CheckOwner(parts_.log, parts_.config.log_dirs, name, parts_.config.node_id));
  }
  return Fail(Errc::kInvalidArgument, "the given cluster id is " + quorum_.cluster_id() +
                                          ", but the controllers belong to " + name +
                                          ": correct it, or controller.quorum.bootstrap.servers");
}

// The controllers check the id with the next fetch, and with the registration.
Status ClusterMember::AskBrokersForClusterId() {
  const std::string unknown =
      "the cluster id is not known: no other broker responds, and the controllers report it only "
      "to a user with Alter on the cluster. Add --cluster_id=ID to this first start, with the id "
      "that the controllers were formatted with";
  // The broker that was given the id may be starting at the same time.
  const TimePoint deadline = Clock::System().Now() + config_.registration_timeout;
  do {
    GNEISS_RETURN_IF_ERROR(ReadUpTo(Offset(0)));  // the fetch waits for new metadata
    if (const auto id =
            ClusterIdOfBrokers(*image(), parts_.config.inter_broker_listener, parts_.to_brokers)) {
      cluster_id_ = *id;
      quorum_.set_cluster_id(cluster_id_);
      return {};
    }
    LOG_FIRST_N(INFO, 1) << "cluster: waiting for another broker, since " << unknown;
  } while (Clock::System().Now() < deadline);
  return Fail(Errc::kInvalidArgument, unknown);
}

Status ClusterMember::ReadUpTo(Offset offset) {
  const TimePoint deadline = Clock::System().Now() + config_.registration_timeout;
  while (true) {
    const Result<MetadataImagePtr> polled = follower_.Poll(config_.registration_timeout);
    for (const Uuid& topic : follower_.TakeRemovedTopics()) removed_topics_.insert(topic);
    if (polled && follower_.is_caught_up() && (*polled)->offset() >= offset) {
      const MutexLock lock(image_mutex_);
      image_ = *polled;
      applied_ = image_->offset();
      return {};
    }
    const bool is_over = Clock::System().Now() >= deadline;
    if (is_over || (!polled && !MayPass(polled.error()))) {
      return Fail(polled ? Errc::kTimedOut : polled.error().code,
                  "the cluster's metadata cannot be read: " +
                      (polled ? "cannot catch up with the high watermark of the metadata log"
                              : polled.error().detail));
    }
  }
}

Status ClusterMember::Register() {
  protocol::BrokerRegistrationRequest request = DescribeSelf(parts_.config, parts_.listeners);
  request.cluster_id = cluster_id_;
  const Uuid incarnation = Uuid::Random();
  request.incarnation_id = incarnation;
  request.log_dirs = directory_ids_;
  request.previous_broker_epoch = parts_.clean_epoch.value_or(-1);
  lifecycle_ = std::make_unique<BrokerLifecycle>(quorum_, parts_.peers, config_, std::move(request),
                                                 [this] { return ReportForHeartbeat(); });
  if (const Status registered = lifecycle_->Register(FindLastRun()); !registered) {
    return std::unexpected(ExplainProtectionRefusal(parts_.config, lifecycle_->refusal())
                               .value_or(registered.error()));
  }
  lifecycle_->Start();
  RecordRun(parts_.log, parts_.config, incarnation);
  return {};
}

// After a controlled shutdown the registration must stay: the clean-shutdown marker refers to it.
BrokerLifecycle::LastRun ClusterMember::FindLastRun() const {
  const MetadataImagePtr present = image();
  const auto known = present->brokers().find(parts_.config.node_id);
  if (parts_.clean_epoch || known == present->brokers().end()) return LastRun::kMayLive;
  return IsProvablyDead(parts_.log, parts_.config, known->second.incarnation_id)
             ? LastRun::kHasDied
             : LastRun::kMayLive;
}

BrokerLifecycle::Report ClusterMember::ReportForHeartbeat() const {
  MetadataImagePtr present;
  std::shared_ptr<const Directories> directories;
  BrokerLifecycle::Report report;
  {
    const MutexLock lock(image_mutex_);
    present = image_;
    directories = directories_;
    report.metadata = applied_;
  }
  const BrokerImage* const self = present->FindBroker(parts_.config.node_id);
  report.registered_epoch = self == nullptr ? std::nullopt : std::optional(self->epoch);
  report.cordoned_log_dirs = IdsOf(CordonedDirs(parts_.config, *present));
  if (directories != nullptr) report.failed_log_dirs = IdsOf(directories->fail());
  return report;
}

std::vector<Uuid> ClusterMember::IdsOf(const std::vector<bool>& marked) const {
  std::vector<Uuid> ids;
  for (std::size_t i = 0; i < std::min(marked.size(), directory_ids_.size()); ++i) {
    if (marked[i]) ids.push_back(directory_ids_[i]);
  }
  return ids;
}

bool ClusterMember::DistrustsLeader(const TopicPartition& tp) const {
  const MetadataImagePtr present = image();
  const auto topic = present->FindTopic(tp.topic);
  const auto index = static_cast<std::size_t>(tp.partition.value());
  if (topic == nullptr || index >= topic->partitions.size()) return false;
  const PartitionImage& partition = topic->partitions[index];
  if (ControllersElectLongestLog(*present, partition)) return false;  // or an operator has decided
  const auto is_new = [&](BrokerId id) {
    return peer_directories_.IsInNewDirectory(partition, id);
  };
  return std::ranges::any_of(partition.replicas, is_new) &&
         !AllowsUncleanElection(parts_.config, *present, tp.topic);
}

void ClusterMember::Watch(Directories directories) {
  const MutexLock lock(image_mutex_);
  directories_ = std::make_shared<const Directories>(std::move(directories));
}

MetadataImagePtr ClusterMember::image() const {
  const MutexLock lock(image_mutex_);
  return image_;
}

bool ClusterMember::MayBeStale() const { return PauseDetector::Now() >= fresh_until_.load(); }

std::function<bool()> ClusterMember::AwaitConfirmation() const {
  return [this, due = PauseDetector::Now() + kMetadataAgeMax] {
    return fresh_until_.load() >= due || MayBeStale();
  };
}

void ClusterMember::Start() {
  directory_reports_ =
      std::make_unique<DirectoryReports>(quorum_, parts_.peers, parts_.config.node_id,
                                         directory_ids_, [this] { return lifecycle_->epoch(); });
  ReportPlaces(MetadataImage(), *image());
  // Whoever follows the metadata deletes what they do not have any more.
  follower_.StayWithLog();
  lifecycle_->Serve();  // before the thread, which may know better
  worker_.Start([this] { Run(); });
  keeper_.Start([this] { KeepImages(); });
}

void ClusterMember::Run() {
  while (true) {
    const PauseDetector::Time asked = PauseDetector::Now();
    const Result<MetadataImagePtr> polled = follower_.Poll(kPollMax);
    follower_.TakeRemovedTopics();  // the subscribers see what goes
    if (worker_.is_stopping()) return;
    if (!polled) {
      NoteTrouble(polled.error());
    } else if (follower_.is_caught_up()) {  // while the log is read anew, what was known holds
      SetPublishing(Clock::System().Now());
      Publish(*polled);
      SetPublishing(std::nullopt);
      fresh_until_ = asked + kMetadataAgeMax;
      if (parts_.pause_detector != nullptr) parts_.pause_detector->HeardNews(asked);
      NoteNews();
    }
  }
}

void ClusterMember::SetPublishing(std::optional<TimePoint> since) {
  const MutexLock lock(publishing_mutex_);
  publishing_since_ = since;
  if (std::exchange(is_blocked_, false)) lifecycle_->Serve();
}

void ClusterMember::FenceIfBlocked(std::chrono::nanoseconds time_max) {
  const MutexLock lock(publishing_mutex_);
  if (!publishing_since_ || Clock::System().Now() - *publishing_since_ < time_max) return;
  if (std::exchange(is_blocked_, true)) return;
  lifecycle_->Fence();
  LOG(ERROR) << "metadata: a hung disk blocks a change, so this broker stops serving";
}

void ClusterMember::KeepImages() {
  do {
    peer_directories_.Update(*image());
    const MutexLock lock(kept_mutex_);
    kept_.Note(image(), Clock::System().Now());
  } while (keeper_.Sleep(kKeepInterval));
  Checkpoint();
}

void ClusterMember::Checkpoint() {
  const MutexLock lock(kept_mutex_);
  kept_.Finish(image());
}

bool ClusterMember::WaitUntilServing(std::chrono::milliseconds time_max) {
  const TimePoint deadline = Clock::System().Now() + time_max;
  if (!lifecycle_->WaitUntilServing(time_max)) return false;
  const MutexLock lock(image_mutex_);
  while (!is_unfenced_ && Clock::System().Now() < deadline)
    has_applied_.WaitFor(image_mutex_, deadline - Clock::System().Now());
  return is_unfenced_;
}

void ClusterMember::Publish(const MetadataImagePtr& after) {
  const MetadataImagePtr before = image();
  if (before == after) return ReportPlaces(*before, *after);
  {
    const MutexLock lock(image_mutex_);
    image_ = after;
  }
  LogStateChanges(*before, *after, parts_.config.node_id);
  for (const Subscriber& subscriber : subscribers_) subscriber(*before, *after);
  {
    const MutexLock lock(image_mutex_);
    applied_ = after->offset();
    is_unfenced_ = IsUnfenced(*after, parts_.config.node_id);
  }
  has_applied_.NotifyAll();
  // Its controlled shutdown ends when all others have reported this offset.
  if (IsAnyShuttingDown(*after)) lifecycle_->HeartbeatNow();
  if (CordonedDirs(parts_.config, *before) != CordonedDirs(parts_.config, *after))
    lifecycle_->HeartbeatNow();
  ReportPlaces(*before, *after);
}

void ClusterMember::ReportPlaces(const MetadataImage& before, const MetadataImage& after) {
  std::shared_ptr<const Directories> directories;
  {
    const MutexLock lock(image_mutex_);
    directories = directories_;
  }
  if (directories == nullptr) return;
  // Of that the metadata know nothing: all partitions are looked at.
  const std::uint64_t changes = directories->changes();
  const bool has_changed = std::exchange(reported_changes_, changes) != changes;
  if (!has_changed && &before == &after) return;
  directory_reports_->Compare(has_changed ? MetadataImage() : before, after,
                              directories->replica_of, Clock::System().Now());
}

void ClusterMember::NoteNews() {
  if (trouble_ == Trouble::kNone) return;
  LOG(INFO) << "metadata fetch resumed";
  trouble_ = Trouble::kNone;
  why_unreadable_.clear();
  lifecycle_->Serve();
}

void ClusterMember::NoteTrouble(const Error& error) {
  const Trouble before = trouble_;
  if (!IsUnreadable(error)) {
    // A log that could not be read stays one until it has been.
    if (before != Trouble::kNone) return;
    trouble_ = Trouble::kSilence;
    LOG(WARNING) << "metadata fetch failed error=" << error.detail;
    return;
  }
  trouble_ = Trouble::kUnreadable;
  if (std::exchange(why_unreadable_, error.detail) != error.detail) {
    // Who does not know what it leads must not lead anything.
    LOG(ERROR) << "metadata: cannot be read, so this broker stops serving error=" << error.detail;
    lifecycle_->Fence();
  }
  worker_.Sleep(kUnreadablePause);
}

void ClusterMember::Stop() {
  worker_.RequestStop();
  if (lifecycle_ != nullptr) lifecycle_->BeginStop();
  quorum_.Stop();
  follower_.Stop();
  worker_.Stop();
  keeper_.Stop();  // checkpoints the last image
  if (directory_reports_ != nullptr) directory_reports_->Stop();
  if (lifecycle_ != nullptr) lifecycle_->Stop();
}

}  // namespace gneiss::server
