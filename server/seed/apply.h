// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "server/internal_client/internal_client.h"
#include "server/metadata/metadata_image.h"
#include "server/net/dispatch/broker.h"
#include "server/seed/format/seed.h"

// The steps of applying a seed, in order. They send Kafka requests to the broker's own handlers, so
// a seed is validated as a client's requests are. They block. Threads: not an event loop.
namespace gneiss::seed {

struct Target {
  const server::Broker& broker;
  server::InternalClient& client;
};

// Also creates the topics that only records name.
Status CreateTopics(const Seed& seed, const Target& target);
// Turns off the checks of new records in the topics with `restore`.
Status SuspendRecordChecks(const Seed& seed, const Target& target);
Status RegisterSchemas(const Seed& seed, const Target& target);
// Replaces the keys and values that have a schema by what a serializer would write.
Status SerializeRecords(Seed& seed, const std::string& schemas_topic, const Target& target);
Status ProduceRecords(std::span<const Record> entries, const Target& target);
// `before` has the configs from before SuspendRecordChecks.
Status ResumeRecordChecks(const Seed& seed, const server::MetadataImage& before,
                          const Target& target);
Status CommitOffsets(const Seed& seed, const Target& target);

// Fails if the topic, or the partition that the entry names, does not exist.
Result<std::int32_t> PartitionCount(const Target& target, const Source& entry,
                                    const std::string& topic,
                                    std::optional<std::int32_t> partition);

// The response's message, or else the name of its error code.
std::string ErrorText(std::int16_t code, const std::optional<std::string>& message = std::nullopt);

}  // namespace gneiss::seed
