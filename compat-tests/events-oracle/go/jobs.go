// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"oracle/check"
)

const (
	deliveryLimit = 3
	lockDuration  = time.Second
)

type position struct {
	partition int32
	offset    int64
}

var (
	submitted  = map[position]int64{}
	deliveries = map[position][]check.Delivery{}
	atLimit    = map[position]bool{}
)

func submitJobs(w *writer) {
	for pause(w.random, 100) {
		var drafts []*draft
		for range 1 + w.random.IntN(8) {
			drafts = append(drafts, &draft{key: fmt.Sprint("key", w.random.IntN(12))})
		}
		w.send(drafts...)
		var backlog int
		locked(func() {
			for _, d := range drafts {
				submitted[position{partitionOf(d.key), d.Offset}] = d.Call
			}
			backlog = len(submitted) - len(deliveries)
		})
		pause(w.random, max(1, 4*backlog)) // lets the workers of a slow machine catch up
	}
}

// A share consumer of raw requests: a client that fetches ahead hides when a record was acquired.
// It stays with a node until that fails, so it also meets deposed leaders.
func work(member string, partition int32, random *rand.Rand) {
	client := connect()
	var topic [16]byte
	for epoch := int32(0); topic == [16]byte{}; pause(random, 50) {
		request := kmsg.ShareGroupHeartbeatRequest{GroupID: "jobs", MemberID: member, MemberEpoch: epoch, SubscribedTopicNames: []string{"jobs"}}
		if response, err := request.RequestWith(ctx, client); err == nil {
			if epoch = max(0, response.MemberEpoch); response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0 {
				topic = response.Assignment.TopicPartitions[0].TopicID
			}
		}
	}
	for node := int32(1); ; node = node%int32(len(consoles)) + 1 {
		session(client, node, member, topic, partition, random)
		pause(random, 40)
	}
}

func session(client *kgo.Client, node int32, member string, topic [16]byte, partition int32, random *rand.Rand) {
	type acknowledgement = kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
	var acks []acknowledgement
	for epoch, idle := int32(0), 0; idle < 20; epoch++ {
		request := kmsg.ShareFetchRequest{GroupID: new("jobs"), MemberID: &member, ShareSessionEpoch: epoch,
			MaxWaitMillis: 200, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 1 + random.Int32N(10), BatchSize: 10,
			ShareAcquireMode: int8(random.IntN(2)),
			Topics: []kmsg.ShareFetchRequestTopic{{TopicID: topic,
				Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: partition, AcknowledgementBatches: acks}}}}}
		call := now()
		response, err := request.RequestWith(ctx, client.Broker(int(node)))
		if err != nil || response.ErrorCode != 0 {
			return
		}
		acks, idle = nil, idle+1
		if len(response.Topics) == 0 {
			continue
		}
		result := response.Topics[0].Partitions[0]
		if result.ErrorCode != 0 {
			return
		}
		var span check.Span
		locked(func() { span = spanAt(node, call) })
		pause(random, 15) // holds the records while the other member fetches
		for _, acquired := range result.AcquiredRecords {
			for offset := acquired.FirstOffset; offset <= acquired.LastOffset; offset++ {
				if status := decide(position{partition, offset}, acquired.DeliveryCount, span, random); status != 0 {
					acks = append(acks, acknowledgement{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{int8(status)}})
				}
				idle = 0
			}
		}
	}
}

// Records a delivery. The status 0 lets its lock expire.
func decide(at position, count int16, span check.Span, random *rand.Rand) (status kgo.AckStatus) {
	mutex.Lock()
	defer mutex.Unlock()
	delivery, last := check.Delivery{Span: span, Finished: now()}, count >= deliveryLimit
	switch dice := random.IntN(100); {
	case stopping.Load() || dice >= 20*int(count):
		status = kgo.AckAccept
		succeeded("jobs accepted", at.partition, submitted[at])
	case dice < 1 || last && dice < 15:
		counts["jobs abandoned"]++
		delivery.Finished = span.Call // its session may end at any time
	case dice%10 == 9:
		counts["jobs rejected"]++
		status = kgo.AckReject
	default:
		counts["jobs released"]++
		status = kgo.AckRelease
	}
	if last {
		atLimit[at] = true
		delivery.Finished = min(delivery.Finished, span.Call+lockDuration.Microseconds())
	} else if status == 0 || status == kgo.AckRelease {
		delivery.Finished = check.Never
	}
	deliveries[at] = append(deliveries[at], delivery)
	return status
}

// Waits until every job is finished.
func collectJobs() {
	await(func() (missing string) {
		exhausted := map[position]bool{}
		for _, letter := range readAll("dlq.jobs") {
			field := func(name string) int64 { return must(strconv.ParseInt(header(letter, "__dlq.errors."+name), 10, 64)) }
			if field("delivery.count") >= deliveryLimit {
				exhausted[position{int32(field("partition")), field("offset")}] = true
			}
		}
		mutex.Lock()
		defer mutex.Unlock()
		for one, k := range keys {
			if one.topic != "jobs" {
				continue
			}
			k.Jobs = nil
			for _, record := range k.Log {
				at := position{partitionOf(one.key), record.Offset}
				job := check.Job{Offset: at.offset, Deliveries: deliveries[at], LastDeliveryLost: exhausted[at] && !atLimit[at]}
				if k.Jobs = append(k.Jobs, job); job.Finished() == check.Never {
					missing = cmp.Or(missing, fmt.Sprintf("the job %+v of %s", job, one.key))
				}
			}
		}
		return missing
	})
}
