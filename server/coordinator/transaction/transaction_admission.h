// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// What a partition asks of the coordinator before it takes the first batch of a transaction, or
// offsets of a group that belong to one.
enum class Admission {
  kVerify,  // the client has added the partition itself
  kAdd,     // it joins the transaction here, and begins one if there is none (KIP-890)
};

}  // namespace gneiss::server
