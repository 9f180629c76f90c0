// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const target = "target"

func produceAll(client *kgo.Client, numbered func(int) *kgo.Record) figures {
	start := time.Now()
	for i := range *records {
		client.Produce(ctx, numbered(i), checkProduced)
	}
	check(client.Flush(ctx))
	return rateSince(start, *records)
}

func deliverAt(due time.Time) kgo.RecordHeader { return header("gneiss.deliver.at", due.UnixMilli()) }

// Sets timers for random times of tomorrow.
func pending() figures {
	const day = 24 * time.Hour
	return produceAll(connect(), func(i int) *kgo.Record {
		return record("pending.", i, deliverAt(time.Now().Add(day+rand.N(day))))
	})
}

// Sets timers ahead of time, and measures how late a consumer of the target first gets each.
func timers() figures {
	client, ends := connect(), map[int32]kgo.Offset{}
	var probes []*kgo.Record
	for i := range 100 {
		probes = append(probes, &kgo.Record{Topic: target, Key: []byte{byte(i)}})
	}
	check(client.ProduceSync(ctx, probes...).FirstErr())
	for _, probe := range probes {
		ends[probe.Partition] = kgo.NewOffset().At(probe.Offset)
	}
	consumer := connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{target: ends}))
	start := time.Now().Add(*duration)
	prefix := fmt.Sprint(start.UnixMilli(), ".")
	due := func(i int) time.Time { return start.Add(pace(i)).Truncate(time.Millisecond) }
	produceAll(client, func(i int) *kgo.Record { return record(prefix, i, deliverAt(due(i))) })
	overrun := time.Since(start)
	var lateness []time.Duration
	for seen := make([]bool, *records); len(lateness) < *records; {
		fetches := consumer.PollFetches(ctx)
		check(fetches.Err())
		for delivered := range fetches.RecordsAll() {
			if number, ours := strings.CutPrefix(string(delivered.Key), prefix); ours {
				if i := must(strconv.Atoi(number)); !seen[i] {
					seen[i] = true
					lateness = append(lateness, time.Since(due(i)))
				}
			}
		}
	}
	result := summarize(start, lateness)
	if overrun > 0 {
		result["ms of this spent setting timers"] = overrun.Seconds() * 1000
	}
	return result
}

// Share consumers accept a backlog with random keys. Time counts from the first delivery.
func order() figures {
	produceAll(connect(), func(int) *kgo.Record { return record("key.", rand.N(*keys)) })
	running, stop := context.WithCancel(ctx)
	start := sync.OnceValue(func() time.Time {
		time.AfterFunc(*duration, stop)
		return time.Now()
	})
	var accepted atomic.Int64
	for range *workers {
		client := connect(kgo.ShareGroup(*topic), kgo.ConsumeTopics(*topic),
			kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { check(results.Error()) }))
		go func() {
			for {
				fetches := client.PollFetches(ctx)
				check(fetches.Err())
				for job := range fetches.RecordsAll() {
					start()
					if job.DeliveryCount() > 1 {
						log.Fatalf("offset %d was delivered twice", job.Offset)
					}
					job.Ack(kgo.AckAccept)
				}
				check(client.FlushAcks(ctx))
				if accepted.Add(int64(fetches.NumRecords())) == int64(*records) {
					stop()
				}
			}
		}()
	}
	<-running.Done()
	return rateSince(start(), int(accepted.Load()))
}
