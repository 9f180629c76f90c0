// SPDX-License-Identifier: Apache-2.0

// oracle BOOTSTRAP CONSOLES SEED makes the load of ../test_oracle.py, which also has the topics'
// configs. It reads commands, and responds "ok" or exits:
//
//	progress      wait until each kind of work has succeeded anew in each partition
//	isolate NODE  this node may respond as a deposed leader
//	rejoin        no longer
//	check         stop, wait for all timers and jobs, and judge
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"oracle/check"
)

const (
	partitions = 2
	patience   = 2 * time.Minute
)

type name struct{ topic, key string }

type isolation struct {
	check.Span
	node int32
}

var (
	ctx      = context.Background()
	consoles []string // by node id, from 1
	stopping atomic.Bool

	mutex      sync.Mutex // guards all that is recorded, in the other files too
	keys       = map[name]*check.Key{}
	counts     = map[string]int{}
	newest     = map[string]int64{} // by kind of work and partition: when its last success began
	isolations []isolation
)

func now() int64 { return time.Now().UnixMicro() }

func must[T any](result T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return result
}

func locked(work func()) {
	mutex.Lock()
	defer mutex.Unlock()
	work()
}

func history(topic, key string) *check.Key {
	if keys[name{topic, key}] == nil {
		keys[name{topic, key}] = &check.Key{}
	}
	return keys[name{topic, key}]
}

func succeeded(work string, partition int32, began int64) {
	counts[work]++
	work = fmt.Sprint(work, " ", partition)
	newest[work] = max(newest[work], began)
}

// The span of a request that this node has just responded to.
func spanAt(node int32, call int64) check.Span {
	for _, one := range isolations {
		if one.node == node && call <= one.Return {
			counts["responses of isolated nodes"]++
			call = min(call, one.Call)
		}
	}
	return check.Span{Call: call, Return: now()}
}

// Limits the rate of a loop.
func pause(random *rand.Rand, meanMillis int) bool {
	time.Sleep(time.Duration(random.IntN(2*meanMillis)) * time.Millisecond)
	return !stopping.Load()
}

func await(missing func() string) {
	for deadline := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		what := missing()
		if what == "" {
			return
		}
		if time.Now().After(deadline) {
			locked(func() { log.Fatalf("gave up waiting for %s; %v", what, counts) })
		}
	}
}

func awaitProgress() {
	since := now()
	await(func() (missing string) {
		mutex.Lock()
		defer mutex.Unlock()
		for _, kind := range []string{"plain reads", "plain appends", "transactional reads",
			"transactional appends", "timers delivered", "jobs accepted"} {
			for partition := range partitions {
				if work := fmt.Sprint(kind, " ", partition); newest[work] < since {
					missing += work + ", "
				}
			}
		}
		return missing
	})
}

func judge() {
	for _, topic := range []string{"plain", "transactional", "jobs"} {
		for _, record := range readAll(topic) {
			locked(func() {
				k := history(topic, string(record.Key))
				k.Log = append(k.Log, parse(record))
			})
		}
	}
	collectTimers()
	collectJobs()
	mutex.Lock()
	collectStable()
	checkers := map[string][]func(*check.Key) error{
		"plain": {check.Linearizable}, "transactional": {check.Linearizable},
		"timers": {check.Timers}, "jobs": {check.Log, check.Order},
	}
	wrong := 0
	for one, k := range keys {
		for _, w := range k.Writes {
			counts[one.topic+" "+string(w.Outcome)]++
		}
		for _, checker := range checkers[one.topic] {
			if err := checker(k); err != nil {
				wrong++
				file := one.topic + "-" + one.key + ".json"
				log.Printf("WRONG: %s: %v", file, err)
				must(0, os.WriteFile(file, must(json.Marshal(k)), 0o644))
			}
		}
	}
	log.Printf("%s", must(json.Marshal(counts)))
	if wrong > 0 {
		os.Exit(1)
	}
}

func main() {
	consoles = strings.Split(os.Args[2], ",")
	seeds := rand.New(rand.NewPCG(must(strconv.ParseUint(os.Args[3], 10, 64)), 0))
	fork := func() *rand.Rand { return rand.New(rand.NewPCG(seeds.Uint64(), 0)) }
	var writers sync.WaitGroup
	for i, one := range []struct {
		topic         string
		transactional bool
		run           func(*writer)
	}{
		{"plain", false, appendEvents}, {"plain", false, appendEvents}, {"plain", false, appendEvents},
		{"transactional", false, appendEvents}, {"transactional", true, appendEvents}, {"transactional", true, appendEvents},
		{"timers", false, setTimers}, {"timers", true, setTimers}, {"jobs", false, submitJobs},
	} {
		w := &writer{name: fmt.Sprint("w", i), topic: one.topic, transactional: one.transactional, random: fork()}
		writers.Go(func() {
			w.reconnect()
			one.run(w)
		})
	}
	for node := range consoles {
		random := fork()
		writers.Go(func() { readEvents(int32(node+1), random) })
	}
	for i := range 2 * partitions {
		go work(fmt.Sprint("member", i), int32(i%partitions), fork())
	}
	go follow(map[string]func(*kgo.Record){"transactional": sawStable, "target": sawFired})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); fmt.Println("ok") {
		switch command, argument, _ := strings.Cut(lines.Text(), " "); command {
		case "progress":
			awaitProgress()
		case "isolate":
			one := isolation{check.Span{Call: now(), Return: check.Never}, int32(must(strconv.Atoi(argument)))}
			locked(func() { isolations = append(isolations, one) })
		case "rejoin":
			locked(func() { isolations[len(isolations)-1].Return = now() })
		case "check":
			debug.SetTraceback("all")
			time.AfterFunc(2*patience, func() { panic("the check hangs") })
			stopping.Store(true)
			writers.Wait()
			judge()
		}
	}
}
