// SPDX-License-Identifier: Apache-2.0

package check

import (
	"strings"
	"testing"
)

func committed(record Record, call, expected int64) *Write {
	return &Write{Span: Span{call, call + 5}, Record: record, Outcome: Committed, Expected: &expected,
		Ended: call + 5, Stable: call + 5, Due: 100}
}

// Passes every checker: a record, a tombstone, a new record, and a conflict.
func good() *Key {
	a, b, c := Record{"a", 0, false}, Record{"b", 1, true}, Record{"c", 2, false}
	refused := committed(Record{"d", -1, false}, 40, 0)
	refused.Outcome = Conflict
	return &Key{
		Writes: []*Write{committed(a, 10, -1), committed(b, 20, 0), committed(c, 30, -1), refused},
		Log:    []Record{a, b, c},
		Reads:  []Read{{Span{26, 27}, []Record{a, b}}, {Span{36, 37}, []Record{a, b, c}}},
		Fired:  []Fired{{"c", 2, 100}, {"c", 2, 101}},
		Jobs: []Job{
			{Offset: 0, Deliveries: []Delivery{{Span{1, 2}, Never}, {Span{3, 4}, 5}}},
			{Offset: 1, Deliveries: []Delivery{{Span{1, 6}, 7}}},
		},
	}
}

// An empty verdict means that the changed history must pass.
func expect(t *testing.T, checker func(*Key) error, verdict string, change func(*Key)) {
	t.Helper()
	k := good()
	change(k)
	if err := checker(k); (err == nil) != (verdict == "") || err != nil && !strings.Contains(err.Error(), verdict) {
		t.Errorf("got %v, want %q", err, verdict)
	}
}

func TestFinalLog(t *testing.T) {
	expect(t, Linearizable, "", func(k *Key) { *k.Writes[2].Expected = 1 })
	expect(t, Linearizable, "against its condition", func(k *Key) { *k.Writes[2].Expected = 0 })
	expect(t, Linearizable, "against its condition", func(k *Key) { *k.Writes[1].Expected = -1 })
	expect(t, Linearizable, "against its condition", func(k *Key) { k.Writes[0].Transaction, k.Writes[1].Transaction = "t", "t" })
	expect(t, Linearizable, "lost", func(k *Key) { k.Log = k.Log[:2] })
	expect(t, Linearizable, "lost", func(k *Key) { k.Log[2].Offset++ })
	expect(t, Linearizable, "extra", func(k *Key) { k.Writes[2].Outcome = Aborted })
	for _, id := range []string{"c", "d", "foreign"} {
		expect(t, Linearizable, "extra", func(k *Key) { k.Log = append(k.Log, Record{id, 3, false}) })
	}
}

func TestReads(t *testing.T) {
	expect(t, Linearizable, "prefix", func(k *Key) { k.Reads[1].Records = k.Log[1:] })
	expect(t, Linearizable, "linearizable", func(k *Key) { k.Reads[0].Records = k.Log })
	expect(t, Linearizable, "linearizable", func(k *Key) { k.Reads[1].Records = k.Log[:2] })
	// A commit that was acknowledged counts, wherever the last stable offset is.
	for ended, verdict := range map[int64]string{35: "linearizable", 38: ""} {
		expect(t, Linearizable, verdict, func(k *Key) {
			k.Reads[1].Records, k.Writes[2].Ended, k.Writes[2].Stable = k.Log[:2], ended, 50
		})
	}
	expect(t, Linearizable, "linearizable", func(k *Key) {
		k.Reads[0].Span, k.Writes[2].Ended, k.Writes[2].Stable = Span{38, 39}, 50, 50
	})
}

func TestConflictNeedsACause(t *testing.T) {
	for stable, verdict := range map[int64]string{39: "linearizable", 41: ""} {
		expect(t, Linearizable, verdict, func(k *Key) {
			*k.Writes[3].Expected = 2
			k.Writes = append(k.Writes, &Write{Span: Span{36, 37}, Outcome: Aborted, Transaction: "t", Stable: stable})
		})
	}
}

func TestTimers(t *testing.T) {
	expect(t, Timers, "early", func(k *Key) { k.Fired[1].Time = 99 })
	expect(t, Timers, "lost", func(k *Key) { k.Fired = nil })
	expect(t, Timers, "source", func(k *Key) { k.Fired[1].SourceOffset = 0 })
	expect(t, Timers, "never set", func(k *Key) { k.Writes[2].Outcome = Aborted })
	expect(t, Timers, "cancelled", func(k *Key) { k.Fired[0] = Fired{"a", 0, 100} })
	expect(t, Timers, "", func(k *Key) { k.Fired[0], k.Writes[0].Due = Fired{"a", 0, 100}, 24 })
}

func TestOrder(t *testing.T) {
	expect(t, Order, "overtook", func(k *Key) { k.Jobs[1].Deliveries[0].Return = 4 })
	expect(t, Order, "overtook", func(k *Key) { k.Jobs[0].Deliveries[0].Span = Span{8, 9} })
	expect(t, Order, "overtook", func(k *Key) { k.Jobs[0].Deliveries = nil })
	expect(t, Order, "", func(k *Key) { k.Jobs[0] = Job{LastDeliveryLost: true} })
}
