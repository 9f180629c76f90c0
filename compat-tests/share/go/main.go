// SPDX-License-Identifier: Apache-2.0

// worker BOOTSTRAP GROUP TOPIC JOURNAL NAME: franz-go's share consumer; see ../journal.py.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var types = map[byte]kgo.AckStatus{'A': kgo.AckAccept, 'L': kgo.AckRelease, 'R': kgo.AckReject}

// The acknowledgements of one poll may take several requests; one failure fails the partition.
type outcomes struct{ byPartition sync.Map }

func (o *outcomes) add(_ *kgo.Client, results kgo.ShareAckResults) {
	for _, result := range results {
		if result.Err != nil {
			o.byPartition.Store(result.Partition, "failed")
		} else {
			o.byPartition.LoadOrStore(result.Partition, "confirmed")
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	journal, err := os.OpenFile(os.Args[4], os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	write := func(words ...any) {
		_, err := journal.WriteString(os.Args[5] + " " + fmt.Sprintln(words...))
		check(err)
	}
	var acks outcomes
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ShareGroup(os.Args[2]), kgo.ConsumeTopics(os.Args[3]), kgo.ShareAckCallback(acks.add),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.MetadataMinAge(200*time.Millisecond))
	check(err)
	for {
		write("poll")
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		fetches := client.PollFetches(ctx)
		cancel()
		acks.byPartition.Clear()
		for _, record := range fetches.Records() {
			count, plan := int(record.DeliveryCount()), string(record.Value)
			write("delivered", record.Partition, record.Offset, count, plan)
			record.Ack(types[plan[min(count, len(plan))-1]])
		}
		check(client.FlushAcks(context.Background()))
		for partition, outcome := range acks.byPartition.Range {
			write(outcome, partition)
		}
	}
}
