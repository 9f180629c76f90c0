// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "server/base/loops/work_queue.h"
#include "server/security/tls_stream.h"

namespace gneiss::server {

// Runs TlsStream::Handshake in the login queue, where listeners take turns and begun handshakes
// come first. kShuttingDown if the client has left. Meanwhile nobody else may use `tls` or close
// its socket.
asio::awaitable<Status> StepHandshake(WorkQueue& logins, TlsStream& tls, std::string listener,
                                      std::shared_ptr<const ClientPresence> client);

}  // namespace gneiss::server
