// SPDX-License-Identifier: Apache-2.0
// kafka-streams-application-reset

#include <algorithm>
#include <iostream>

#include <re2/re2.h>

#include "server/tools/cluster_calls.h"
#include "server/tools/files.h"
#include "server/tools/lists.h"
#include "server/tools/streams_groups.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutApplicationReset =
    "This tool resets a stopped Kafka Streams application, so that it processes its input again.\n"
    "It resets the offsets of input topics and deletes the internal topics. That cannot be "
    "undone:\ntry --dry-run first. Afterwards delete the state.dir of each instance.\n";

constexpr OptionSpec kApplicationResetOptions[] = {
    {"application-id", Takes::kValue, "id", "The application.id. Required."},
    {"bootstrap-server", Takes::kValue, "host:port,...", "Default: localhost:9092."},
    {"by-duration", Takes::kValue, "PnDTnHnMnS", "Reset to the offsets of so long ago."},
    kCommandConfig,
    {"config-file", Takes::kValue, "file", "Deprecated: use --command-config."},
    {"dry-run", Takes::kNothing, "", "Say what would be done, and do nothing."},
    {"force", Takes::kNothing, "", "Remove the members that stopped instances have left."},
    {"from-file", Takes::kValue, "file",
     "Reset to the offsets in lines of topic,partition,offset."},
    {"input-topics", Takes::kValue, "topic,...", "The topics whose offsets are reset."},
    {"intermediate-topics", Takes::kValue, "topic,...", "Deprecated: skip to the end of these."},
    {"internal-topics", Takes::kValue, "topic,...", "Delete only these internal topics."},
    {"shift-by", Takes::kValue, "number", "Move the offsets by so many records."},
    {"to-datetime", Takes::kValue, "time", "Reset to the offsets at YYYY-MM-DDThh:mm:ss.sss."},
    {"to-earliest", Takes::kNothing, "", "Reset to the log start offsets. The default."},
    {"to-latest", Takes::kNothing, "", "Reset to the log end offsets."},
    {"to-offset", Takes::kValue, "offset", "Reset to this offset."},
};

class ApplicationReset {
 public:
  ApplicationReset(const Options& options, const Settings& settings)
      : options_(options),
        cluster_(options.Get("bootstrap-server", "localhost:9092"), settings),
        group_(options.Get("application-id")),
        starts_at_earliest_(settings.contains("auto.offset.reset") &&
                            settings.at("auto.offset.reset") == "earliest") {}

  int Run() {
    RequireNoMembers();
    for (const Topic& topic : ListTopics(cluster_)) {
      if (!topic.internal) topics_.insert(topic.name);
    }
    if (options_.Has("dry-run")) {
      std::cout << "----Dry run displays the actions which will be performed when running Streams "
                   "Reset Tool----\n";
    }
    const Names internal = InternalTopics();
    const bool has_found_all = SeekTopics();
    std::cout << "Deleting " << (Listed("internal-topics").empty() ? "inferred" : "specified")
              << " internal topics [" << Join(internal, ", ") << "]\n";
    if (!options_.Has("dry-run")) DeleteInternalTopics(cluster_, internal);
    std::cout << "Done.\n";
    return has_found_all ? 0 : 1;
  }

 private:
  using Names = std::vector<std::string>;
  using Positions = std::map<TopicPartition, std::int64_t>;

  Names Listed(std::string_view option) const {
    Names names;
    for (const std::string& list : options_.All(option)) {
      for (const std::string_view name : Split(list, ',')) {
        if (!name.empty()) names.emplace_back(name);
      }
    }
    return names;
  }

  template <class Describe>
  static auto MembersOf(Describe describe) {
    try {
      return describe().members;
    } catch (const Failure& failure) {
      using enum protocol::ErrorCode;
      if (!client::IsOneOf(failure.code(), {kGroupIdNotFound, kUnsupportedVersion})) throw;
      return decltype(describe().members)();
    }
  }

  void RequireNoMembers() {
    const std::string advice =
        "Make sure to stop all running application instances before running the reset tool.";
    if (cluster_.Serves(protocol::StreamsGroupDescribeRequest::kApiKey) &&
        !MembersOf([&] { return DescribeStreamsGroup(cluster_, group_); }).empty()) {
      throw Failure("java.lang.IllegalStateException",
                    "Streams group '" + group_ + "' is still active. " + advice);
    }
    const auto members = MembersOf([&] { return DescribeGroup(cluster_, group_); });
    if (members.empty()) return;
    if (!options_.Has("force")) {
      throw Failure("java.lang.IllegalStateException",
                    "Consumer group '" + group_ + "' is still active and has following members: [" +
                        Join(members, ", ", [](const auto& one) { return ForTerminal(one.id); }) +
                        "]. " + advice +
                        " You can use option '--force' to remove active members from the group.");
    }
    std::cout << "Force deleting all active members in the group: " << group_ << "\n";
    if (options_.Has("dry-run")) return;
    RemoveMembers(cluster_, group_, members);
  }

  // Returns how many it has removed.
  std::size_t RemoveMissing(Names& names, std::string_view kind, std::string_view label) const {
    std::string lines;
    for (const std::string& name : names) {
      if (!topics_.contains(name)) lines += std::string(label) + name + "\n";
    }
    if (!lines.empty())
      std::cout << "Following " << kind << " topics are not found, skipping them\n" << lines;
    return std::erase_if(names, [&](const std::string& name) { return !topics_.contains(name); });
  }

  bool SeekTopics() {
    Names input = Listed("input-topics");
    Names through = Listed("intermediate-topics");
    if (options_.Has("intermediate-topics"))
      std::cout << "WARN: `--intermediate-topics` is deprecated and will be removed in a future "
                   "release\n";
    if (input.empty() && through.empty())
      std::cout << "No input or intermediate topics specified. Skipping seek.\n";
    if (!input.empty())
      std::cout << "Reset-offsets for input topics [" << Join(input, ", ") << "]\n";
    if (!through.empty())
      std::cout << "Seek-to-end for intermediate topics [" << Join(through, ", ") << "]\n";
    std::size_t missing = RemoveMissing(input, "input", "Topic: ");
    missing += RemoveMissing(through, "intermediate", "Topic:");
    for (const std::string& name : input) std::erase(through, name);
    const std::string of_group = "(for consumer group " + group_ + ")\n";
    Positions positions;
    if (!input.empty()) {
      std::cout << "Following input topics offsets will be reset to " << of_group;
      positions = InputPositions(PartitionsNamed(cluster_, input));
    }
    for (const auto& [one, offset] : positions)
      std::cout << "Topic: " << one.topic << " Partition: " << one.partition
                << " Offset: " << offset << "\n";
    if (!through.empty()) {
      std::cout << "Following intermediate topics offsets will be reset to end " << of_group;
      Positions ends = AllOf(ListOffsets(cluster_, PartitionsNamed(cluster_, through), kLatest));
      for (const auto& [one, offset] : ends) std::cout << "Topic: " << one.topic << "\n";
      positions.merge(ends);
    }
    if (!options_.Has("dry-run")) CommitOffsets(cluster_, group_, positions);
    if (!positions.empty()) std::cout << "Done.\n";
    return missing == 0;
  }

  Positions InputPositions(const std::vector<TopicPartition>& partitions) {
    Positions starts = AllOf(ListOffsets(cluster_, partitions, kEarliest));
    Positions ends = AllOf(ListOffsets(cluster_, partitions, kLatest));
    if (options_.Has("to-latest")) return ends;
    if (options_.Has("to-datetime") || options_.Has("by-duration")) {
      Positions found = AllOf(ListOffsets(cluster_, partitions, TimeAskedFor(options_)));
      for (auto& [one, offset] : found) {
        if (offset >= 0) continue;
        offset = ends.at(one);
        std::cout
            << "Partition " << one.partition << " from topic " << one.topic
            << " is empty, without a committed record. Falling back to latest known offset.\n";
      }
      return found;
    }
    Positions wanted = ExplicitPositions(starts_at_earliest_ ? starts : ends);
    for (auto& [one, offset] : wanted) {
      const bool is_high = offset >= ends.at(one);
      if (!is_high && offset > starts.at(one)) continue;
      std::cout << "New offset (" << offset << ") is "
                << (is_high ? "higher than latest" : "lower than earliest");
      offset = (is_high ? ends : starts).at(one);
      std::cout << " offset. Value will be set to " << offset << "\n";
    }
    return wanted.empty() ? starts : wanted;
  }

  // Empty if no option gives offsets. `positions`: those of a consumer that has never committed.
  Positions ExplicitPositions(Positions positions) {
    if (const auto to = OffsetAskedFor(options_)) {
      for (auto& [one, offset] : positions) offset = *to;
    } else if (const auto by = options_.FindLong("shift-by")) {
      const auto committed = CommittedOffsets(cluster_, group_);
      for (auto& [one, offset] : positions) {
        if (committed.contains(one)) offset = committed.at(one).offset;
        offset += std::min(*by, INT64_MAX - offset);
      }
    } else if (const auto file = options_.Find("from-file")) {
      const Positions plan = ReadResetPlan(ReadFile(*file), group_)[group_];
      if (KeysIn(plan) != KeysIn(positions))
        throw IllegalArgument("The reset plan must list exactly the partitions of --input-topics.");
      positions = plan;
    } else {
      positions.clear();
    }
    return positions;
  }

  // Whether `topic`, which has the form of our internal topics, is one of an application with a
  // longer id. Throws if there are signs of such an application, but no group.
  bool IsOfLongerId(const std::string& topic, const std::vector<Group>& groups) {
    static const RE2 generated("K(STREAM|TABLE)-");
    const auto is_generated = [&](std::size_t from) {
      re2::StringPiece rest(topic.data() + from, topic.size() - from);
      return RE2::Consume(&rest, generated);
    };
    std::optional<std::string> possible;
    for (std::size_t from = group_.size() + 1; !is_generated(from);) {
      const std::size_t dash = topic.find('-', from);
      from = dash + 1;
      if (dash == topic.npos || topic.find('-', from) == topic.npos)
        break;  // no name of a store would be left
      const std::string id = topic.substr(0, dash);
      if (std::ranges::count(groups, id, &Group::id) > 0) {
        std::cout << "Keeping topic " << topic << ", which belongs to application " << id << "\n";
        return true;
      }
      if (is_generated(from) || topics_.contains(group_ + topic.substr(dash)) || IsHidden(id))
        possible = id;
    }
    if (!possible) return false;
    throw CommandFailed("Topic " + topic + " may belong to an application " + *possible +
                        ". Nothing was changed: name the topics to delete with --internal-topics.");
  }

  bool IsHidden(const std::string& group) {
    try {
      CommittedOffsets(cluster_, group);
    } catch (const Failure& failure) {
      if (failure.code() == protocol::ErrorCode::kGroupAuthorizationFailed) return true;
      if (failure.code() != protocol::ErrorCode::kGroupIdNotFound) throw;
    }
    return false;
  }

  Names InternalTopics() {
    std::set<std::string> inferred = topics_;
    std::erase_if(inferred, [&](const auto& name) { return !IsStreamsInternalName(name, group_); });
    for (const char* const option : {"input-topics", "intermediate-topics"}) {
      for (const std::string& name : Listed(option)) inferred.erase(name);
    }
    Names chosen = Listed("internal-topics");
    for (const std::string& name : chosen) {
      if (inferred.contains(name)) continue;
      throw IllegalArgument("Invalid topic specified in the --internal-topics option: " + name +
                            ". The internal topics can be [" + Join(inferred, ", ") + "].");
    }
    if (!chosen.empty() || inferred.empty()) return chosen;
    const std::vector<Group> groups = ListGroups(cluster_);
    for (const std::string& name : inferred) {
      if (!IsOfLongerId(name, groups)) chosen.push_back(name);
    }
    return chosen;
  }

  const Options& options_;
  Cluster cluster_;
  std::string group_;
  bool starts_at_earliest_;
  std::set<std::string> topics_;
};

}  // namespace

int RunStreamsApplicationReset(const Arguments& arguments) {
  const Options options(kApplicationResetOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion(kAboutApplicationReset);
  if (!options.Has("application-id")) options.Refuse("Missing required option(s) [application-id]");
  constexpr std::string_view kExclusive[] = {"to-offset",   "to-datetime", "by-duration",
                                             "to-earliest", "to-latest",   "from-file",
                                             "shift-by"};
  for (const std::string_view one : kExclusive) {
    for (const std::string_view other : kExclusive) {
      if (one != other) options.Forbid(one, {other});
    }
  }
  options.Forbid("config-file", {"command-config"});
  const bool is_deprecated = options.Has("config-file");
  if (is_deprecated) {
    std::cout << "Option --config-file has been deprecated and will be removed in a future "
                 "version. Use --command-config instead.\n";
  }
  try {
    const auto file = options.Find(is_deprecated ? "config-file" : "command-config");
    return ApplicationReset(options, ReadSettings(file)).Run();
  } catch (const Failure& failure) {
    GiveUp("ERROR: " + failure.ToString() + "\n" + failure.Trace());
  }
}

}  // namespace gneiss::tools
