// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_codec.h"

#include <algorithm>

#include "protocol/base/big_endian.h"

namespace gneiss::server {

RaftId MakeRaftId(std::int32_t node_id, const Uuid& directory_id) {
  const RaftId high = std::max(1U, LoadBigEndian<std::uint32_t>(directory_id.bytes.data()));
  return high << 32 | static_cast<std::uint32_t>(node_id);
}

SharedBytes EncodeRaftWords(std::initializer_list<std::uint64_t> words) {
  wire::Writer out;
  for (const std::uint64_t word : words) out.WriteInt64(static_cast<std::int64_t>(word));
  return SharedBytes::Own(out.TakeString());
}

Result<RaftHardState> RaftHardState::Decode(const SharedBytes& bytes) {
  wire::Reader in(bytes);
  const RaftHardState state{.term = static_cast<std::uint64_t>(in.ReadInt64()),
                            .vote = static_cast<RaftId>(in.ReadInt64()),
                            .commit = static_cast<std::uint64_t>(in.ReadInt64())};
  GNEISS_RETURN_IF_ERROR(in.status());
  return state;
}

SharedBytes RaftEntry::Encode() const {
  wire::Writer out;
  out.WriteInt64(static_cast<std::int64_t>(term));
  out.WriteBool(is_membership);
  out.WriteRaw(payload.view());
  return SharedBytes::Own(out.TakeString());
}

Result<RaftEntry> RaftEntry::Decode(const engine::QuorumEntry& stored) {
  wire::Reader in(stored.bytes);
  RaftEntry entry{.index = stored.index,
                  .term = static_cast<std::uint64_t>(in.ReadInt64()),
                  .is_membership = in.ReadBool()};
  GNEISS_RETURN_IF_ERROR(in.status());
  entry.payload = stored.bytes.Slice(stored.bytes.size() - in.remaining(), in.remaining());
  return entry;
}

}  // namespace gneiss::server
