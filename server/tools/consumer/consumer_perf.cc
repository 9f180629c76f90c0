// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-perf-test

#include <iomanip>
#include <iostream>
#include <random>

#include "server/tools/cluster.h"
#include "server/tools/consumer/consumer.h"
#include "server/tools/consumer/date_format.h"
#include "server/tools/metrics_table.h"
#include "server/tools/stop_signal.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

constexpr OptionSpec kConsumerPerfOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the consumer."},
    {"command-property", Takes::kValue, "name=value", "A setting of the consumer."},
    {"consumer.config", Takes::kValue, "file", "Old name of --command-config."},
    {"date-format", Takes::kValue, "pattern", "For times. Default: yyyy-MM-dd HH:mm:ss:SSS."},
    {"fetch-size", Takes::kValue, "bytes", "Per partition and request. Default: 1048576."},
    {"from-latest", Takes::kNothing, "", "Without committed offsets, start at the log end."},
    {"group", Takes::kValue, "group", "The group id. Default: a random one."},
    {"hide-header", Takes::kNothing, "", "Do not print the column names."},
    {"include", Takes::kValue, "regex", "Instead of --topic: a pattern for topics."},
    {"messages", Takes::kValue, "count", "Old name of --num-records."},
    {"num-fetch-threads", Takes::kValue, "count", "Ignored, as in Kafka 3."},
    {"num-records", Takes::kValue, "count", "How many records to consume. Required."},
    {"print-metrics", Takes::kNothing, "", "Print the consumer's metrics at the end."},
    {"reporting-interval", Takes::kValue, "ms", "For --show-detailed-stats. Default: 5000."},
    {"show-detailed-stats", Takes::kNothing, "", "Print a line per interval instead of a summary."},
    {"socket-buffer-size", Takes::kValue, "bytes", "Sets receive.buffer.bytes. Default: 2097152."},
    {"threads", Takes::kValue, "count", "Ignored, as in Kafka 3."},
    {"timeout", Takes::kMaybeValue, "ms", "Stop after so long without a record. Default: 10000."},
    {"topic", Takes::kValue, "topic", "The topic to read."},
};

void CheckConsumerPerfOptions(const Options& options) {
  options.Require({"bootstrap-server"});
  for (const auto& [one, other] :
       {std::pair{"topic", "include"}, std::pair{"messages", "num-records"}}) {
    if (options.Has(one) != options.Has(other)) continue;
    options.Refuse(std::string("Exactly one of the following arguments is required: [") + one +
                   "], [" + other + "]");
  }
  options.Forbid("consumer.config", {"command-config"});
  for (const auto& [old_name, name] :
       {std::pair{"messages", "num-records"}, std::pair{"consumer.config", "command-config"}}) {
    if (options.Has(old_name))
      std::cout << "Warning: --" << old_name << " is deprecated. Use --" << name << " instead.\n";
  }
  if (options.Has("threads") || options.Has("num-fetch-threads")) {
    std::cerr << "Warning: --threads and --num-fetch-threads are ignored.\n";
  }
}

ClientConfig ConsumerPerfConfig(const Options& options) {
  constexpr std::uint32_t kGroupNames = 100'000;
  Settings settings = ParseProperties(options.All("command-property"));
  settings.merge(ReadSettings(
      options.Find(options.Has("consumer.config") ? "consumer.config" : "command-config")));
  settings["bootstrap.servers"] = options.Get("bootstrap-server");
  settings["group.id"] =
      options.Get("group", "perf-consumer-" + std::to_string(std::random_device()() % kGroupNames));
  settings["receive.buffer.bytes"] =
      std::to_string(options.FindInt("socket-buffer-size").value_or(2 << 20));
  settings["max.partition.fetch.bytes"] =
      std::to_string(options.FindInt("fetch-size").value_or(1 << 20));
  settings["auto.offset.reset"] = options.Has("from-latest") ? "latest" : "earliest";
  settings["check.crcs"] = "false";
  settings.try_emplace("client.id", "perf-consumer-client");
  return {ClientKind::kConsumer, settings};
}

class ConsumerPerfTest {
 public:
  explicit ConsumerPerfTest(const Options& options)
      : options_(options),
        records_wanted_(
            options.FindLong(options.Has("messages") ? "messages" : "num-records").value_or(0)),
        timeout_ms_(options.FindLong("timeout").value_or(10'000)),
        interval_ms_(options.FindLong("reporting-interval").value_or(5'000)),
        detailed_(options.Has("show-detailed-stats")) {
    if (interval_ms_ <= 0) throw IllegalArgument("Reporting interval must be greater than 0.");
  }

  // False if it has timed out.
  bool Run() {
    if (!options_.Has("hide-header")) {
      std::cout << (detailed_ ? "time, threadId" : "start.time, end.time")
                << ", data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, "
                   "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec"
                << std::endl;
    }
    const std::string start_time = TimeOfDay();
    const ClientConfig config = ConsumerPerfConfig(options_);
    consumer::Consumer client(config, {options_.Get("topic"), options_.Find("include")});
    Consume(client);
    if (total_.records < records_wanted_ && StopSignalReceived() == 0) {
      std::cout << "WARNING: Exiting before consuming the expected number of records: timeout ("
                << timeout_ms_
                << " ms) exceeded. You can use the --timeout option to increase the timeout.\n";
    }
    if (!detailed_) PrintLine(start_time + ", " + TimeOfDay(), {});
    if (options_.Has("print-metrics"))
      PrintConsumerMetrics(client.Metrics(), config.String("client.id"));
    return total_.records >= records_wanted_;
  }

 private:
  struct Progress {
    std::int64_t elapsed_ms = 0;
    std::int64_t rebalance_ms = 0;
    std::int64_t records = 0;
    std::int64_t bytes = 0;
  };

  void Consume(consumer::Consumer& client) {
    using std::chrono::milliseconds;
    Progress reported;
    std::int64_t last_record_ms = 0;
    while (total_.records < records_wanted_ && total_.elapsed_ms - last_record_ms <= timeout_ms_ &&
           StopSignalReceived() == 0) {
      const auto polled = client.Poll(milliseconds(100));
      total_.rebalance_ms = client.Metrics().rebalance_time.count();
      total_.elapsed_ms =
          std::chrono::ceil<milliseconds>(std::chrono::steady_clock::now() - start_).count();
      if (polled.empty()) continue;
      last_record_ms = total_.elapsed_ms;
      total_.records += std::ssize(polled);
      for (const consumer::ConsumerRecord& record : polled) {
        total_.bytes += std::ssize(record.key.value_or("")) + std::ssize(record.value.value_or(""));
      }
      client.Acknowledge(polled.size());
      if (detailed_ && total_.elapsed_ms - reported.elapsed_ms >= interval_ms_) {
        PrintLine(TimeOfDay() + ", 0", std::exchange(reported, total_));
      }
    }
  }

  std::string TimeOfDay() const {
    const auto now =
        std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
    return consumer::FormatDate(options_.Get("date-format", "yyyy-MM-dd HH:mm:ss:SSS"),
                                now.time_since_epoch().count());
  }

  static double PerSecond(std::int64_t amount, std::int64_t ms) {
    return ms > 0 ? 1000.0 * static_cast<double>(amount) / static_cast<double>(ms) : 0;
  }

  // Amounts are totals; rates and times are those after `since`.
  void PrintLine(const std::string& first_columns, const Progress& since) const {
    constexpr double kMegabyte = 1 << 20;
    const std::int64_t bytes = total_.bytes - since.bytes;
    const std::int64_t count = total_.records - since.records;
    const std::int64_t elapsed_ms = total_.elapsed_ms - since.elapsed_ms;
    const std::int64_t rebalance_ms = total_.rebalance_ms - since.rebalance_ms;
    const std::int64_t fetch_ms = elapsed_ms - rebalance_ms;
    std::cout << std::fixed << std::setprecision(4) << first_columns << ", "
              << static_cast<double>(total_.bytes) / kMegabyte << ", "
              << PerSecond(bytes, elapsed_ms) / kMegabyte << ", " << total_.records << ", "
              << PerSecond(count, elapsed_ms) << ", " << rebalance_ms << ", " << fetch_ms << ", "
              << PerSecond(bytes, fetch_ms) / kMegabyte << ", " << PerSecond(count, fetch_ms)
              << std::endl;
  }

  void PrintConsumerMetrics(const consumer::ConsumerMetrics& metrics,
                            const std::string& client_id) const {
    const std::pair<std::string, std::int64_t> counters[] = {
        {"consumer-coordinator-metrics:commit", metrics.commits},
        {"consumer-fetch-manager-metrics:bytes-consumed", total_.bytes},
        {"consumer-fetch-manager-metrics:fetch", metrics.fetches},
        {"consumer-fetch-manager-metrics:records-consumed", total_.records},
    };
    const std::string tags = ":{client-id=" + client_id + "}";
    std::map<std::string, double> table;
    for (const auto& [name, count] : counters) {
      table[name + "-total" + tags] = static_cast<double>(count);
      table[name + "-rate" + tags] = PerSecond(count, total_.elapsed_ms);
    }
    table["consumer-coordinator-metrics:rebalance-total" + tags] =
        static_cast<double>(metrics.rebalances);
    PrintMetrics(table);
  }

  const Options& options_;
  const std::int64_t records_wanted_;
  const std::int64_t timeout_ms_;
  const std::int64_t interval_ms_;
  const bool detailed_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  Progress total_;
};

}  // namespace

int RunConsumerPerfTest(const Arguments& arguments) {
  const Options options(kConsumerPerfOptions, arguments, Options::OnMistake::kUsage);
  options.AnswerHelpAndVersion("This tool is used to verify the consumer performance.");
  CheckConsumerPerfOptions(options);
  CatchStopSignals();
  try {
    consumer::ExitProcess(ConsumerPerfTest(options).Run() ? 0 : 1);
  } catch (const Failure& failure) {
    std::cerr << failure.Report() << "\n";
    consumer::ExitProcess(1);
  }
}

}  // namespace gneiss::tools
