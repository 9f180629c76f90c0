// SPDX-License-Identifier: Apache-2.0

// Package main exports etcd's Raft library as one C function. It has no clock, file, socket or
// goroutine. Its only caller is raft_library.cc.
//
// Input and output are lists of items, big-endian: kind:u8 a:u64 b:u64 size:u32 data.
package main

// #include <stddef.h>
// #include <stdint.h>
import "C"

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"runtime/cgo"
	"runtime/debug"
	"unsafe"
)

// Commands, as RaftCommand in raft_library.h, which describes their arguments.
const (
	commandMember = iota
	commandEntry
	commandStart
	commandTick
	commandExpireLease
	commandCampaign
	commandStep
	commandStepSnapshot
	commandPropose
	commandReady
	commandApplyChange
	commandAdvance
	commandCompact
	commandReportUnreachable
	commandReportSnapshot
	commandTransferLeadership
	commandSeed
)

// Results, as RaftOutput in raft_library.h.
const (
	outputPanic = iota
	outputLostWrites
	outputMustSync
	outputHardState
	outputInstallSnapshot
	outputEntry
	outputMessage
	outputSendSnapshot
	outputCommitted
	outputLeader
	outputState
	outputProgress
)

const itemHeaderSize = 21

var order = binary.BigEndian

type item struct {
	kind byte
	a, b uint64
	data []byte // the caller's memory: valid during the call only
}

type output []byte

func (o *output) add(kind byte, a, b uint64, parts ...[]byte) {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	*o = order.AppendUint64(order.AppendUint64(append(*o, kind), a), b)
	*o = order.AppendUint32(*o, uint32(size))
	for _, part := range parts {
		*o = append(*o, part...)
	}
}

func init() {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(25) // also lowers the smallest heap goal, to 1 MB
}

// run turns a panic into an output, after which the caller discards the node.
func run(n *node, input []byte) (out output) {
	defer func() {
		if reason := recover(); reason != nil {
			out = nil
			out.add(outputPanic, 0, 0, []byte(fmt.Sprint(reason)))
		}
	}()
	out = make(output, 0, 256)
	for len(input) > 0 {
		end := itemHeaderSize + int(order.Uint32(input[17:]))
		n.execute(item{input[0], order.Uint64(input[1:]), order.Uint64(input[9:]), input[itemHeaderSize:end]}, &out)
		input = input[end:]
	}
	n.describe(&out)
	return out
}

// gneiss_raft_call_v1 creates a node if *handle is 0, and frees it if there is no input. The result
// is from malloc. The suffix changes with the meaning of any item.
//
//export gneiss_raft_call_v1
func gneiss_raft_call_v1(handle *C.uintptr_t, input unsafe.Pointer, size C.size_t, resultSize *C.size_t) unsafe.Pointer {
	if *handle == 0 {
		*handle = C.uintptr_t(cgo.NewHandle(&node{}))
	}
	if size == 0 {
		cgo.Handle(*handle).Delete()
		return nil
	}
	out := run(cgo.Handle(*handle).Value().(*node), unsafe.Slice((*byte)(input), size))
	*resultSize = C.size_t(len(out))
	return C.CBytes(out)
}

func main() {}
