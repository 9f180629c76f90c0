// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"oracle/check"
)

type sighting struct{ offset, time int64 }

var (
	console = http.Client{Timeout: 10 * time.Second}
	stable  [partitions][]sighting    // what a read_committed consumer of "transactional" got
	known   = map[name]check.Record{} // the last that anyone learnt of each key; may be outdated
)

// Mostly one of a few keys that move on with the appends, and sometimes any older one.
func pickKey(topic string, random *rand.Rand) string {
	var number int
	locked(func() { number = counts[topic+" appends"]/20 + random.IntN(2) })
	if random.IntN(5) == 0 {
		number = random.IntN(number + 1)
	}
	key := fmt.Sprint("key", number)
	for partition := random.Int32N(partitions); partitionOf(key) != partition; {
		key += "x"
	}
	return key
}

// Rivals start at the same moments, so that they race with the same expectation.
func appendEvents(w *writer) {
	const period = 60 * time.Millisecond
	for ; !stopping.Load(); time.Sleep(time.Until(time.Now().Add(period).Truncate(period))) {
		key, expected := pickKey(w.topic, w.random), new(int64(-1))
		locked(func() {
			if last, ok := known[name{w.topic, key}]; ok && !(last.Tombstone && w.oneIn(2)) {
				*expected = last.Offset
			}
			// Any earlier write, aborted ones too.
			if writes := history(w.topic, key).Writes; len(writes) > 0 && w.oneIn(8) {
				*expected = writes[max(0, len(writes)-1-w.random.IntN(4))].Offset
			}
		})
		if w.oneIn(10) {
			expected = nil
		}
		var drafts []*draft
		for len(drafts) == 0 || w.transactional && w.oneIn(2) {
			drafts = append(drafts, &draft{key, check.Write{Tombstone: w.oneIn(6), Expected: expected}})
		}
		w.write(drafts...)
		if last := drafts[len(drafts)-1]; last.Outcome == check.Committed && expected != nil {
			locked(func() {
				known[name{w.topic, key}] = last.Record
				succeeded(w.topic+" appends", partitionOf(key), last.Call)
			})
		}
	}
}

func readEvents(node int32, random *rand.Rand) {
	for pause(random, 20*len(consoles)) {
		topic := []string{"plain", "transactional"}[random.IntN(2)]
		key, call := pickKey(topic, random), now()
		read, isConsole := readHistory, random.IntN(3) == 0
		if isConsole {
			read = searchRecords
		}
		records, ok := read(node, topic, key, 5+random.IntN(30))
		locked(func() {
			if !ok {
				counts["reads failed"]++
				return
			}
			k := history(topic, key)
			span := check.Span{Call: call, Return: now()}
			if isConsole {
				span = spanAt(node, call)
			} else {
				succeeded(topic+" reads", partitionOf(key), call)
			}
			k.Reads = append(k.Reads, check.Read{Span: span, Records: records})
			if len(records) > 0 {
				known[name{topic, key}] = records[len(records)-1]
			}
		})
	}
}

// False: the history is unknown at the moment.
func getPage(url string, page any) bool {
	response, err := console.Get(url)
	if err != nil {
		return false
	}
	body, err := io.ReadAll(response.Body)
	response.Body.Close()
	if err != nil || response.StatusCode == http.StatusServiceUnavailable {
		return false
	}
	if response.StatusCode != http.StatusOK || json.Unmarshal(body, page) != nil {
		log.Fatalf("WRONG: %s: %s %s", url, response.Status, body)
	}
	return true
}

func readHistory(node int32, topic, key string, limit int) (records []check.Record, ok bool) {
	for from, newest := int64(0), int64(-1); ; {
		url := fmt.Sprintf("http://%s/topics/%s/history?key=%s&limit=%d&from=%d", consoles[node-1], topic, key, limit, from)
		var page struct {
			Records []struct {
				Offset  int64
				Value   []byte
				Headers []struct{ Value []byte }
			}
			Next     *int64
			Expected *int64 `json:"expected_offset"`
		}
		if !getPage(url, &page) {
			return nil, false
		}
		for _, one := range page.Records {
			id := string(one.Headers[0].Value)
			if one.Value != nil && string(one.Value) != valueOf(id) {
				log.Fatalf("WRONG: %s: the value of %s", url, id)
			}
			records, newest = append(records, check.Record{ID: id, Offset: one.Offset, Tombstone: one.Value == nil}), one.Offset
		}
		if page.Next == nil {
			if page.Expected == nil || *page.Expected != newest {
				log.Fatalf("WRONG: %s: the expected offset is not %d", url, newest)
			}
			return records, true
		}
		from = *page.Next
	}
}

// The console's route.
func searchRecords(node int32, topic, key string, limit int) (records []check.Record, ok bool) {
	url := fmt.Sprintf("http://%s/topics/%s/records?key=%s&key_index=true&isolation=read_committed&limit=%d",
		consoles[node-1], topic, key, limit)
	for cursor := ""; ; {
		type field struct{ Data string }
		var page struct {
			Records []struct {
				Offset  int64
				Value   *field
				Headers []struct{ Value field }
			}
			Cursor string
			Done   bool
		}
		if !getPage(url+cursor, &page) {
			return nil, false
		}
		for _, one := range page.Records {
			id := one.Headers[0].Value.Data
			if one.Value != nil && one.Value.Data != valueOf(id) {
				log.Fatalf("WRONG: %s: the value of %s", url, id)
			}
			records = append(records, check.Record{ID: id, Offset: one.Offset, Tombstone: one.Value == nil})
		}
		if cursor = "&cursor=" + page.Cursor; page.Done {
			return records, true
		}
	}
}

func sawStable(record *kgo.Record) {
	stable[record.Partition] = append(stable[record.Partition], sighting{record.Offset, now()})
}

// Beside transactions, only a consumer tells when the last stable offset has passed a record.
func collectStable() {
	for one, k := range keys {
		if one.topic != "transactional" {
			continue
		}
		seen := stable[partitionOf(one.key)]
		for _, w := range k.Writes {
			w.Stable = check.Never
			if i := sort.Search(len(seen), func(i int) bool { return seen[i].offset >= w.Offset }); w.Offset >= 0 && i < len(seen) {
				w.Stable = seen[i].time
			}
		}
	}
}
