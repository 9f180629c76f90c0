// SPDX-License-Identifier: Apache-2.0
#include "server/commands/flush_command.h"

#include "engine/stores/offline_flush.h"
#include "server/broker/data_at_start.h"
#include "server/commands/data_owner.h"
#include "server/net/http/control_client.h"
#include "server/net/http/http_json.h"

namespace gneiss::server {

Status FlushBroker(BrokerConfig config) {
  GNEISS_ASSIGN_OR_RETURN(const engine::FoundData found, FindDataOf(config));
  const Result<HttpResponse> response = AskBroker(found.metadata_dir, "POST", "/flush");
  if (!response && response.error().code == Errc::kNotFound) {
    GNEISS_RETURN_IF_ERROR(BecomeOwnerOf(found.metadata_dir));
    return engine::FlushStoppedStores(config.log_dirs, found.metadata_dir);
  }
  if (!response) return std::unexpected(response.error());
  if (response->status == 200) return {};
  return Fail(Errc::kStorage, "The broker has not flushed: " + ErrorIn(response->body));
}

}  // namespace gneiss::server
