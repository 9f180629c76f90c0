// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>

#include <glog/logging.h>

#include "engine/api/quorum_store.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

// ON DISK: the values of the quorum store. None depends on the Raft library's own encodings.
namespace gneiss::server {

// Identifies a directory, not a node: 32 bits of the directory id, then the node id. Never 0.
using RaftId = std::uint64_t;
RaftId MakeRaftId(std::int32_t node_id, const Uuid& directory_id);
template <class Node>
RaftId RaftIdOf(const Node& node) {
  return MakeRaftId(node.node_id, node.directory_id);
}
inline std::int32_t NodeIdOf(RaftId id) { return static_cast<std::int32_t>(id & 0xffff'ffff); }

// version:i16, then the message.
template <class Message>
SharedBytes EncodeRaftData(const Message& message) {
  wire::Writer out;
  out.WriteInt16(Message::kMaxVersion);
  const Status encoded = message.Encode(out, Message::kMaxVersion);
  CHECK(encoded) << encoded.error().detail;
  return SharedBytes::Own(out.TakeString());
}

template <class Message>
Result<Message> DecodeRaftData(const SharedBytes& bytes) {
  wire::Reader in(bytes);
  const std::int16_t version = in.ReadInt16();
  return Message::Decode(in, version);
}

SharedBytes EncodeRaftWords(std::initializer_list<std::uint64_t> words);

// term:u64 vote:u64 commit:u64
struct RaftHardState {
  std::uint64_t term = 0;
  RaftId vote = 0;
  std::uint64_t commit = 0;

  SharedBytes Encode() const { return EncodeRaftWords({term, vote, commit}); }
  static Result<RaftHardState> Decode(const SharedBytes& bytes);
};

// term:u64 is_membership:u8 payload
struct RaftEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  bool is_membership = false;
  SharedBytes payload{};  // a RaftMembership, a record batch, or nothing

  SharedBytes Encode() const;
  static Result<RaftEntry> Decode(const engine::QuorumEntry& stored);
};

}  // namespace gneiss::server
