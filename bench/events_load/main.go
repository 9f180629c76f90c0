// SPDX-License-Identifier: Apache-2.0

// The loads of ../events.py. Prints one line of JSON; any error or conflict fails the run.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	bootstrap = flag.String("bootstrap", "", "HOST:PORT")
	workload  = flag.String("workload", "", "fill, conditions, pending, timers or order")
	topic     = flag.String("topic", "bench", "also the name of the share group")
	useNats   = flag.Bool("nats", false, "the server is NATS")
	state     = flag.String("state", "", "the file that keeps each key's newest offset between runs")
	keys      = flag.Int("keys", 0, "distinct keys")
	entities  = flag.Int("entities", 0, "further keys, with 100 events each, spread over the fill")
	records   = flag.Int("records", 0, "timers or jobs")
	workers   = flag.Int("workers", 64, "writers with one record in flight each, or share consumers")
	rate      = flag.Int("rate", 0, "records a second; 0: no limit")
	duration  = flag.Duration("duration", 0, "of the load; for timers, until the first is due")

	ctx   = context.Background()
	noise = make([]byte, 1<<24)
)

type figures map[string]float64

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

// Batches have the Java producer's default size.
func connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(*bootstrap),
		kgo.DefaultProduceTopic(*topic), kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(16384),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...))
}

func value() []byte { return noise[rand.N(len(noise)-100):][:100] }

func record(prefix string, key int, headers ...kgo.RecordHeader) *kgo.Record {
	return &kgo.Record{Key: []byte(prefix + strconv.Itoa(key)), Value: value(), Headers: headers}
}

func header(name string, number int64) kgo.RecordHeader {
	return kgo.RecordHeader{Key: name, Value: strconv.AppendInt(nil, number, 10)}
}

func checkProduced(_ *kgo.Record, err error) { check(err) }

// When record number i is due, after the first.
func pace(i int) time.Duration {
	if *rate == 0 {
		return 0
	}
	return time.Duration(i) * time.Second / time.Duration(*rate)
}

func rateSince(start time.Time, count int) figures {
	return figures{"records/s": float64(count) / time.Since(start).Seconds()}
}

func summarize(start time.Time, latencies []time.Duration) figures {
	result := rateSince(start, len(latencies))
	slices.Sort(latencies)
	result["p50 ms"] = latencies[len(latencies)/2].Seconds() * 1000
	result["p99 ms"] = latencies[len(latencies)*99/100].Seconds() * 1000
	return result
}

func main() {
	flag.Parse()
	time.AfterFunc(*duration+15*time.Minute, func() { log.Fatal("timed out") })
	must(rand.NewChaCha8([32]byte{}).Read(noise))
	run := map[string]func() figures{
		"fill": fill, "conditions": conditions, "pending": pending, "timers": timers, "order": order,
	}[*workload]
	if run == nil {
		log.Fatalf("unknown workload %q", *workload)
	}
	check(json.NewEncoder(os.Stdout).Encode(run()))
}
