// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"oracle/check"
)

var arrived = map[string]int64{} // when a consumer of the target first got each timer

// Each key is written a few times and then left alone, so that its last timer must be delivered.
func setTimers(w *writer) {
	due := map[string]int64{}
	set := func(key string, millis int) *draft {
		d := &draft{key, check.Write{Due: (now()/1000 + int64(millis)) * 1000}}
		if w.oneIn(5) {
			d.Tombstone, d.Due = true, 0
		}
		if w.write(d); d.Outcome == check.Committed {
			due[key] = d.Due
		}
		return d
	}
	var generations [20]int
	for pause(w.random, 40) {
		slot := w.random.IntN(len(generations))
		key := fmt.Sprintf("%s-%d-%d", w.name, slot, generations[slot])
		// The longest outlast a failover, so that a deposed leader has timers that were cancelled.
		millis := w.random.IntN([]int{10, 100, 1000, 8000}[w.random.IntN(4)]) - 5
		last := set(key, millis)
		if millis < 5 && last.Outcome != check.Unknown {
			pause(w.random, 5)
			last = set(key, 100) // races with the broker's tombstone
		}
		if last.Outcome == check.Unknown || w.oneIn(3) {
			generations[slot]++
		}
	}
	for key := range due { // shortens the final wait
		for due[key] > now()+time.Second.Microseconds() {
			set(key, 0)
		}
	}
}

func sawFired(record *kgo.Record) {
	if id := header(record, "id"); arrived[id] == 0 {
		arrived[id] = now()
		succeeded("timers delivered", record.Partition, madeAt(id))
	} else {
		counts["timers repeated"]++
	}
}

// Waits until every key of the delay topic ends with a tombstone.
func collectTimers() {
	await(func() string {
		pending := map[string]int64{}
		for _, record := range readAll("timers") {
			if pending[string(record.Key)] = record.Offset; record.Value == nil {
				delete(pending, string(record.Key))
			}
		}
		for key := range pending {
			return "the timer " + key
		}
		return ""
	})
	for _, record := range readAll("target") {
		fired := check.Fired{ID: parse(record).ID, Time: record.Timestamp.UnixMicro()}
		source := fmt.Sprintf("timers-%d@%%d", record.Partition)
		_, err := fmt.Sscanf(header(record, "gneiss.delay.source"), source, &fired.SourceOffset)
		if err != nil || len(record.Headers) != 2 || record.Value == nil {
			log.Fatalf("WRONG: headers or value of %+v", record)
		}
		locked(func() {
			if at, ok := arrived[fired.ID]; ok {
				fired.Time = min(fired.Time, at)
			}
			k := history("timers", string(record.Key))
			k.Fired = append(k.Fired, fired)
		})
	}
}
