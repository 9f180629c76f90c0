// SPDX-License-Identifier: Apache-2.0
#include "server/replica/fetch/fetch_session.h"

#include <functional>
#include <utility>

#include <glog/logging.h>

namespace gneiss::server {

std::size_t FetchSession::KeyHash::operator()(const Key& key) const noexcept {
  const std::size_t topic =
      key.name.empty() ? std::hash<Uuid>()(key.id) : std::hash<std::string_view>()(key.name);
  return topic * 31 + std::hash<PartitionId>()(key.partition);
}

void FetchSession::Update(std::span<const FetchTarget> wanted,
                          std::span<const ForgottenTarget> forgotten) {
  for (const FetchTarget& target : wanted) {
    const auto found = by_key_.find(KeyOf(*target.topic, target.partition));
    if (found != by_key_.end()) {
      // The entry keeps its own topic: the key points into it.
      FetchTopicPtr topic = found->second->target.topic;
      found->second->target = target;
      found->second->target.topic = std::move(topic);
      Activate(found->second);
      continue;
    }
    entries_.push_back(Entry{.target = target});
    by_key_.emplace(KeyOf(*target.topic, target.partition), std::prev(entries_.end()));
  }
  for (const ForgottenTarget& target : forgotten) {
    const auto found = by_key_.find(KeyOf(*target.topic, target.partition));
    if (found == by_key_.end()) continue;
    const Entries::iterator entry = found->second;
    Activate(entry);
    by_key_.erase(found);
    entries_.erase(entry);
  }
}

std::vector<FetchTarget> FetchSession::Targets() const {
  std::vector<FetchTarget> targets;
  targets.reserve(entries_.size());
  for (const Entry& entry : entries_) targets.push_back(entry.target);
  return targets;
}

std::vector<bool> FetchSession::NoteAnswers(std::span<const FetchedPartition> answers,
                                            IdleLogs idle_logs) {
  DCHECK_EQ(answers.size(), entries_.size());
  std::vector<bool> must_send;
  must_send.reserve(answers.size());
  Entries served;
  auto entry = entries_.begin();
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const FetchedPartition& answer = answers[i];
    const auto at = entry++;
    must_send.push_back(Note(*at, answer));
    if (answer.view.bytes > 0) {
      served.splice(served.end(), entries_, at);
    } else if (!idle_logs.empty() && idle_logs[i] != nullptr) {
      MakeIdle(at, idle_logs[i]);
    }
  }
  entries_.splice(entries_.end(), served);  // splicing keeps the iterators of by_key_ valid
  return must_send;
}

void FetchSession::MakeIdle(Entries::iterator entry,
                            const std::shared_ptr<engine::PartitionLog>& log) {
  const std::uint64_t ticket = ++last_ticket_;
  entry->watch = log->WatchHighWatermark(entry->target.fetch_offset,
                                         [notices = notices_, ticket] { notices->Add(ticket); });
  if (entry->watch == 0) return;  // it has news already
  by_ticket_.emplace(ticket, entry);
  entry->ticket = ticket;
  entry->log = log;
  idle_.splice(idle_.end(), entries_, entry);
}

void FetchSession::Activate(Entries::iterator entry) {
  if (entry->ticket == 0) return;
  if (const auto log = std::exchange(entry->log, {}).lock()) log->Unwatch(entry->watch);
  by_ticket_.erase(std::exchange(entry->ticket, 0));
  entries_.splice(entries_.end(), idle_, entry);
}

void FetchSession::ActivateNoticed() {
  for (const std::uint64_t ticket : notices_->Take()) {
    if (const auto found = by_ticket_.find(ticket); found != by_ticket_.end())
      Activate(found->second);
  }
}

void FetchSession::ActivateAll() {
  ActivateNoticed();
  while (!idle_.empty()) Activate(idle_.begin());
}

bool FetchSession::Note(Entry& entry, const FetchedPartition& answer) {
  bool must_send = answer.view.bytes > 0 || answer.diverging_epoch.has_value() ||
                   answer.preferred_replica >= BrokerId(0);
  if (answer.error != ErrorCode::kNone) {
    // Errors are repeated every time, and once the error is gone the partition is sent again.
    entry.told_high_watermark = kNoOffset;
    entry.told_log_start = kNoOffset;
    return true;
  }
  if (entry.told_high_watermark != answer.high_watermark) {
    entry.told_high_watermark = answer.high_watermark;
    must_send = true;
  }
  if (entry.told_log_start != answer.log_start_offset) {
    entry.told_log_start = answer.log_start_offset;
    must_send = true;
  }
  return must_send;
}

}  // namespace gneiss::server
