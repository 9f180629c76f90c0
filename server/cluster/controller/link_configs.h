// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_source.h"
#include "server/metadata/topic_link.h"

namespace gneiss::server {

bool HasLinkAliases(const MetadataImage& image, const std::string& topic);

// Sets the link aliases of `topic` to what `configs` has, and deletes those that it lacks.
protocol::IncrementalAlterConfigsRequest LinkAliasRequest(const std::string& topic,
                                                          const ConfigMap& configs);

// LinkConfigs writes gneiss.upstream and gneiss.upstream.source in the broker's own name: as topic
// configs, or as their aliases (see LinkAlias) where the controller does not know them.
// Threads: any loop. It must outlive its calls.
class LinkConfigs {
 public:
  LinkConfigs(Controller& controller, const MetadataSource& metadata)
      : controller_(controller), metadata_(metadata) {}

  // For topics with link configs. None of them ever exists without its link.
  boost::asio::awaitable<protocol::CreateTopicsResponse> CreateTopics(
      protocol::CreateTopicsRequest request) const;

  boost::asio::awaitable<Checked<void>> SetMode(std::string topic, UpstreamMode mode) const;
  boost::asio::awaitable<Checked<void>> SetSource(const std::string& cache,
                                                  const UpstreamSource& source) const;

  // Aliases outlive their topic. They must be deleted before a local topic takes the name.
  bool HasStaleAliases(const std::string& topic) const;
  boost::asio::awaitable<Checked<void>> DeleteAliases(const std::string& topic) const;

 private:
  boost::asio::awaitable<Checked<void>> Alter(
      protocol::IncrementalAlterConfigsRequest request) const;

  Controller& controller_;
  const MetadataSource& metadata_;
};

}  // namespace gneiss::server
