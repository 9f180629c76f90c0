// SPDX-License-Identifier: Apache-2.0

package main

import (
	"io"
	"log"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

const (
	messageBytesMax     = 1 << 20
	inflightMessagesMax = 4
	heartbeatsPerLease  = 5
	entryHeaderSize     = 9 // term:u64 is_membership:u8
)

type node struct {
	id            uint64
	electionTicks int
	storage       *raft.MemoryStorage
	raw           *raft.RawNode
	ready         raft.Ready

	// Arguments that commandMember and commandEntry collect for the command after them.
	voters, learners []uint64
	entries          []*pb.Entry
}

// quietLogger discards all but panics, and never exits the process.
type quietLogger struct{ *raft.DefaultLogger }

func (l quietLogger) Fatal(v ...interface{})                 { l.Panic(v...) }
func (l quietLogger) Fatalf(format string, v ...interface{}) { l.Panicf(format, v...) }
func (l quietLogger) Infof(string, ...interface{})           {}

var logger = quietLogger{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}}

func init() { raft.SetLogger(logger) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func take[T any](value *T) (taken T) {
	taken, *value = *value, taken
	return taken
}

func word(data []byte, position int) uint64 { return order.Uint64(data[8*position:]) }

func flag(value bool) uint64 {
	if value {
		return 1
	}
	return 0
}

func (n *node) execute(c item, out *output) {
	switch c.kind {
	case commandMember:
		if c.b != 0 {
			n.voters = append(n.voters, c.a)
		} else {
			n.learners = append(n.learners, c.a)
		}
	case commandEntry:
		n.entries = append(n.entries, decodeEntry(c.a, c.data))
	case commandStart:
		n.start(c.a, int(c.b), c.data)
	case commandTick:
		n.raw.Tick()
	case commandExpireLease:
		for i := 0; i < n.electionTicks; i++ {
			n.raw.TickQuiesced()
		}
	case commandCampaign:
		check(n.raw.Campaign())
	case commandStep:
		m := &pb.Message{}
		if decodeMessage(c.data, m) && m.GetFrom() == c.a && m.GetType() != pb.MsgSnap {
			n.step(m, out)
		}
	case commandStepSnapshot:
		n.step(&pb.Message{Type: new(pb.MsgSnap), From: new(c.a), To: new(n.id), Term: new(c.b), Snapshot: n.snapshot(c.data)}, out)
	case commandPropose:
		check(n.raw.Step(&pb.Message{Type: new(pb.MsgProp), From: new(n.id), Entries: take(&n.entries)}))
	case commandReady:
		n.takeReady(out)
	case commandApplyChange:
		n.raw.ApplyConfChange(&pb.ConfChange{NodeId: new(c.a), Type: new(pb.ConfChangeType(c.b))})
	case commandAdvance:
		n.advance()
	case commandCompact:
		must(n.storage.CreateSnapshot(c.a, n.takeMembers(), nil))
		if c.b >= must(n.storage.FirstIndex()) {
			check(n.storage.Compact(c.b))
		}
	case commandReportUnreachable:
		n.raw.ReportUnreachable(c.a)
	case commandReportSnapshot:
		n.raw.ReportSnapshot(c.a, raft.SnapshotStatus(c.b))
	case commandTransferLeadership:
		n.raw.TransferLeader(c.a)
	case commandSeed:
		seedElectionTimeouts(c.a)
	default:
		panic("unknown command")
	}
}

// A membership entry carries the caller's data as its context. The caller derives the change.
func decodeEntry(index uint64, data []byte) *pb.Entry {
	entry := &pb.Entry{Index: new(index), Term: new(word(data, 0))}
	if payload := data[entryHeaderSize:]; data[entryHeaderSize-1] == 0 {
		entry.Data = append(entry.Data, payload...)
	} else {
		entry.Type = new(pb.EntryConfChange)
		entry.Data = must(proto.Marshal(&pb.ConfChange{Context: payload}))
	}
	return entry
}

func addEntries(out *output, kind byte, entries []*pb.Entry) {
	for _, entry := range entries {
		payload, isMembership := entry.Data, entry.GetType() == pb.EntryConfChange
		if isMembership {
			var change pb.ConfChange
			check(proto.Unmarshal(entry.Data, &change))
			payload = change.Context
		}
		out.add(kind, entry.GetIndex(), 0, append(order.AppendUint64(nil, entry.GetTerm()), byte(flag(isMembership))), payload)
	}
}

func (n *node) takeMembers() *pb.ConfState {
	return &pb.ConfState{Voters: take(&n.voters), Learners: take(&n.learners)}
}

func (n *node) snapshot(words []byte) *pb.Snapshot {
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(word(words, 0)), Term: new(word(words, 1)), ConfState: n.takeMembers()}}
}

func (n *node) start(id uint64, electionTicks int, words []byte) {
	n.id, n.electionTicks, n.storage = id, electionTicks, raft.NewMemoryStorage()
	if snapshot := n.snapshot(words); !raft.IsEmptySnap(snapshot) {
		check(n.storage.ApplySnapshot(snapshot))
	}
	check(n.storage.Append(take(&n.entries)))
	check(n.storage.SetHardState(&pb.HardState{Term: new(word(words, 2)), Vote: new(word(words, 3)), Commit: new(word(words, 4))}))
	heartbeatTicks := 1
	if electionTicks >= 2*heartbeatsPerLease {
		heartbeatTicks = 2
	}
	n.raw = must(raft.NewRawNode(&raft.Config{
		ID:                        id,
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   n.storage,
		MaxSizePerMsg:             messageBytesMax,
		MaxInflightMsgs:           inflightMessagesMax,
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		Logger:                    logger,
	}))
}

// step requires that all that is committed was applied, so that the storage has the whole log.
func (n *node) step(m *pb.Message, out *output) {
	if n.raw.HasReady() {
		panic("a message was stepped before the previous Ready was handled")
	}
	term, lastIndex := n.raw.BasicStatus().GetTerm(), must(n.storage.LastIndex())
	if m.GetTo() != n.id || m.GetFrom() == n.id || !isConsistent(m, term, lastIndex) {
		return
	}
	// A heartbeat commits only what this node has acknowledged.
	if m.GetType() == pb.MsgHeartbeat && m.GetTerm() >= term && m.GetCommit() > lastIndex {
		out.add(outputLostWrites, 0, 0)
		return
	}
	_ = n.raw.Step(m) // fails for a response from a node that is not a member
}

func (n *node) takeReady(out *output) {
	n.ready = n.raw.Ready()
	if n.ready.MustSync {
		out.add(outputMustSync, 0, 0)
	}
	if state := n.ready.HardState; !raft.IsEmptyHardState(state) {
		out.add(outputHardState, state.GetTerm(), state.GetVote(), order.AppendUint64(nil, state.GetCommit()))
	}
	if !raft.IsEmptySnap(n.ready.Snapshot) {
		out.add(outputInstallSnapshot, 0, 0)
	}
	addEntries(out, outputEntry, n.ready.Entries)
	addEntries(out, outputCommitted, n.ready.CommittedEntries)
	for _, m := range n.ready.Messages {
		if m.GetType() == pb.MsgSnap {
			out.add(outputSendSnapshot, m.GetTo(), 0)
		} else {
			out.add(outputMessage, m.GetTo(), 0, must(proto.Marshal(m)))
		}
	}
}

func (n *node) advance() {
	ready := take(&n.ready)
	if !raft.IsEmptySnap(ready.Snapshot) {
		check(n.storage.ApplySnapshot(ready.Snapshot))
	}
	check(n.storage.Append(ready.Entries))
	n.raw.Advance(ready)
}

func (n *node) describe(out *output) {
	if n.raw == nil {
		return
	}
	status := n.raw.BasicStatus()
	out.add(outputLeader, status.Lead, status.GetTerm())
	out.add(outputState, must(n.storage.LastIndex()), flag(n.raw.HasReady()))
	if status.RaftState == raft.StateLeader {
		n.raw.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
			out.add(outputProgress, id, progress.Match)
		})
	}
}
