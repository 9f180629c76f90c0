// SPDX-License-Identifier: Apache-2.0

package main

import (
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/nats-io/nats.go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Each key's newest offset, or its sequence number in NATS.
func mapOffsets() []int64 {
	file := must(os.OpenFile(*state, os.O_RDWR|os.O_CREATE, 0o600))
	size := *keys * 8
	check(file.Truncate(int64(size)))
	data := must(syscall.Mmap(int(file.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	return unsafe.Slice((*int64)(unsafe.Pointer(&data[0])), *keys)
}

func jetStream() nats.JetStreamContext {
	return must(must(nats.Connect(*bootstrap)).JetStream(nats.MaxWait(time.Minute)))
}

func subject(key int) string { return "key." + strconv.Itoa(key) }

// Writes each key once, without a condition.
func fill() figures {
	offsets, start := mapOffsets(), time.Now()
	if *useNats {
		stream := jetStream()
		must(stream.AddStream(&nats.StreamConfig{Name: *topic, Subjects: []string{"key.*"}, Storage: nats.FileStorage}))
		for key := range offsets {
			must(stream.PublishAsync(subject(key), value(), nats.StallWait(time.Minute)))
			offsets[key] = int64(key + 1)
		}
		<-stream.PublishAsyncComplete()
		return rateSince(start, *keys)
	}
	client, events := connect(), 0
	for key := range offsets {
		client.Produce(ctx, record("key.", key), func(stored *kgo.Record, err error) {
			offsets[key] = must(stored, err).Offset
		})
		for ; events < *entities*100*(key+1)/len(offsets); events++ {
			client.Produce(ctx, record("entity.", events%*entities), checkProduced)
		}
	}
	check(client.Flush(ctx))
	return rateSince(start, *keys)
}

func appender() func(key int, expected int64) int64 {
	if *useNats {
		stream := jetStream()
		return func(key int, expected int64) int64 {
			condition := nats.ExpectLastSequencePerSubject(uint64(expected))
			return int64(must(stream.Publish(subject(key), value(), condition)).Sequence)
		}
	}
	client := connect()
	return func(key int, expected int64) int64 {
		condition := header("gneiss.expected.offset", expected)
		return must(client.ProduceSync(ctx, record("key.", key, condition)).First()).Offset
	}
}

// The writers share one connection. Each appends to random keys of its own, at least once.
func conditions() figures {
	offsets, appendIf := mapOffsets(), appender()
	newest := slices.Clone(offsets) // dirty file pages would slow the server's fsyncs
	defer copy(offsets, newest)
	newest[0] = appendIf(0, newest[0]) // connects
	latencies, start := make([][]time.Duration, *workers), time.Now()
	var writers sync.WaitGroup
	for writer := range *workers {
		writers.Go(func() {
			for i := writer; i == writer || time.Since(start) < *duration; i += *workers {
				// A writer that is behind counts from when its record was due.
				began := start.Add(pace(i))
				if wait := time.Until(began); wait > 0 || *rate == 0 {
					time.Sleep(wait)
					began = time.Now()
				}
				key := writer + *workers*rand.N(*keys / *workers)
				newest[key] = appendIf(key, newest[key])
				latencies[writer] = append(latencies[writer], time.Since(began))
			}
		})
	}
	writers.Wait()
	return summarize(start, slices.Concat(latencies...))
}
