// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"oracle/check"
)

// Timeouts are short, so that clients soon leave a node that hangs.
func connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ProducerLinger(0), kgo.ProduceRequestTimeout(500*time.Millisecond), kgo.UnknownTopicRetries(-1),
		kgo.RequestTimeoutOverhead(time.Second), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(time.Second),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }))...))
}

func partitionOf(key string) int32 {
	return int32(kgo.StickyKeyPartitioner(nil).ForTopic("").Partition(&kgo.Record{Key: []byte(key)}, partitions))
}

func header(record *kgo.Record, name string) string {
	for _, one := range record.Headers {
		if one.Key == name {
			return string(one.Value)
		}
	}
	return ""
}

func addHeader(record *kgo.Record, name string, value any) {
	record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: fmt.Append(nil, value)})
}

func valueOf(id string) string { return strings.Repeat(id+" ", 8) }

func parse(record *kgo.Record) check.Record {
	id := header(record, "id")
	if record.Value != nil && string(record.Value) != valueOf(id) || record.Partition != partitionOf(string(record.Key)) {
		log.Fatalf("WRONG: value or partition of %+v", record)
	}
	return check.Record{ID: id, Offset: record.Offset, Tombstone: record.Value == nil}
}

func follow(handlers map[string]func(*kgo.Record)) {
	client := connect(kgo.ConsumeTopics(slices.Collect(maps.Keys(handlers))...))
	for {
		for record := range client.PollFetches(ctx).RecordsAll() {
			if !isEnd(record) {
				locked(func() { handlers[record.Topic](record) })
			}
		}
	}
}

func isEnd(record *kgo.Record) bool { return strings.HasPrefix(string(record.Key), "end") }

// Marks the end of each partition with a tombstone, and reads up to there.
func readAll(topic string) (records []*kgo.Record) {
	client, ends := connect(kgo.ConsumeTopics(topic)), map[int32]int64{}
	defer client.Close()
	for i := 0; len(ends) < partitions; i++ {
		end := must(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: fmt.Append(nil, "end", i)}).First())
		ends[end.Partition] = end.Offset
	}
	for len(ends) > 0 {
		for record := range client.PollFetches(ctx).RecordsAll() {
			if !isEnd(record) {
				records = append(records, record)
			} else if record.Offset == ends[record.Partition] {
				delete(ends, record.Partition)
			}
		}
	}
	return records
}

// A writer is an idempotent producer that records what it does.
type writer struct {
	name, topic    string
	transactional  bool
	random         *rand.Rand
	client         *kgo.Client
	ids            int
	requests, node atomic.Int32 // Produce requests so far, and who got the last
}

func (w *writer) OnBrokerWrite(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Produce.Int16() {
		w.requests.Add(1)
		w.node.Store(broker.NodeID)
	}
}

func (w *writer) oneIn(n int) bool { return w.random.IntN(n) == 0 }

// A new producer, which aborts what its predecessor has left open.
func (w *writer) reconnect() {
	options := []kgo.Opt{kgo.WithHooks(w)}
	if w.transactional {
		options = append(options, kgo.TransactionalID(w.name))
	}
	for ; ; pause(w.random, 100) {
		if w.client != nil {
			w.client.Close()
		}
		w.client = connect(options...)
		if _, _, err := w.client.ProducerID(ctx); err == nil {
			return
		}
	}
}

// An id tells when it was made.
func (w *writer) newID() string {
	w.ids++
	return fmt.Sprintf("%s-%d@%d", w.name, w.ids, now())
}

func madeAt(id string) int64 {
	_, at, _ := strings.Cut(id, "@")
	return must(strconv.ParseInt(at, 10, 64))
}

type draft struct {
	key string
	check.Write
}

// Sends the records together. A conditional one must be alone.
func (w *writer) send(drafts ...*draft) {
	var records []*kgo.Record
	for _, d := range drafts {
		d.ID = w.newID()
		record := &kgo.Record{Topic: w.topic, Key: []byte(d.key)}
		addHeader(record, "id", d.ID)
		if !d.Tombstone {
			record.Value = []byte(valueOf(d.ID))
		}
		if d.Expected != nil {
			addHeader(record, "gneiss.expected.offset", *d.Expected)
		}
		if d.Due != 0 {
			addHeader(record, "gneiss.deliver.at", d.Due/1000)
		}
		records = append(records, record)
	}
	call, before := now(), w.requests.Load()
	err := w.client.ProduceSync(ctx, records...).FirstErr()
	mutex.Lock()
	defer mutex.Unlock()
	for i, d := range drafts {
		d.Span, d.Offset, d.Outcome = check.Span{Call: call, Return: now()}, -1, check.Unknown
		d.Retried, d.Ended, d.Stable = w.requests.Load()-before > 1, d.Return, d.Return
		switch {
		case err == nil:
			d.Offset, d.Outcome = records[i].Offset, check.Committed
		case errors.Is(err, kerr.PolicyViolation), errors.Is(err, kerr.InvalidRecord) && d.Expected == nil:
			log.Fatalf("WRONG: %+v: %v", d, err)
		case errors.Is(err, kerr.InvalidRecord) && !d.Retried: // or else another copy may be stored
			d.Span, d.Outcome = spanAt(w.node.Load(), call), check.Conflict
		case !errors.Is(err, kerr.InvalidRecord):
			log.Printf("%s: %v", d.ID, err)
		}
		k := history(w.topic, d.key)
		k.Writes = append(k.Writes, &d.Write)
	}
}

// Like send, but a transactional writer sends them one by one, and aborts some transactions.
func (w *writer) write(drafts ...*draft) {
	if !w.transactional {
		w.send(drafts...)
		return
	}
	for w.client.BeginTransaction() != nil {
		w.reconnect()
	}
	transaction, outcome := w.newID(), check.Committed
	for _, d := range drafts {
		d.Transaction = transaction
		if w.send(d); d.Outcome != check.Committed || w.oneIn(5) {
			outcome = check.Aborted
			break
		}
		pause(w.random, 5)
	}
	if w.client.EndTransaction(ctx, outcome == check.Committed) != nil {
		if w.reconnect(); outcome == check.Committed {
			outcome = check.Unknown
		}
	}
	for _, d := range drafts {
		if d.Ended = now(); d.Outcome != check.Conflict {
			d.Outcome = outcome
		}
	}
}
