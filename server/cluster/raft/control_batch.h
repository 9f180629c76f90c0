// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>

#include <glog/logging.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/wire/writer.h"

namespace gneiss::server {

// A batch with one of KRaft's control records, in version 0.
template <class Message>
std::string BuildRaftControlBatch(records::ControlType type, const Message& message, Offset offset,
                                  LeaderEpoch epoch, TimestampMs timestamp) {
  wire::Writer key;
  key.WriteInt16(0);
  key.WriteInt16(std::to_underlying(type));
  wire::Writer value;
  CHECK(message.Encode(value, 0));
  records::BatchBuilder builder({.base_offset = offset, .leader_epoch = epoch, .is_control = true});
  builder.Add(key.TakeString(), value.TakeString(), timestamp);
  Result<std::string> batch = builder.Build();
  CHECK(batch);
  return std::move(*batch);
}

}  // namespace gneiss::server
