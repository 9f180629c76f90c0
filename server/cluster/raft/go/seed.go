// SPDX-License-Identifier: Apache-2.0

package main

import (
	"math/rand"
	"sync"
	_ "unsafe" // for go:linkname
)

// The library's private source of election timeouts. Only simulations touch it.
//
//go:linkname globalRand go.etcd.io/etcd/raft.globalRand
var globalRand *struct {
	mu   sync.Mutex
	rand *rand.Rand
}

func seedElectionTimeouts(seed int64) {
	globalRand.mu.Lock()
	defer globalRand.mu.Unlock()
	globalRand.rand.Seed(seed)
}
