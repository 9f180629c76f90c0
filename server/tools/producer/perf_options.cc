// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/perf_options.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "protocol/base/uuid.h"
#include "server/base/read_file.h"
#include "server/tools/cluster.h"
#include "server/tools/delimiter.h"
#include "server/tools/text.h"

namespace gneiss::tools::producer {
namespace {

constexpr OptionSpec kPerfOptionSpecs[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "Overrides bootstrap.servers."},
    {"command-config", Takes::kValue, "file", "A properties file with producer settings."},
    {"command-property", Takes::kValue, "name=value ...", "Settings that override the file."},
    {"key-distribution", Takes::kValue, "kind", "none (the default), range or random."},
    {"num-records", Takes::kValue, "count", "How many records to send. Required."},
    {"payload-delimiter", Takes::kValue, "regex", "Separates the file's payloads; default: \\n."},
    {"payload-file", Takes::kValue, "file", "Values are picked from this file at random."},
    {"payload-monotonic", Takes::kNothing, "", "Values are 0, 1, 2 and so on."},
    {"print-metrics", Takes::kNothing, "", "Print the producer's metrics at the end."},
    {"producer-props", Takes::kValue, "name=value ...", "Old name of --command-property."},
    {"producer.config", Takes::kValue, "file", "Old name of --command-config."},
    {"random-seed", Takes::kValue, "number", "The seed of random keys and values; default: 0."},
    {"record-key-range", Takes::kValue, "count", "Keys are the numbers below this one."},
    {"record-size", Takes::kValue, "bytes", "Values are this many random letters."},
    {"reporting-interval", Takes::kValue, "ms", "The time between progress lines; default: 5000."},
    {"throughput", Takes::kValue, "records/s", "The rate limit, or -1 for none. Required."},
    {"topic", Takes::kValue, "topic", "The topic to write to. Required."},
    {"transaction-duration-ms", Takes::kValue, "ms", "Commit this often; default: 3000."},
    {"transactional-id", Takes::kValue, "id", "Send in transactions with this id."},
    {"warmup-records", Takes::kValue, "count", "Add a summary without the first records."},
};

[[noreturn]] void UsageError(const std::string& message) {
  GiveUp(
      "usage: kafka-producer-perf-test [-h] --topic TOPIC --num-records NUM-RECORDS --throughput "
      "THROUGHPUT ...\nkafka-producer-perf-test: error: " +
      message);
}

// Any unambiguous prefix names an option.
const OptionSpec& PerfOptionNamed(const std::string& flag) {
  std::vector<const OptionSpec*> found;
  for (const OptionSpec& spec : kPerfOptionSpecs) {
    if (("--" + std::string(spec.name)).starts_with(flag)) found.push_back(&spec);
  }
  if (found.empty()) UsageError("unrecognized arguments: '" + flag + "'");
  if (found.size() > 1) UsageError("ambiguous option: " + flag);
  return *found.front();
}

// This tool follows argparse, unlike most: properties take several words, the last of a repeated
// option wins, and a stray word is an error. Returns "--name=value" for each value.
Arguments NormalizePerfArguments(const Arguments& arguments) {
  Arguments normalized;
  for (auto word = arguments.begin(); word != arguments.end();) {
    const std::size_t equals = word->find('=');
    const OptionSpec& spec = PerfOptionNamed(word->substr(0, equals));
    const std::string flag = "--" + std::string(spec.name);
    const bool is_list = spec.value_name.ends_with(" ...");
    Arguments values;
    if (equals != std::string::npos) values.push_back(word->substr(equals + 1));
    ++word;
    if (spec.takes == Takes::kNothing) {
      normalized.push_back(flag);
      continue;
    }
    while (word != arguments.end() && !word->starts_with("--") && (is_list || values.empty())) {
      values.push_back(*word++);
    }
    if (values.empty()) UsageError("argument " + flag + ": expected one argument");
    if (!is_list) std::erase_if(normalized, [&](const auto& old) { return old.starts_with(flag); });
    for (const std::string& value : values) normalized.push_back(flag + "=" + value);
  }
  return normalized;
}

void CheckPerfOptions(const Options& options) {
  const auto count = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count_if(names, [&](std::string_view name) { return options.Has(name); });
  };
  for (const std::string name : {"topic", "num-records", "throughput"}) {
    if (!options.Has(name)) UsageError("argument --" + name + " is required");
  }
  if (const auto sources = count({"record-size", "payload-file", "payload-monotonic"});
      sources != 1) {
    const std::string choice =
        "one of the arguments --record-size --payload-file --payload-monotonic";
    UsageError(sources == 0 ? choice + " is required" : "only " + choice + " is allowed");
  }
  if (count({"bootstrap-server", "command-property", "producer-props", "producer.config",
             "command-config"}) == 0) {
    UsageError(
        "At least one of --bootstrap-server, --command-property, --producer-props, "
        "--producer.config or --command-config must be specified.");
  }
}

[[noreturn]] void NotANumber(const Options& options, const std::string& name) {
  UsageError("argument --" + name + ": could not convert '" + options.Get(name) + "' to a number");
}

std::int64_t NumberOption(const Options& options, const std::string& name) {
  const std::optional<std::int64_t> number = ParseLong(options.Get(name, "0"));
  if (!number) NotANumber(options, name);
  return *number;
}

std::int64_t PositiveOption(const Options& options, const std::string& name, std::int64_t fallback,
                            std::int64_t max = INT64_MAX) {
  if (!options.Has(name)) return fallback;
  const std::int64_t number = NumberOption(options, name);
  if (number <= 0) UsageError("--" + name + " should be greater than zero.");
  if (number > max) UsageError("--" + name + " should be at most " + std::to_string(max) + ".");
  return number;
}

std::chrono::milliseconds IntervalOption(const Options& options, const std::string& name,
                                         std::int64_t fallback) {
  return std::chrono::milliseconds(
      std::min<std::int64_t>(PositiveOption(options, name, fallback), INT32_MAX));
}

double ThroughputOption(const Options& options) {
  const std::string text = options.Get("throughput");
  char* end = nullptr;
  const double rate = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || std::isnan(rate)) NotANumber(options, "throughput");
  return rate;
}

void ReadKeyOptions(const Options& options, PerfOptions& perf) {
  perf.key_range =
      static_cast<std::uint64_t>(PositiveOption(options, "record-key-range", 0, INT32_MAX));
  const std::string distribution = options.Get("key-distribution", "none");
  perf.random_keys = distribution == "random";
  if (distribution == "none") {
    if (perf.key_range == 0) return;
    UsageError(
        "--key-distribution must be 'range' or 'random' when --record-key-range is specified.");
  }
  if (distribution != "range" && !perf.random_keys) {
    UsageError("argument --key-distribution: invalid choice: '" + distribution +
               "' (choose from {none,range,random})");
  }
  if (perf.key_range == 0) {
    UsageError("--record-key-range is required when --key-distribution is 'range' or 'random'.");
  }
}

std::vector<std::string> ReadPayloads(const std::string& path, const Delimiter& delimiter) {
  std::cout << "Reading payloads from: " << (std::filesystem::current_path() / path).string()
            << "\n";
  const std::string text = server::ReadFileBytes(path).value_or("");
  std::vector<std::string_view> fields = delimiter.Split(text);
  // As java.util.Scanner does, skip one delimiter at each end.
  if (fields.back().empty()) fields.pop_back();
  if (!fields.empty() && fields.front().empty()) fields.erase(fields.begin());
  if (fields.empty()) throw IllegalArgument("File does not exist or empty file provided.");
  std::cout << "Number of records read: " << fields.size() << "\n";
  return {fields.begin(), fields.end()};
}

std::string SpellingUsed(const Options& options, const std::string& name,
                         const std::string& old_name) {
  if (!options.Has(old_name)) return name;
  if (options.Has(name)) {
    UsageError("--" + name + " and --" + old_name + " cannot be specified together.");
  }
  std::cout << "Option --" << old_name
            << " has been deprecated and will be removed in a future version. Use --" << name
            << " instead.\n";
  return old_name;
}

Settings PerfSettings(const Options& options) {
  const Arguments pairs = options.All(SpellingUsed(options, "command-property", "producer-props"));
  Settings settings =
      ReadSettings(options.Find(SpellingUsed(options, "command-config", "producer.config")));
  for (const std::string& pair : pairs) {
    if (!pair.contains('=')) throw IllegalArgument("Invalid property: " + pair);
  }
  for (const auto& [name, value] : ParseProperties(pairs)) settings[name] = value;
  settings.erase("key.serializer");
  settings.erase("value.serializer");
  settings.try_emplace("client.id", "perf-producer-client");
  if (auto servers = options.Find("bootstrap-server")) settings["bootstrap.servers"] = *servers;
  if (auto id = options.Find("transactional-id")) settings["transactional.id"] = *id;
  if (options.Has("transaction-duration-ms")) {
    settings.try_emplace("transactional.id", "performance-producer-" + Uuid::Random().ToString());
  }
  return settings;
}

}  // namespace

PerfOptions ReadPerfOptions(const Arguments& arguments) {
  const auto is_help = [](const std::string& word) { return word == "-h" || word == "--help"; };
  if (arguments.empty() || std::ranges::any_of(arguments, is_help)) {
    std::cout << "usage: kafka-producer-perf-test OPTIONS\n\n"
              << "Measures the throughput and latency of producing.\n\n"
              << Options(kPerfOptionSpecs, {}, Options::OnMistake::kThrow).Usage();
    throw Exit{0};
  }
  if (arguments.front() == "--version") {
    std::cout << kVersionText << "\n";
    throw Exit{0};
  }
  const Options options(kPerfOptionSpecs, NormalizePerfArguments(arguments),
                        Options::OnMistake::kThrow);
  CheckPerfOptions(options);
  PerfOptions perf;
  perf.topic = options.Get("topic");
  perf.record_count = PositiveOption(options, "num-records", 0);
  perf.warmup_count = std::max<std::int64_t>(NumberOption(options, "warmup-records"), 0);
  if (perf.warmup_count >= perf.record_count) {
    UsageError(
        "The value for --warmup-records must be strictly fewer than the number of records in the "
        "test, --num-records.");
  }
  perf.throughput = ThroughputOption(options);
  perf.record_size = static_cast<std::size_t>(PositiveOption(options, "record-size", 0, INT32_MAX));
  perf.seed = static_cast<std::uint64_t>(NumberOption(options, "random-seed"));
  perf.reporting_interval = IntervalOption(options, "reporting-interval", 5'000);
  perf.print_metrics = options.Has("print-metrics");
  ReadKeyOptions(options, perf);
  if (const auto path = options.Find("payload-file")) {
    perf.payloads = ReadPayloads(*path, Delimiter(options.Get("payload-delimiter", "\n")));
  }
  perf.settings = PerfSettings(options);
  if (perf.settings.contains("transactional.id")) {
    perf.transaction_duration = IntervalOption(options, "transaction-duration-ms", 3'000);
  }
  return perf;
}

}  // namespace gneiss::tools::producer
