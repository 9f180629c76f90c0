// SPDX-License-Identifier: Apache-2.0

package main

import (
	cryptorand "crypto/rand"
	"math/rand/v2"
)

// The library draws its election timeouts from crypto/rand. Only simulations replace that.
func seedElectionTimeouts(seed uint64) {
	var key [32]byte
	order.PutUint64(key[:], seed)
	cryptorand.Reader = rand.NewChaCha8(key)
}
