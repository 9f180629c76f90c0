// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>

#include "server/tools/cluster.h"
#include "server/tools/producer/producer_state.h"

namespace gneiss::tools::producer {

// TransactionClient makes a producer's calls to its transaction coordinator. Each is retried for
// max.block.ms, and then throws Failure. Threads: one.
class TransactionClient {
 public:
  // Gets a producer id and epoch, which fences earlier producers with this transactional.id.
  explicit TransactionClient(const ClientConfig& config);

  const Sequence& initial_sequence() const { return initial_; }

  // The first partition begins a transaction.
  void AddPartition(const std::string& topic, std::size_t partition);
  void Commit();

 private:
  template <class Response, class Request>
  Response Call(const Request& request, std::int16_t version_max);

  Cluster cluster_;
  const std::string id_;
  Sequence initial_;
  std::set<std::size_t> partitions_;
};

}  // namespace gneiss::tools::producer
