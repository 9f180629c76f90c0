// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"math"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const (
	termMax = math.MaxInt32 // a term is a leader epoch
	// The library counts at least 4 bytes for an entry, and a leader adds few without data.
	messageFieldsMax = messageBytesMax / 4
)

// hasBoundedFields limits what decoding allocates: two bytes can stand for a whole entry.
func hasBoundedFields(data []byte) bool {
	const varint, lengthDelimited = 0, 2
	const lastField = 13 // the next one nests messages, which only the library's local ones do
	for count := 0; len(data) > 0; count++ {
		value, size := binary.Uvarint(data[1:])
		if count == messageFieldsMax || data[0]>>3 > lastField || size <= 0 {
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

func decodeMessage(data []byte, m *pb.Message) bool {
	decoder := proto.UnmarshalOptions{DiscardUnknown: true}
	if !hasBoundedFields(data) || decoder.Unmarshal(data, m) != nil {
		return false
	}
	for _, entry := range m.Entries {
		isChange := entry.GetType() == pb.EntryConfChange && decoder.Unmarshal(entry.Data, &pb.ConfChange{}) == nil
		if entry.GetType() != pb.EntryNormal && !isChange {
			return false
		}
	}
	return true
}

// isConsistent reports whether a correct peer could have sent m. The library assumes so.
func isConsistent(m *pb.Message, term, lastIndex uint64) bool {
	if m.GetTerm() == 0 || m.GetTerm() > termMax || m.GetIndex() > math.MaxInt64 {
		return false // term 0 marks the library's local messages
	}
	switch m.GetType() {
	case pb.MsgApp:
		return entriesFollow(m)
	case pb.MsgAppResp:
		return m.GetTerm() != term || m.GetIndex() <= lastIndex
	case pb.MsgSnap:
		return m.GetSnapshot().GetMetadata().GetTerm() <= m.GetTerm()
	case pb.MsgHeartbeat, pb.MsgHeartbeatResp:
		return len(m.Context) == 0
	case pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgTimeoutNow:
		return true
	}
	return false
}

// Every log starts with a snapshot, so the entry before the first one has a term.
func entriesFollow(m *pb.Message) bool {
	index, term := m.GetIndex(), m.GetLogTerm()
	for _, entry := range m.Entries {
		if entry.GetIndex() != index+1 || entry.GetTerm() < term {
			return false
		}
		index, term = entry.GetIndex(), entry.GetTerm()
	}
	return m.GetLogTerm() > 0 && term <= m.GetTerm()
}
