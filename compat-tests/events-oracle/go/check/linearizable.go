// SPDX-License-Identifier: Apache-2.0

package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Conditions see all stored records. Reads see a prefix that only grows, with at least those that
// their writers knew to be committed. Both numbers are lengths of a prefix of the final log.
type state struct{ stored, visible int }

type step func(state) (bool, state)

func holds(w *Write, before []Write) bool {
	if w.Expected == nil {
		return true
	}
	for _, newest := range slices.Backward(before) {
		if w.Transaction == "" || newest.Transaction != w.Transaction {
			return *w.Expected == newest.Offset || *w.Expected == -1 && newest.Tombstone
		}
	}
	return *w.Expected == -1
}

// Whether the leader may have held a rival's record that was in an open transaction or was lost.
func (k *Key) contested(refused *Write) bool {
	return slices.ContainsFunc(k.Writes, func(w *Write) bool {
		open := w.Transaction != "" && w.Transaction != refused.Transaction && w.Outcome != Conflict
		return (open || w.Retried || w.Outcome == Unknown) && w.Call <= refused.Return && refused.Call <= w.Stable
	})
}

// Linearizable checks appends, conflicts and reads. The final log resolves unknown outcomes.
func Linearizable(k *Key) error {
	if err := Log(k); err != nil {
		return err
	}
	var operations []porcupine.Operation
	add := func(span Span, apply step) {
		operations = append(operations, porcupine.Operation{Call: span.Call, Return: span.Return, Input: apply})
	}
	var log []Write
	for i, record := range k.Log {
		w := *k.Writes[k.write(record.ID)]
		if !holds(&w, log) {
			return fmt.Errorf("stored against its condition: %+v", record)
		}
		if w.Offset < 0 {
			w.Offset, w.Return, w.Stable = record.Offset, Never, Never
		}
		log = append(log, w)
		add(w.Span, func(s state) (bool, state) { return s.stored == i, state{i + 1, s.visible} })
		visible := w.Stable
		if w.Outcome == Committed {
			visible = min(visible, w.Ended)
		}
		add(Span{visible, visible}, func(s state) (bool, state) {
			return s.stored > i, state{s.stored, max(s.visible, i+1)}
		})
	}
	for _, w := range k.Writes {
		if w.Outcome == Conflict && (w.Expected == nil || !k.contested(w)) {
			add(w.Span, func(s state) (bool, state) { return !holds(w, log[:s.stored]), s })
		}
	}
	for _, read := range k.Reads {
		n := len(read.Records)
		if n > len(k.Log) || !slices.Equal(read.Records, k.Log[:n]) {
			return fmt.Errorf("not a prefix of the log: %+v", read)
		}
		add(read.Span, func(s state) (bool, state) { return s.visible <= n && n <= s.stored, state{s.stored, n} })
	}
	model := porcupine.Model{
		Init: func() any { return state{} },
		Step: func(s, input, _ any) (bool, any) { return input.(step)(s.(state)) },
	}
	if result := porcupine.CheckOperationsTimeout(model, operations, time.Minute); result != porcupine.Ok {
		return fmt.Errorf("not linearizable: %s", result)
	}
	return nil
}
