// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/commands/bucket_command.h"
#include "server/commands/set_aside_command.h"
#include "server/metadata/scram_credential.h"
#include "server/metadata/topic_config.h"
#include "server/remote/restore.h"

namespace gneiss::server {

// What `gneiss` was asked to do. The flags themselves stay in flags.cc.
struct CommandLine {
  enum class Command {
    kRun,
    kContainer,
    kHealth,
    kSnapshot,
    kFlush,
    kRepair,
    kSetAside,
    kBackup,
    kExportMetadata,
    kPrintApiTable
  };

  Command command = Command::kRun;
  bool only_checks = false;  // check-config: the node of kRun or kContainer is not started
  // Kafka's property names: the file of --config, overridden by --set, overridden by the flags.
  ConfigMap properties;
  std::vector<ScramUser> scram_users;  // of --add_scram
  std::string first_cluster_id;        // of a container's variables; empty: any
  bool names_listeners = false;        // by a flag or --set, not by the file
  int event_loops = 0;                 // 0: not given
  std::string health_address;          // of --address; empty: the first listener
  std::string http_address;            // host:port; empty: no HTTP over TCP
  std::string snapshot_to;             // of snapshot and export-metadata
  std::string repair_store;            // of repair: "store-00"; empty: all
  bool dry_run = false;                // of repair
  std::string from;         // run on a throw-away copy of this; empty: on the data itself
  std::string scratch_dir;  // where the copy is made; empty: beside the original
  std::string seed;         // a seed file or a directory of them; empty: none
  bool join = false;        // first take the data into the cluster
  bool standalone = false;  // or out of it
  std::optional<remote::RestoreOptions> restore;
  bool found = false;                             // first bootstrap a quorum from existing metadata
  std::vector<std::filesystem::path> found_from;  // directories of Kafka's controllers
  bool as_kafka = false;                          // say that it has started in Kafka's words
  SetAsideArguments set_aside;
  BucketArguments backup;
};

// Parses `gneiss [run|health|snapshot|repair] [server.properties] FLAGS`, in any order. An error is
// one sentence. Help and version end the process here.
// `notes` gets warnings, as whole lines.
Result<CommandLine> ParseCommandLine(int argc, char** argv, std::ostream& notes);

}  // namespace gneiss::server
