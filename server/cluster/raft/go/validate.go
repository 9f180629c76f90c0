// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"math"

	pb "go.etcd.io/etcd/raft/raftpb"
)

const (
	termMax = math.MaxInt32 // a term is a leader epoch
	// An entry takes at least 6 bytes in a message that the library made.
	messageFieldsMax = messageBytesMax / 4
)

// hasBoundedFields limits what decoding allocates: two bytes can stand for a whole entry.
func hasBoundedFields(data []byte) bool {
	const varint, lengthDelimited = 0, 2
	for count := 0; len(data) > 0; count++ {
		value, size := binary.Uvarint(data[1:])
		if count == messageFieldsMax || data[0] >= 0x80 || size <= 0 {
			return false
		}
		wireType := data[0] & 7
		data = data[1+size:]
		if wireType == lengthDelimited && value <= uint64(len(data)) {
			data = data[value:]
		} else if wireType != varint {
			return false
		}
	}
	return true
}

func decodeMessage(data []byte, m *pb.Message) (ok bool) {
	defer func() { _ = recover() }() // older generated decoders panic on some lengths
	if !hasBoundedFields(data) || m.Unmarshal(data) != nil {
		return false
	}
	for _, entry := range m.Entries {
		isChange := entry.Type == pb.EntryConfChange && new(pb.ConfChange).Unmarshal(entry.Data) == nil
		if entry.Type != pb.EntryNormal && !isChange {
			return false
		}
	}
	return true
}

// isConsistent reports whether a correct peer could have sent m. The library assumes so.
func isConsistent(m pb.Message, term, lastIndex uint64) bool {
	if m.Term == 0 || m.Term > termMax || m.Index > math.MaxInt64 {
		return false // term 0 marks the library's local messages
	}
	switch m.Type {
	case pb.MsgApp:
		return entriesFollow(m)
	case pb.MsgAppResp:
		return m.Term != term || m.Index <= lastIndex
	case pb.MsgSnap:
		return m.Snapshot.Metadata.Term <= m.Term
	case pb.MsgHeartbeat, pb.MsgHeartbeatResp:
		return len(m.Context) == 0
	case pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgTimeoutNow:
		return true
	}
	return false
}

// Every log starts with a snapshot, so the entry before the first one has a term.
func entriesFollow(m pb.Message) bool {
	index, term := m.Index, m.LogTerm
	for _, entry := range m.Entries {
		if entry.Index != index+1 || entry.Term < term {
			return false
		}
		index, term = entry.Index, entry.Term
	}
	return m.LogTerm > 0 && term <= m.Term
}
