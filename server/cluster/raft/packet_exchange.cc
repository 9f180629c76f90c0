// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/packet_exchange.h"

#include <algorithm>

#include <glog/logging.h>

#include "protocol/messages/gneiss/raft_snapshot_metadata.h"

namespace gneiss::server {
namespace {

constexpr int kSnapshotIdleTicksMax = 30;
constexpr std::int64_t kRaftSnapshotBytesMax = std::int64_t{2} << 30;

}  // namespace

Status PacketExchange::Receive(const RaftPacket& packet) {
  // Otherwise it is a hello, or meant for an earlier directory of this node.
  if (static_cast<RaftId>(packet.recipient) != replica_.node().id()) return {};
  const RaftId from = RaftIdOf(packet.sender);
  OnAcknowledged(from, packet.snapshot_position);
  for (const SharedBytes& message : packet.messages) {
    GNEISS_RETURN_IF_ERROR(replica_.Step(from, message));
  }
  for (const auto& chunk : packet.snapshot_chunks)
    GNEISS_RETURN_IF_ERROR(ReceiveChunk(from, chunk));
  return {};
}

void PacketExchange::Tick() {
  if (download_ && ++download_->idle_ticks > kSnapshotIdleTicksMax) download_.reset();
  for (auto it = uploads_.begin(); it != uploads_.end();) {
    auto& [to, upload] = *it++;
    if (++upload.idle_ticks > kSnapshotIdleTicksMax) EndUpload(to, SnapshotOutcome::kFailed);
  }
}

void PacketExchange::OnUnreachable(RaftId id) {
  replica_.node().ReportUnreachable(id);
  EndUpload(id, SnapshotOutcome::kFailed);
}

std::map<RaftId, RaftPacket> PacketExchange::TakePackets() {
  const RaftNode& node = replica_.node();
  if (!node.is_leader()) uploads_.clear();
  for (auto& [to, message] : replica_.TakeOutgoing()) {
    if (message) {
      packets_[to].messages.push_back(std::move(*message));
    } else if (node.is_leader()) {
      uploads_[to] = {.snapshot = replica_.log().stored_snapshot(), .term = node.term()};
      SendChunk(to, uploads_[to]);
    }
  }
  for (auto& [to, packet] : packets_) packet.recipient = static_cast<std::int64_t>(to);
  return std::exchange(packets_, {});
}

void PacketExchange::SendChunk(RaftId to, Upload& upload) {
  const SharedBytes& data = upload.snapshot.data;
  const std::size_t size = std::min(chunk_bytes_, data.size() - upload.sent_bytes);
  packets_[to].snapshot_chunks.push_back({.term = static_cast<std::int64_t>(upload.term),
                                          .metadata = upload.snapshot.metadata,
                                          .position = static_cast<std::int64_t>(upload.sent_bytes),
                                          .data = data.Slice(upload.sent_bytes, size)});
  upload.sent_bytes += size;
  upload.idle_ticks = 0;
}

void PacketExchange::OnAcknowledged(RaftId from, std::int64_t position) {
  const auto found = uploads_.find(from);
  if (found == uploads_.end() || std::cmp_not_equal(position, found->second.sent_bytes)) return;
  Upload& upload = found->second;
  if (upload.sent_bytes < upload.snapshot.data.size()) {
    SendChunk(from, upload);
  } else {
    EndUpload(from, SnapshotOutcome::kSent);
  }
}

void PacketExchange::EndUpload(RaftId to, SnapshotOutcome outcome) {
  if (uploads_.erase(to) > 0) replica_.node().ReportSnapshot(to, outcome);
}

Status PacketExchange::ReceiveChunk(RaftId from, const RaftPacket::SnapshotChunk& chunk) {
  const auto metadata = DecodeRaftData<protocol::RaftSnapshotMetadata>(chunk.metadata);
  if (!metadata || metadata->size > kRaftSnapshotBytesMax) return {};
  if (std::cmp_less(chunk.term, replica_.node().term())) return {};
  if (chunk.position == 0) {
    download_ = Download{.from = from, .metadata = SharedBytes::CopyOf(chunk.metadata.view())};
  }
  if (!download_ || download_->from != from || download_->metadata != chunk.metadata ||
      chunk.position != std::ssize(download_->data)) {
    return {};
  }
  download_->data += chunk.data.text();
  download_->idle_ticks = 0;
  packets_[from].snapshot_position = std::ssize(download_->data);
  if (std::ssize(download_->data) < metadata->size) return {};

  Result<CommittedLog> snapshot =
      CommittedLog::FromSnapshot(download_->metadata, SharedBytes::Own(std::move(download_->data)));
  download_.reset();
  if (!snapshot) {
    LOG_EVERY_T(WARNING, 10) << "quorum: ignored a snapshot from node " << NodeIdOf(from) << ": "
                             << snapshot.error().detail;
    return {};
  }
  return replica_.StepSnapshot(from, static_cast<std::uint64_t>(chunk.term), std::move(*snapshot));
}

}  // namespace gneiss::server
