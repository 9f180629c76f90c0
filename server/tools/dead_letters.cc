// SPDX-License-Identifier: Apache-2.0
// kafka-dead-letters, which Kafka does not have: lists dead letters, and produces them back to
// their source.

#include <algorithm>
#include <iostream>

#include "server/base/dead_letter_headers.h"
#include "server/base/dead_letter_topics.h"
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
    {"list", Takes::kNothing, "", "Print the dead letters that have not been sent back."},
    {"progress-group", Takes::kValue, "group",
     "The consumer group that stores the progress; default: dead-letters[-GROUP], or for an "
     "internal dead-letter topic its name[:GROUP]."},
    {"same-topic", Takes::kNothing, "",
     "Assume that a source topic still has the offsets of dead letters that lack its topic id."},
    {"skip-missing", Takes::kNothing, "",
     "Skip dead letters whose record is gone, and do not stop."},
    {"source-topic", Takes::kValue, "topic",
     "The topic whose internal dead letters are meant. Without a topic, those of all topics."},
    {"topic", Takes::kValue, "topic[:0,1,2]", "The dead-letter topic of a share group."},
};

namespace header = server::dlq_header;

struct DeadLetter {
  const OwnedRecord& record;

  std::string Header(std::string_view name) const {
    for (const auto& [key, value] : record.headers) {
      if (key == name) return value.value_or("");
    }
    return "";
  }
  TopicPartition source() const {
    return {Header(header::kTopic), ParseInt(Header(header::kPartition)).value_or(-1)};
  }
  std::int64_t offset() const { return ParseLong(Header(header::kOffset)).value_or(-1); }
  bool is_valid() const {
    return !source().topic.empty() && source().partition >= 0 && offset() >= 0;
  }
  // Kafka's brokers copy only key and value.
  bool has_complete_copy() const { return !Header(header::kCopy).empty(); }

  std::optional<OwnedRecord> Copy() const {
    OwnedRecord copy{.key = record.key, .value = record.value};
    if (!Header(header::kGeneratedKey).empty()) copy.key.reset();
    if (!has_complete_copy() && !copy.key && !copy.value) return std::nullopt;
    for (const auto& [name, value] : record.headers) {
      if (name.starts_with(header::kCopiedPrefix))
        copy.headers.emplace_back(name.substr(header::kCopiedPrefix.size()), value);
    }
    return copy;
  }
};

void PrintLetter(const DeadLetter& letter) {
  const OwnedRecord copy = letter.Copy().value_or(OwnedRecord());
  std::vector<std::string> fields;
  for (const std::string_view name : {header::kTopic, header::kPartition, header::kOffset,
                                      header::kGroup, header::kDeliveryCount, header::kMessage})
    fields.push_back(ForTerminal(letter.Header(name)));
  fields.push_back(ForTerminal(copy.key.value_or("null")));
  fields.push_back(ForTerminal(copy.value.value_or("null")));
  std::cout << Join(fields, "\t") << '\n';
}

// Progress is committed after the records are acknowledged: at least once.
class Redrive {
 public:
  explicit Redrive(const Options& options)
      : options_(options),
        cluster_(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config"))),
        group_(options.Find("group")) {}

  // Stops at the present end, since records that fail again become new dead letters. False if dead
  // letters were deleted before they were sent.
  bool Run() {
    const auto partitions = PartitionsNamed(cluster_, LetterTopics());
    const auto starts = AllOf(ListOffsets(cluster_, partitions, kEarliest));
    if (options_.Has("list"))
      std::cout << "TOPIC\tPARTITION\tOFFSET\tGROUP\tDELIVERIES\tCAUSE\tKEY\tVALUE\n";
    bool is_complete = true;
    for (const auto& [partition, end] : AllOf(ListOffsets(cluster_, partitions, kLatest))) {
      const std::int64_t start = starts.at(partition);
      const std::int64_t progress =
          options_.Has("from-beginning")
              ? -1
              : CommittedOffsets(cluster_, ProgressGroup(partition))[partition].offset;
      if (progress > end) {
        throw CommandFailed("The progress in " + partition.ToString() +
                            " is beyond its end, so it is of other records. Use --from-beginning.");
      }
      if (progress >= 0 && progress < start) {
        std::cerr << "Offsets " << progress << " to " << start - 1 << " of " << partition.ToString()
                  << " were deleted before they were sent back.\n";
        is_complete = false;
      }
      std::int64_t next = std::max(start, progress);
      Flush(partition, next);  // fails before anything is sent if progress cannot be stored
      while (next < end) next = SendFetch(partition, next, end);
    }
    return is_complete;
  }

  void PrintSummary() const {
    if (options_.Has("list")) return;
    std::vector<Row> rows;
    for (const auto& [source, count] : sent_)
      rows.push_back({source.topic, std::to_string(source.partition), std::to_string(count)});
    PrintGroupTable(options_, {{"TOPIC"}, {"PARTITION", 10}, {"RECORDS"}}, rows);
  }

 private:
  static constexpr std::size_t kPendingBytesMax = std::size_t{512} << 10;

  std::optional<Topic> FindTopic(const std::string& name) {
    try {
      return DescribeTopics(cluster_, {name}).front();
    } catch (const Failure& failure) {
      if (failure.code() != protocol::ErrorCode::kUnknownTopicOrPartition) throw;
      return std::nullopt;
    }
  }

  std::vector<std::string> LetterTopics() {
    std::vector<std::string> names = options_.All("topic");
    for (const std::string& source : options_.All("source-topic")) {
      if (const auto letters = FindTopic(server::InternalDeadLetterTopic(source))) {
        names.push_back(letters->name);
      } else if (!FindTopic(source)) {
        throw CommandFailed("Topic '" + source + "' does not exist.");
      }
    }
    if (options_.Has("topic") || options_.Has("source-topic")) return names;
    for (const Topic& topic : ListTopics(cluster_)) {
      if (server::IsInternalDeadLetterTopic(topic.name)) names.push_back(topic.name);
    }
    return names;
  }

  std::string ProgressGroup(const TopicPartition& letters) const {
    return options_.Get("progress-group", server::IsInternalDeadLetterTopic(letters.topic)
                                              ? letters.topic + (group_ ? ":" + *group_ : "")
                                              : "dead-letters" + (group_ ? "-" + *group_ : ""));
  }

  // Returns the next offset.
  std::int64_t SendFetch(const TopicPartition& partition, std::int64_t from, std::int64_t end) {
    const FetchedRecords letters = FetchRecords(cluster_, partition, from);
    if (letters.end <= from)
      throw CommandFailed(partition.ToString() + " was truncated while it was read.");
    for (const auto& [offset, record] : letters.by_offset) {
      if (offset >= end) break;
      if (pending_bytes_ >= kPendingBytesMax) Flush(partition, offset);
      const Status taken = Take(partition.topic, {record});
      if (taken) continue;
      const std::string problem = "No source record for offset " + std::to_string(offset) + " of " +
                                  partition.ToString() + ": " + taken.error().detail + ".";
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

  Status Take(const std::string& topic, const DeadLetter& letter) {
    const TopicPartition source = letter.source();
    if (!letter.is_valid() || (server::IsInternalDeadLetterTopic(topic) &&
                               server::InternalDeadLetterTopic(source.topic) != topic)) {
      return Fail(Errc::kInvalidArgument,
                  "it is not a dead letter. The topic that workers read goes with --source-topic");
    }
    if (group_ && letter.Header(header::kGroup) != *group_) return {};
    if (options_.Has("list")) {
      PrintLetter(letter);
      return {};
    }
    GNEISS_ASSIGN_OR_RETURN(OwnedRecord record, RecordOf(letter));
    record.timestamp.reset();  // the topic may refuse an old one
    pending_bytes_ += record.size_in_bytes();
    pending_[source].push_back(std::move(record));
    return {};
  }

  Result<OwnedRecord> RecordOf(const DeadLetter& letter) {
    const TopicPartition source = letter.source();
    if (!pending_.contains(source)) {
      const std::optional<Topic> topic = FindTopic(source.topic);
      if (!topic || std::cmp_greater_equal(source.partition, topic->partitions.size()))
        return Fail(Errc::kNotFound, source.ToString() + " does not exist");
    }
    const std::optional<OwnedRecord> copy = letter.Copy();
    if (letter.has_complete_copy()) return *copy;
    const OwnedRecord* const original = FindOriginal(source, letter.offset());
    if (copy) {
      const bool is_same =
          original != nullptr && original->key == copy->key && original->value == copy->value;
      return is_same ? *original : *copy;
    }
    if (original == nullptr) return Fail(Errc::kNotFound, "it was deleted, and there is no copy");
    const std::string id = letter.Header(header::kTopicId);
    if (id != cached_id_.ToString() && !options_.Has("same-topic")) {
      return Fail(Errc::kNotFound,
                  (id.empty() ? "the dead letter has no topic id, so " + source.topic + " may be"
                              : source.topic + " has another topic id, so it is") +
                      " a new topic. If it has the same records, use --same-topic");
    }
    const auto timestamp = ParseLong(letter.Header(header::kTimestamp));
    if (timestamp && *timestamp != original->timestamp)
      return Fail(Errc::kNotFound, "another record has its offset now");
    return *original;
  }

  const OwnedRecord* FindOriginal(const TopicPartition& source, std::int64_t offset) {
    if (source != cached_source_ || offset < cached_.first || offset >= cached_.end) {
      cached_ = FetchRecords(cluster_, source, offset);
      cached_id_ = FindTopic(source.topic).value_or(Topic()).id;  // not older than the records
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
    if (options_.Has("execute"))
      CommitOffsets(cluster_, ProgressGroup(partition), {{partition, next}});
  }

  const Options& options_;
  Cluster cluster_;
  const std::optional<std::string> group_;
  TopicPartition cached_source_;
  Uuid cached_id_;
  FetchedRecords cached_;
  std::map<TopicPartition, std::vector<OwnedRecord>> pending_;
  std::size_t pending_bytes_ = 0;
  std::map<TopicPartition, std::size_t> sent_;
};

}  // namespace

int RunDeadLetters(const Arguments& arguments) {
  const Options options(kDeadLettersOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("Lists the dead letters of share groups, and sends them back.");
  options.Require({"bootstrap-server"});
  constexpr std::string_view kRedriveModes[] = {"list", "dry-run", "execute"};
  RequireOneAction(options, kRedriveModes);
  RequireOneOf(options, "execute", {"topic", "source-topic"});
  Redrive redrive(options);
  try {
    const bool is_complete = redrive.Run();
    redrive.PrintSummary();
    return is_complete ? 0 : 1;
  } catch (const Failure& failure) {
    redrive.PrintSummary();
    GiveUp(failure.message());
  }
}

}  // namespace gneiss::tools
