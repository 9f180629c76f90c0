// SPDX-License-Identifier: Apache-2.0
#include "server/commands/snapshot_command.h"

#include <filesystem>
#include <iostream>
#include <system_error>
#include <utility>

#include "engine/api/bucket.h"
#include "engine/format/format.h"
#include "engine/snapshot/directory_copy.h"
#include "server/admin/pages.h"
#include "server/broker/data_at_start.h"
#include "server/commands/stop_request.h"
#include "server/net/http/control_client.h"
#include "server/net/http/http_json.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {
namespace {

bool HasSnapshot(const std::filesystem::path& directory) {
  std::error_code error;
  return std::filesystem::exists(directory / engine::format::kFormatFile, error);
}

}  // namespace

Result<std::string> ReadSnapshotResponse(HttpResponse response, const std::string& target) {
  if (response.status != 200) {
    std::string detail = ErrorIn(response.body);
    if (detail.contains(std::make_error_code(std::errc::read_only_file_system).message())) {
      detail +=
          "; a systemd service writes only to its data directory and its ReadWritePaths "
          "(docs/operations.md)";
    }
    return Fail(Errc::kStorage, std::move(detail));
  }
  if (HasSnapshot(target)) return std::move(response.body);
  return Fail(Errc::kStorage,
              "the snapshot is not in this process's " + target +
                  ", but in the broker's own, where it may be gone when the service stops or the "
                  "container is replaced. Choose a directory that both see, or run the command in "
                  "the container");
}

Result<std::string> TakeSnapshotOf(BrokerConfig config, const std::string& to) {
  // The broker's own working directory may be another one.
  std::error_code error;
  std::string target = std::filesystem::absolute(to, error).lexically_normal().string();
  if (error) return Fail(Errc::kInvalidArgument, "--to=" + to + ": " + error.message());
  if (target.size() > 1 && target.ends_with('/')) target.pop_back();
  // A broker that sees another directory there would not refuse it.
  if (HasSnapshot(target)) return Fail(Errc::kAlreadyExists, target + " exists already.");
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  if (std::filesystem::exists(found.metadata_dir / engine::kRemoteOwnerFile, error))
    std::cerr << "gneiss: the snapshot has no tiered records; it reads them from the bucket until "
                 "they expire there\n";
  Result<HttpResponse> answer =
      AskBroker(found.metadata_dir, "POST", "/snapshot?to=" + EncodeForQuery(target));
  if (answer) return ReadSnapshotResponse(std::move(*answer), target);
  if (answer.error().code != Errc::kNotFound) return std::unexpected(std::move(answer.error()));
  const StopRequest stop;
  GNEISS_ASSIGN_OR_RETURN(const engine::SnapshotReport report,
                          engine::CopyDataDirectories({.data_dirs = config.log_dirs,
                                                       .metadata_dir = found.metadata_dir,
                                                       .is_interrupted = &StopRequest::IsMade},
                                                      target));
  return SnapshotJson(report);
}

}  // namespace gneiss::server
