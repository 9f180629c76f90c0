// SPDX-License-Identifier: Apache-2.0
// kafka-dead-letters, which Kafka does not have: produces dead letters back to their source.

#include <algorithm>
#include <iostream>

#include "server/base/dead_letter_headers.h"
#include "server/tools/record_calls.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"
#include "server/tools/typed_groups.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kDeadLettersOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"dry-run", Takes::kNothing, "", "Only show what would be sent."},
    {"execute", Takes::kNothing, "", "Send the records and commit the progress."},
    {"from-beginning", Takes::kNothing, "", "Include dead letters that earlier runs have sent."},
    {"group", Takes::kValue, "group", "Only the dead letters of this share group."},
    {"progress-group", Takes::kValue, "group",
     "The consumer group that stores the progress; default: dead-letters[-GROUP]."},
    {"skip-missing", Takes::kNothing, "",
     "Skip dead letters whose record is gone, and do not stop."},
    {"topic", Takes::kValue, "topic[:0,1,2]", "The dead-letter topic. Required."},
};

std::string HeaderOfLetter(const OwnedRecord& letter, std::string_view name) {
  for (const auto& [key, value] : letter.headers) {
    if (key == name) return value.value_or("");
  }
  return "";
}

// Progress is committed after the records are acknowledged: at least once.
class Redrive {
 public:
  explicit Redrive(const Options& options)
      : options_(options),
        cluster_(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config"))),
        group_(options.Find("group")),
        progress_group_(
            options.Get("progress-group", "dead-letters" + (group_ ? "-" + *group_ : ""))) {}

  // Stops at the present end, since records that fail again become new dead letters.
  void Run() {
    const auto partitions = PartitionsNamed(cluster_, options_.All("topic"));
    const auto starts = AllOf(ListOffsets(cluster_, partitions, kEarliest));
    std::map<TopicPartition, Committed> progress;
    if (!options_.Has("from-beginning")) progress = CommittedOffsets(cluster_, progress_group_);
    for (const auto& [partition, end] : AllOf(ListOffsets(cluster_, partitions, kLatest))) {
      std::int64_t next = std::max(starts.at(partition), progress[partition].offset);
      Flush(partition, next);  // fails before anything is sent if progress cannot be stored
      while (next < end) next = SendFetch(partition, next, end);
    }
  }

  void PrintSummary() const {
    std::vector<Row> rows;
    for (const auto& [source, count] : sent_)
      rows.push_back({source.topic, std::to_string(source.partition), std::to_string(count)});
    PrintGroupTable(options_, {{"TOPIC"}, {"PARTITION", 10}, {"RECORDS"}}, rows);
  }

 private:
  static constexpr std::size_t kPendingBytesMax = std::size_t{512} << 10;

  // Returns the next offset.
  std::int64_t SendFetch(const TopicPartition& partition, std::int64_t from, std::int64_t end) {
    const FetchedRecords letters = FetchRecords(cluster_, partition, from);
    if (letters.end <= from)
      throw CommandFailed(partition.ToString() + " was truncated while it was read.");
    for (const auto& [offset, letter] : letters.by_offset) {
      if (offset >= end) break;
      if (pending_bytes_ >= kPendingBytesMax) Flush(partition, offset);
      if (group_ && HeaderOfLetter(letter, server::dlq_header::kGroup) != *group_) continue;
      if (Add(letter)) continue;
      const std::string problem = "No source record for offset " + std::to_string(offset) + " of " +
                                  partition.ToString() + ".";
      if (!options_.Has("skip-missing")) {
        Flush(partition, offset);
        throw CommandFailed(problem + " Use --skip-missing to continue.");
      }
      std::cerr << problem << " Skipped.\n";
    }
    const std::int64_t next = std::min(letters.end, end);
    Flush(partition, next);
    return next;
  }

  // Prefers the source record, which still has its headers. False: there is nothing to send.
  bool Add(const OwnedRecord& letter) {
    const TopicPartition source{
        HeaderOfLetter(letter, server::dlq_header::kTopic),
        ParseInt(HeaderOfLetter(letter, server::dlq_header::kPartition)).value_or(-1)};
    const std::int64_t offset =
        ParseLong(HeaderOfLetter(letter, server::dlq_header::kOffset)).value_or(-1);
    if (source.topic.empty() || source.partition < 0 || offset < 0) return false;
    const OwnedRecord* original = FindOriginal(source, offset);
    OwnedRecord copy{.key = letter.key, .value = letter.value};
    if (!HeaderOfLetter(letter, server::dlq_header::kGeneratedKey).empty()) copy.key.reset();
    // They differ if the topic was re-created.
    if ((copy.key || copy.value) &&
        (original == nullptr || original->key != copy.key || original->value != copy.value)) {
      if (!pending_.contains(source) && Existing(cluster_, {source}).empty()) return false;
      original = &copy;
    }
    if (original == nullptr) return false;
    pending_bytes_ += original->size_in_bytes();
    pending_[source].push_back(*original);
    return true;
  }

  const OwnedRecord* FindOriginal(const TopicPartition& source, std::int64_t offset) {
    if (source != cached_source_ || offset < cached_.first || offset >= cached_.end) {
      cached_ = FetchRecords(cluster_, source, offset);
      cached_source_ = source;
    }
    const auto found = cached_.by_offset.find(offset);
    return found == cached_.by_offset.end() ? nullptr : &found->second;
  }

  void Flush(const TopicPartition& partition, std::int64_t next) {
    for (const auto& [source, owned] : pending_) {
      if (options_.Has("execute")) ProduceRecords(cluster_, source, owned);
      sent_[source] += owned.size();
    }
    pending_.clear();
    pending_bytes_ = 0;
    if (options_.Has("execute")) CommitOffsets(cluster_, progress_group_, {{partition, next}});
  }

  const Options& options_;
  Cluster cluster_;
  const std::optional<std::string> group_;
  const std::string progress_group_;
  TopicPartition cached_source_;
  FetchedRecords cached_;
  std::map<TopicPartition, std::vector<OwnedRecord>> pending_;
  std::size_t pending_bytes_ = 0;
  std::map<TopicPartition, std::size_t> sent_;
};

}  // namespace

int RunDeadLetters(const Arguments& arguments) {
  const Options options(kDeadLettersOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("Sends the dead letters of share groups back to their partitions.");
  options.Require({"bootstrap-server", "topic"});
  constexpr std::string_view kRedriveModes[] = {"dry-run", "execute"};
  RequireOneAction(options, kRedriveModes);
  Redrive redrive(options);
  try {
    redrive.Run();
  } catch (const Failure& failure) {
    redrive.PrintSummary();
    GiveUp(failure.message());
  }
  redrive.PrintSummary();
  return 0;
}

}  // namespace gneiss::tools
