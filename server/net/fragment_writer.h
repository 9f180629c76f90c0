// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>

#include "protocol/base/fragment.h"
#include "protocol/base/result.h"
#include "server/security/tls_stream.h"

// Moves the start of a connection's output to its socket in the cheapest way:
//
//   large batches in files   spliced: the socket refers to the page cache, nothing is copied
//   small slices             gathered into one buffer of the thread
//   everything else          sendmsg from where it is
//
// Both functions return how many bytes they have taken, and fail with kStorage rather than send
// from a file that has lost pages. REQUIRES: `output` is not empty. Threads: any.
namespace gneiss::server {

// `bytes`: of all of `output`. kWouldBlock when the non-blocking socket takes nothing,
// kShuttingDown when it is broken.
Result<std::size_t> WriteFragments(int socket, const std::deque<Fragment>& output,
                                   std::size_t bytes, std::size_t offer_max);

// The caller flushes `tls`.
Result<std::size_t> EncryptFragments(TlsStream& tls, const std::deque<Fragment>& output,
                                     std::size_t offer_max);

std::unexpected<Error> LostPagesError();

}  // namespace gneiss::server
