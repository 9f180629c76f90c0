// SPDX-License-Identifier: Apache-2.0

// Package check judges what clients saw of one key. Times are microseconds since the epoch.
package check

import (
	"fmt"
	"math"
	"slices"
)

const Never = math.MaxInt64

// A Span is the time from a request to its response. For a request to an isolated node, Call is
// when the isolation began: it may respond from any state since then.
type Span struct{ Call, Return int64 }

type Outcome string

const (
	Committed Outcome = "committed"
	Aborted   Outcome = "aborted"
	Conflict  Outcome = "conflict"
	Unknown   Outcome = "unknown"
)

// A Record as a read_committed consumer gets it. ID is a header, so tombstones have one too.
type Record struct {
	ID        string
	Offset    int64 // -1: not acknowledged
	Tombstone bool
}

type Write struct {
	Span
	Record
	Outcome     Outcome
	Expected    *int64
	Transaction string
	Retried     bool  // an earlier copy may have been stored and lost
	Ended       int64 // when the writer learnt the outcome
	Stable      int64 // by then the last stable offset had passed it, or it was lost
	Due         int64 // of a timer
}

type Read struct {
	Span
	Records []Record
}

// A Fired is a timer's record in the target.
type Fired struct {
	ID           string
	SourceOffset int64
	Time         int64 // the earlier of its timestamp and its arrival at a consumer
}

// A Delivery to a share consumer.
type Delivery struct {
	Span
	Finished int64 // the earliest time at which this delivery can have finished the record
}

type Job struct {
	Offset     int64
	Deliveries []Delivery
	// It is a dead letter by the delivery limit, and no consumer got that last delivery.
	LastDeliveryLost bool
}

type Key struct {
	Writes []*Write
	Reads  []Read
	Log    []Record // at the end
	Fired  []Fired
	Jobs   []Job // in offset order
}

func (k *Key) write(id string) int {
	return slices.IndexFunc(k.Writes, func(w *Write) bool { return w.ID == id })
}

func (w *Write) mayBeStored() bool { return w.Outcome == Committed || w.Outcome == Unknown }

// Log requires each committed record once, as it was acknowledged, and no refused or foreign one.
func Log(k *Key) error {
	seen := map[string]bool{}
	for _, record := range k.Log {
		i := k.write(record.ID)
		if i < 0 || seen[record.ID] || !k.Writes[i].mayBeStored() || k.Writes[i].Tombstone != record.Tombstone {
			return fmt.Errorf("extra record %+v", record)
		}
		seen[record.ID] = true
	}
	for _, w := range k.Writes {
		if w.Outcome == Committed && !slices.Contains(k.Log, w.Record) {
			return fmt.Errorf("lost record %+v", w.Record)
		}
	}
	return nil
}

// Timers requires that the writes were made one after another, and that all timers are done.
func Timers(k *Key) error {
	for _, fired := range k.Fired {
		i := k.write(fired.ID)
		if i < 0 || k.Writes[i].Tombstone || !k.Writes[i].mayBeStored() {
			return fmt.Errorf("never set: %+v", fired)
		}
		timer := k.Writes[i]
		if timer.Offset >= 0 && timer.Offset != fired.SourceOffset {
			return fmt.Errorf("wrong source: %+v", fired)
		}
		if fired.Time < timer.Due {
			return fmt.Errorf("early: %+v", fired)
		}
		for _, later := range k.Writes[i+1:] {
			if later.Outcome == Committed && later.Ended < timer.Due {
				return fmt.Errorf("cancelled or replaced by %s: %+v", later.ID, fired)
			}
		}
	}
	// The newest committed write counts, or any later one with an unknown outcome.
	for _, w := range slices.Backward(k.Writes) {
		if w.mayBeStored() && w.Tombstone || slices.ContainsFunc(k.Fired, func(f Fired) bool { return f.ID == w.ID }) {
			break
		}
		if w.Outcome == Committed {
			return fmt.Errorf("lost timer %s", w.ID)
		}
	}
	return nil
}

// Finished is the earliest time at which the job can have been finished.
func (j Job) Finished() int64 {
	if j.LastDeliveryLost {
		return 0
	}
	finished := int64(Never)
	for _, delivery := range j.Deliveries {
		finished = min(finished, delivery.Finished)
	}
	return finished
}

// Order requires that a job is delivered only when the earlier ones are finished for good.
func Order(k *Key) error {
	var busyUntil int64
	for _, job := range k.Jobs {
		next := max(busyUntil, job.Finished())
		for _, delivery := range job.Deliveries {
			if delivery.Return < busyUntil {
				return fmt.Errorf("offset %d overtook an earlier one", job.Offset)
			}
			next = max(next, delivery.Call)
		}
		busyUntil = next
	}
	return nil
}
