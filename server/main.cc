// SPDX-License-Identifier: Apache-2.0
// gneiss: the command line, the process's own settings, and the way up and down.

#include <fcntl.h>
#include <glog/logging.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/system/system_error.hpp>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <new>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/process_limits.h"
#include "protocol/base/process_memory.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/base/version.h"
#include "server/broker/broker_impl.h"
#include "server/broker/damage_watch.h"
#include "server/broker/data_at_start.h"
#include "server/commands/flags.h"
#include "server/commands/flush_command.h"
#include "server/commands/health_check.h"
#include "server/commands/node_config.h"
#include "server/commands/one_line_log.h"
#include "server/commands/quorum_commands.h"
#include "server/commands/repair_command.h"
#include "server/commands/slow_work.h"
#include "server/commands/snapshot_command.h"
#include "server/commands/stop_signals.h"
#include "server/commands/throw_away_copy.h"
#include "server/commands/tool_command.h"
#include "server/config/broker_config_parser.h"
#include "server/config/log_dirs.h"
#include "server/config/log_format_key.h"
#include "server/config/process_roles.h"
#include "server/config/unread_settings.h"
#include "server/controller_server/controller_server.h"
#include "server/controller_server/join_listener.h"
#include "server/net/dispatch/api_table_text.h"
#include "server/proxy_server/proxy_server.h"
#include "server/startup/check_config.h"
#include "server/startup/start_checks.h"

namespace gneiss::server {
namespace {

// Threads that malloc share an arena: each further one costs idle memory.
constexpr int kMallocArenas = 4;
// Request frames come and go by the thousand. With the defaults their pages go back to the system
// each time, and fetching them again cost a busy broker a tenth of its CPU time. What stays is
// given back when it is calm (IdleTrim).
constexpr int kMallocKeptBytes = 16 << 20;

// What one arena has freed still counts against `ulimit -d`, and is of no use to the others. So
// coordinator state that is dropped and then loaded by another thread would count twice.
int MallocArenas() {
  rlimit data{};
  const bool is_limited = ::getrlimit(RLIMIT_DATA, &data) == 0 && data.rlim_cur != RLIM_INFINITY;
  if (is_limited && data.rlim_cur <= AvailableMemory()) return 1;
  return std::max(kMallocArenas, static_cast<int>(UsableCores() / 4));
}
constexpr int kSignalled = 128;  // added to the signal, as shells have it

int Refuse(const Error& error) {
  PrintToStderr("ERROR", "gneiss: " + PrintableText(error.detail) + "\n");
  return EXIT_FAILURE;
}

void RaiseFileLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    LOG(WARNING) << "cannot raise the limit of open files";
  }
}

// Once a process has threads, each doubling of the table stops its caller for an RCU grace period.
// That would be the accepting event loop, for tens of milliseconds, just when a crowd connects.
void GrowDescriptorTable() {
  constexpr int kDescriptors = 16'384;
  const int last = std::min(kDescriptors, ::getdtablesize()) - 1;
  if (const int copy = ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, last); copy >= 0) ::close(copy);
}

// The roles of this process. The controller starts first and stops last: the broker needs a quorum
// to register and for its controlled shutdown.
struct RunningRoles {
  std::unique_ptr<ControllerServer> controller;
  std::unique_ptr<BrokerImpl> broker;
  std::unique_ptr<JoinListener> join_listener;  // in place of the controller of a sole voter
  std::unique_ptr<DamageWatch> damage_watch;

  const BrokerConfig& config() const {
    return broker != nullptr ? broker->config() : controller->config();
  }
  Status Stop() {
    join_listener.reset();
    damage_watch.reset();
    const Status of_broker = broker != nullptr ? broker->Stop() : Status();
    const Status of_controller = controller != nullptr ? controller->Stop() : Status();
    return of_broker ? of_controller : of_broker;
  }
};

std::atomic<bool> has_controller_failed = false;
std::atomic<bool> is_stopping = false;  // a further signal would end the process at once

// The node stops as for a signal, so that its broker hands over its partitions.
void StopForControllerFailure(const Error& error) {
  Refuse(error);
  has_controller_failed = true;
  if (!is_stopping) ::kill(::getpid(), SIGTERM);
}

// What programs wait for that start Kafka.
void AnnounceAsKafka(const BrokerConfig& config) {
  std::cout << "[KafkaServer id=" << config.node_id << "] started\nKafka Server started\n";
  if (config.has_broker_role)
    std::cout << "Kafka broker started\nTransitioning from RECOVERY to RUNNING\n";
  std::cout << std::flush;
}

// "ready ..." on stdout is for programs, and the only line there; the log is for people.
template <class Role>
void Announce(const Role& role, const std::string& registry_urls = "") {
  std::string uris;
  for (const auto& listener : role.listeners()) {
    uris += (uris.empty() ? "" : ",") + listener->Uri();
  }
  std::string data_dirs;
  for (const auto& dir : role.config().log_dirs) {
    data_dirs += (data_dirs.empty() ? "" : ",") + dir.string();
  }
  LOG(INFO) << "started version=" << kVersion << " cluster_id=" << role.cluster_id()
            << " node_id=" << role.config().node_id << " listeners=" << uris;
  const std::string http = role.http_address().empty() ? "" : " http=" + role.http_address();
  std::cout << "ready listeners=" << uris << http << (registry_urls.empty() ? "" : " registry=")
            << registry_urls << " data_dir=" << PrintableText(data_dirs) << std::endl;
}

void Announce(const RunningRoles& roles) {
  if (roles.broker == nullptr) return Announce(*roles.controller);
  if (roles.config().advertised_listeners.empty()) {
    LOG(INFO) << "advertising the address that each client connected to; if a port is remapped (as "
                 "Docker can do), set advertised.listeners";
  }
  LOG(INFO) << DataLine(roles.broker->found_data(), *roles.broker);
  Announce(*roles.broker, roles.broker->registry_urls());
}

// Starts those that do not run.
Status StartRoles(BrokerOptions options, RunningRoles& roles) {
  if (options.config.controller && roles.controller == nullptr) {
    const bool joins =
        options.join_mode == JoinMode::kIntoCluster && options.config.has_broker_role;
    GNEISS_ASSIGN_OR_RETURN(
        roles.controller,
        ControllerServer::Start(
            {.config = options.config,
             .http_address = options.http_address,
             .standalone_data = joins ? StandaloneData::kJoinsLater : StandaloneData::kRefuse,
             .on_failure = &StopForControllerFailure}));
  }
  options.colocated_controller = roles.controller.get();
  if (options.config.has_broker_role) {
    GNEISS_ASSIGN_OR_RETURN(roles.broker, BrokerImpl::Start(std::move(options)));
  }
  return {};
}

SlowWork::Text DoingWith(std::string what, std::vector<std::filesystem::path> directories) {
  return [what = std::move(what), directories = std::move(directories)] {
    return what + " bytes=" + std::to_string(engine::StoredBytes(directories));
  };
}

// A signal ends a start that takes long. What is on disk is as after a kill: nothing is lost.
Status Start(BrokerOptions options, const CommandLine& line, bool starts_sole_voter,
             RunningRoles& roles) {
  const bool is_copy = !line.from.empty();
  std::function<void(int)> on_signal;
  if (!is_copy) {  // else it waits: who removed the copy now would race with who makes files in it
    on_signal = [](int signal) {
      if (has_controller_failed) std::_Exit(EXIT_FAILURE);
      LOG(INFO) << "stopped before the start was complete signal=" << signal;
      google::FlushLogFiles(google::GLOG_INFO);
      std::_Exit(kSignalled + signal);
    };
  }
  options.waits_for_room = !is_copy;
  const char* const doing = options.config.quorum
                                ? "starting: waiting for the controllers, or opening the data"
                                : "starting: the data is being opened";
  const SlowWork slow(DoingWith(doing, options.config.log_dirs), std::move(on_signal));
  if (line.found && roles.controller == nullptr)
    GNEISS_RETURN_IF_ERROR(BootstrapFromMetadata(options.config, line.found_from));
  if (starts_sole_voter) {
    GNEISS_RETURN_IF_ERROR(BootstrapFromStandalone(options.config));
  }
  return StartRoles(std::move(options), roles);
}

constexpr int kJoinSignal = SIGUSR1, kDamageSignal = SIGUSR2;  // sent to the main thread only

// The broker is of use without it.
void ListenForJoins(const BrokerConfig& sole_voter, RunningRoles& roles, sigset_t& signals) {
  ::sigaddset(&signals, kJoinSignal);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  auto started = JoinListener::Start(sole_voter, *roles.broker, [thread = ::pthread_self()] {
    ::pthread_kill(thread, kJoinSignal);
  });
  LOG_IF(WARNING, !started) << "no other node can join this broker: " << started.error().detail;
  if (started) roles.join_listener = std::move(*started);
}

// Returns a stop signal, kDamageSignal, or kJoinSignal if the node should start its quorum.
int AwaitSignal(const sigset_t& signals, JoinListener* joins) {
  while (true) {
    int signal = 0;
    ::sigwait(&signals, &signal);
    if (signal != kJoinSignal) return signal;
    if (joins == nullptr || !joins->TakeJoinRequest()) continue;
    const Status possible = joins->CheckCanStartQuorum();
    if (possible) return signal;
    LOG_EVERY_T(ERROR, 10) << "another node wants to join, but this broker stays standalone: "
                           << possible.error().detail;
  }
}

void StopOrExit(RunningRoles& roles, std::unique_ptr<ThrowAwayCopy>& copy) {
  const Status stopped = [&] {
    const SlowWork slow([] { return std::string("stopping: flushing data to disk"); });
    return roles.Stop();
  }();
  if (stopped) return;
  LOG(ERROR) << stopped.error().detail;
  copy.reset();
  google::FlushLogFiles(google::GLOG_INFO);
  std::_Exit(EXIT_FAILURE);  // parts of the broker may still be in use
}

// Ports that the system has picked were announced, and must survive the restart.
void KeepPorts(const BrokerImpl& broker, BrokerOptions& options) {
  options.http_address = broker.http_address();
  const auto open = broker.listeners();
  BrokerConfig& config = options.config;
  if (std::ranges::count(config.listeners, 0, &ListenerConfig::port) == 0) return;
  for (ListenerConfig& wanted : config.listeners) {
    for (const auto& listener : open) {
      if (wanted.port == 0 && wanted.name == listener->config().name)
        wanted.port = listener->port();
    }
  }
  const auto uri = [](const ListenerConfig& one) {
    return one.name + "://" + HostAndPort(one.host, one.port);
  };
  std::string& listed = config.static_values["listeners"] = Join(config.listeners, ",", uri);
  if (config.controller) listed += "," + Join(config.controller->listeners, ",", uri);
}

void WatchForDamage(std::chrono::nanoseconds delay, RunningRoles& roles, sigset_t& signals) {
  ::sigaddset(&signals, kDamageSignal);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  roles.damage_watch = std::make_unique<DamageWatch>(
      roles.broker->engine(), delay,
      [thread = ::pthread_self()] { ::pthread_kill(thread, kDamageSignal); });
}

// The controller keeps running, so the quorum keeps its voter.
Status RestartBroker(BrokerOptions& options, const CommandLine& line, RunningRoles& roles) {
  KeepPorts(*roles.broker, options);
  options.join_mode = JoinMode::kNone;
  options.seed = {};
  options.restore.reset();
  roles.join_listener.reset();
  roles.damage_watch.reset();
  const Status stopped = roles.broker->Stop();
  LOG_IF(ERROR, !stopped) << stopped.error().detail;
  // Parts of the broker are still in use.
  if (!stopped && stopped.error().code == Errc::kTimedOut) std::_Exit(EXIT_FAILURE);
  roles.broker.reset();
  GNEISS_RETURN_IF_ERROR(Start(options, line, /*starts_sole_voter=*/false, roles));
  LOG(INFO) << "the broker has restarted";
  return {};
}

// REQUIRES: the signals that stop the process are blocked.
int Run(BrokerOptions options, std::unique_ptr<ThrowAwayCopy> copy, const CommandLine& line) {
  RaiseFileLimit();
  GrowDescriptorTable();
  const std::optional<BrokerConfig> sole_voter =
      copy == nullptr ? SoleVoterConfig(line.properties, options.config) : std::nullopt;
  const bool has_quorum = sole_voter && HasQuorumDirectory(options.config);
  if (has_quorum) options.config = *sole_voter;
  for (const std::string& warning : UnreadSettingsWarnings(options.config)) LOG(WARNING) << warning;
  RunningRoles roles;
  Status started = Start(options, line, has_quorum, roles);
  Backoff restarts(DamageWatch::kInterval, std::chrono::minutes(10));  // the disk may keep failing
  int signal = 0;
  do {
    if (signal == kDamageSignal) started = RestartBroker(options, line, roles);
    if (signal == kJoinSignal) {
      LOG(WARNING)
          << "another node wants to join: restarting with a controller quorum. Existing topics, "
             "including internal ones, keep one replica until they are reassigned topics="
          << roles.broker->metadata().image()->topics().size();
      options.config = *sole_voter;
      KeepPorts(*roles.broker, options);
      StopOrExit(roles, copy);
      roles.broker.reset();
      started = Start(options, line, /*starts_sole_voter=*/true, roles);
    }
    if (!started) return Refuse(started.error());
    sigset_t awaited = StopSignals();
    if (sole_voter && roles.controller == nullptr) ListenForJoins(*sole_voter, roles, awaited);
    if (roles.broker != nullptr) WatchForDamage(restarts.Next(), roles, awaited);
    if (signal == 0) Announce(roles);
    if (signal == 0 && line.as_kafka) AnnounceAsKafka(roles.config());
    signal = AwaitSignal(awaited, roles.join_listener.get());
  } while (signal == kJoinSignal || signal == kDamageSignal);

  const sigset_t signals = StopSignals();
  is_stopping = true;
  LOG(INFO) << "stopping signal=" << signal;
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);  // a second one ends the process at once
  StopOrExit(roles, copy);
  LOG(INFO) << "stopped";
  return has_controller_failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

// REQUIRES: as Run.
int RunProxy(BrokerConfig config, const CommandLine& line) {
  RaiseFileLimit();
  GrowDescriptorTable();
  for (const std::string& warning : UnreadSettingsWarnings(config)) LOG(WARNING) << warning;
  proxy::UseSmallThreadStacks();
  auto started =
      proxy::ProxyServer::Start({std::move(config), line.event_loops, line.http_address});
  if (!started) return Refuse(started.error());
  const std::string uris =
      Join((*started)->listeners(), ",", [](const auto& one) { return one->Uri(); });
  const std::string http = (*started)->http_address();
  LOG(INFO) << "started as a proxy version=" << kVersion << " listeners=" << uris;
  std::cout << "ready listeners=" << uris << (http.empty() ? "" : " http=") << http << " mode=proxy"
            << std::endl;
  const sigset_t signals = StopSignals();
  const int signal = AwaitSignal(signals, nullptr);
  LOG(INFO) << "stopping signal=" << signal;
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  started->reset();
  LOG(INFO) << "stopped";
  return EXIT_SUCCESS;
}

JoinMode JoinModeOf(const CommandLine& line) {
  if (line.join) return JoinMode::kIntoCluster;
  return line.standalone ? JoinMode::kOutOfCluster : JoinMode::kNone;
}

Status CheckHealthOf(BrokerConfig config, const CommandLine& line) {
  const auto copy =
      line.from.empty() ? std::nullopt : ThrowAwayCopy::FindNewest(line.from, line.scratch_dir);
  if (copy) {
    config.log_dirs = {*copy};
    config.metadata_log_dir.reset();
  } else if (HasQuorumDirectory(config)) {
    config = SoleVoterConfig(line.properties, config).value_or(config);
  }
  return CheckHealth(config, line.health_address);
}

// Other commands read the same file, but print for a person.
bool LogsAsJson(const CommandLine& line) {
  const bool serves = line.command == CommandLine::Command::kRun ||
                      line.command == CommandLine::Command::kContainer;
  const auto format = line.properties.find(std::string(kLogFormatKey.name));
  return serves && !line.only_checks && format != line.properties.end() &&
         EqualsIgnoringCase(Trim(format->second), "json");
}

// Holds lines until the log's format is known, or until they are flushed.
class StartupNotes final : public std::stringbuf {
  int sync() override {
    PrintToStderr("WARN", view());
    str("");
    return 0;
  }
};

int Main(int argc, char** argv) {
  FLAGS_logtostderr = true;
  StartupNotes pending;
  std::ostream notes(&pending);
  Result<CommandLine> line = ParseCommandLine(argc, argv, notes);
  google::InitGoogleLogging(argv[0]);
  if (line && LogsAsJson(*line)) {
    LogMessagesAsJson();
  } else {
    LogMessagesOnOneLine();
  }
  notes.flush();
  if (!line) return Refuse(line.error());
  if (line->command == CommandLine::Command::kPrintApiTable) {
    std::cout << ApiTableText(ServedApis());
    return EXIT_SUCCESS;
  }
  if (line->found && IsStandaloneVoter(Properties(line->properties)))
    line->properties[kQuorumEnableKey] = "true";
  if (line->only_checks) return CheckConfig(*line, std::cout) ? EXIT_SUCCESS : EXIT_FAILURE;
  Result<ParsedBrokerConfig> parsed = ParseSettingsOf(*line);
  if (!parsed) return Refuse(parsed.error());
  if (line->command == CommandLine::Command::kHealth) {
    const Status healthy = CheckHealthOf(parsed->config, *line);
    return healthy ? EXIT_SUCCESS : Refuse(healthy.error());
  }
  if (line->command == CommandLine::Command::kSnapshot) {
    const SlowWork slow(DoingWith("the snapshot is being made", parsed->config.log_dirs));
    const Result<std::string> taken = TakeSnapshotOf(parsed->config, line->snapshot_to);
    if (!taken) return Refuse(taken.error());
    std::cout << *taken;
    return EXIT_SUCCESS;
  }
  if (line->command == CommandLine::Command::kFlush) {
    const Status flushed = FlushBroker(parsed->config);
    return flushed ? EXIT_SUCCESS : Refuse(flushed.error());
  }
  if (line->command == CommandLine::Command::kSetAside) {
    const Result<std::string> text = RunSetAside(parsed->config, line->set_aside);
    if (!text) return Refuse(text.error());
    std::cout << *text;
    return EXIT_SUCCESS;
  }
  if (line->command == CommandLine::Command::kBackup) {
    const Result<int> code = InspectBucket(parsed->config, line->backup, std::cout);
    return code ? *code : Refuse(code.error());
  }
  if (line->command == CommandLine::Command::kRepair) {
    const SlowWork slow(DoingWith("all files are being read", parsed->config.log_dirs));
    const Result<int> code =
        RepairStores(parsed->config, line->repair_store, line->dry_run, std::cout);
    return code ? *code : Refuse(code.error());
  }
  if (line->command == CommandLine::Command::kExportMetadata) {
    const Status exported = ExportMetadata(parsed->config, line->snapshot_to, std::cout);
    return exported ? EXIT_SUCCESS : Refuse(exported.error());
  }
  ApplyCommandLine(*line, parsed->config);
  const std::vector<Error> refusals = RefusalsBeforeStart(parsed->config, *line);
  for (const Error& refusal : refusals) Refuse(refusal);
  if (!refusals.empty()) return EXIT_FAILURE;
  for (const std::string& warning : parsed->warnings) LOG(WARNING) << warning;
  // Blocked before the first thread starts, so that only those who wait for them see them.
  const sigset_t signals = StopSignals();
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  if (proxy::IsProxy(parsed->config)) return RunProxy(std::move(parsed->config), *line);
  std::unique_ptr<ThrowAwayCopy> copy;
  if (!line->from.empty()) {
    const SlowWork slow(DoingWith("starting: the data is being copied", {line->from}));
    auto made = ThrowAwayCopy::Make(line->from, line->scratch_dir);
    if (!made) {
      ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);  // one may have stopped it
      return Refuse(made.error());
    }
    copy = std::move(*made);
    parsed->config.log_dirs = {copy->data_dir()};
    parsed->config.metadata_log_dir.reset();
  }
  return Run({.config = std::move(parsed->config),
              .event_loops = line->event_loops,
              .http_address = std::move(line->http_address),
              // A copy must not take the addresses of its original, which its data may name.
              .listeners_are_final = line->names_listeners || !line->from.empty(),
              .join_mode = JoinModeOf(*line),
              .seed = {.path = line->seed, .is_on_copy = !line->from.empty()},
              .restore = line->restore},
             std::move(copy), *line);
}

// What the machine lacks or refuses; empty: it is a fault of ours.
std::string ShortageIn(const std::exception& error) {
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) {
    return "there is no memory left (ulimit -v, or the container's limit)";
  }
  std::error_code code;
  const auto* const system = dynamic_cast<const std::system_error*>(&error);
  const auto* const boost_system = dynamic_cast<const boost::system::system_error*>(&error);
  if (system != nullptr) code = system->code();
  if (boost_system != nullptr) code = boost_system->code();
  if (code == std::errc::resource_unavailable_try_again) {
    return "no further thread can be started (ulimit -u and -v, or the container's limits)";
  }
  return code ? error.what() : "";
}

// Of an exception that nobody expected, on any thread. A core dump is of use for our faults only.
[[noreturn]] void EndInWords() {
  try {
    if (const std::exception_ptr current = std::current_exception()) {
      std::rethrow_exception(current);
    }
  } catch (const std::exception& error) {
    const std::string shortage = ShortageIn(error);
    const std::string cause = shortage.empty() ? error.what() : shortage;
    PrintToStderr("FATAL", "gneiss: the process ends: " + PrintableText(cause) + "\n");
    if (!shortage.empty()) std::_Exit(EXIT_FAILURE);
  } catch (...) {
    PrintToStderr("FATAL", "gneiss: the process ends for an unknown reason\n");
  }
  std::abort();
}

// A file of the data could get the number of a standard stream that is closed (`gneiss >&-`), and
// the log would be written into it.
void OpenStandardStreams() {
  int file = 0;
  do file = ::open("/dev/null", O_RDWR);
  while (file >= 0 && file <= STDERR_FILENO);
  if (file >= 0) ::close(file);
}

// What would end the process at once is an error of a write instead: the reader of the log is gone,
// as `tee` is after Ctrl-C, or a file has grown to the limit (ulimit -f).
void HearOfFailedWrites() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

// `kill -3` asks a JVM for a dump of its threads, and it goes on.
void OutliveRequestsForDumps() { std::signal(SIGQUIT, SIG_IGN); }

}  // namespace
}  // namespace gneiss::server

int main(int argc, char** argv) {
  gneiss::server::BecomeToolIfAsked(argc, argv);
  ::mallopt(M_ARENA_MAX, gneiss::server::MallocArenas());
  ::mallopt(M_MMAP_THRESHOLD, gneiss::server::kMallocKeptBytes);
  ::mallopt(M_TRIM_THRESHOLD, gneiss::server::kMallocKeptBytes);
  std::set_terminate(&gneiss::server::EndInWords);
  gneiss::server::OpenStandardStreams();
  gneiss::server::HearOfFailedWrites();
  gneiss::server::OutliveRequestsForDumps();
  return gneiss::server::Main(argc, argv);
}
