// SPDX-License-Identifier: Apache-2.0

// driver: franz-go behind the commands of ../drivers.py.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var client *kgo.Client

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(bootstrap string, options ...kgo.Opt) {
	var err error
	client, err = kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.MetadataMinAge(100*time.Millisecond))...)
	check(err)
}

func nullable(word string) []byte {
	if word == "null" {
		return nil
	}
	return []byte(word)
}

func send(words []string) string {
	record := &kgo.Record{Topic: words[0], Key: nullable(words[1]), Value: nullable(words[2])}
	for _, header := range words[3:] {
		name, value, _ := strings.Cut(header, "=")
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	err := client.ProduceSync(context.Background(), record).FirstErr()
	if refusal, ok := errors.AsType[*kerr.Error](err); ok {
		return refusal.Message
	}
	check(err)
	return fmt.Sprint(record.Offset)
}

func poll() string {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	var values []string
	for _, record := range client.PollFetches(ctx).Records() {
		values = append(values, string(record.Value))
		record.Ack(kgo.AckAccept)
	}
	check(client.FlushAcks(context.Background()))
	return strings.Join(values, " ")
}

func run(command string, words []string) string {
	switch command {
	case "producer":
		connect(words[0])
	case "transactional":
		connect(words[0], kgo.TransactionalID(words[1]))
	case "worker":
		connect(words[0], kgo.ShareGroup(words[1]), kgo.ConsumeTopics(words[1]))
	case "close":
		client.Close()
	case "begin":
		check(client.BeginTransaction())
	case "commit", "abort":
		check(client.EndTransaction(context.Background(), command == "commit"))
	case "send":
		return send(words)
	case "poll":
		return poll()
	default:
		log.Fatal("unknown command ", command)
	}
	return ""
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		fmt.Println(run(words[0], words[1:]))
	}
}
