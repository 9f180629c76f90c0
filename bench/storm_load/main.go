// SPDX-License-Identifier: Apache-2.0

// The clients of proxy_storm.py, and the slow network in front of their broker.
package main

import (
	"crypto/tls"
	"encoding/json"
	"flag"
	"log"
	"math/rand"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var (
	clients   = flag.Int("clients", 5000, "")
	spread    = flag.Duration("spread", time.Second, "of the first attempts")
	roundTrip = flag.Duration("round_trip", 100*time.Millisecond, "")
	relay     = flag.String("relay", "", "where the slow network begins")
	broker    = flag.String("broker", "", "where it ends")
	bootstrap = flag.String("bootstrap", "", "where the clients connect")
	isSecured = flag.Bool("secured", true, "whether the clients use TLS and SCRAM")
)

func forwardLater(from, to net.Conn) {
	type chunk struct {
		due   time.Time
		bytes []byte
	}
	chunks := make(chan chunk, 16)
	defer close(chunks)
	go func() {
		defer to.Close()
		for one := range chunks {
			time.Sleep(time.Until(one.due))
			_, _ = to.Write(one.bytes) // its reader gets the error too
		}
	}()
	for buffer := make([]byte, 2048); ; {
		count, err := from.Read(buffer)
		if err != nil {
			return
		}
		chunks <- chunk{time.Now().Add(*roundTrip / 2), append([]byte(nil), buffer[:count]...)}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func serveRelay(listener net.Listener) {
	for {
		near := must(listener.Accept())
		time.AfterFunc(*roundTrip, func() { // TCP's handshake
			far := must(net.Dial("tcp", *broker))
			go forwardLater(near, far)
			forwardLater(far, near)
		})
	}
}

// Returns nil unless it has got metadata.
func attempt() net.Conn {
	socket := must(net.Dial("tcp", *bootstrap))
	c := client{Conn: socket}
	if *isSecured {
		// As cheap as can be, since the clients share the cores with what is measured.
		c.Conn = tls.Client(socket, &tls.Config{
			InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}})
	}
	c.call(apiVersions, 0, "")
	if *isSecured {
		c.authenticate()
	}
	if c.call(metadata, 1, sized("")); c.err != nil {
		socket.Close()
		return nil
	}
	return socket
}

func main() {
	flag.Parse()
	go serveRelay(must(net.Listen("tcp", *relay)))
	for attempt() == nil { // the outage has ended
		time.Sleep(*roundTrip)
	}
	open, waits := make([]net.Conn, *clients), make([]float64, *clients)
	var attempts, served atomic.Int64
	var waiting sync.WaitGroup
	waiting.Add(*clients)
	start := time.Now()
	for i := range open {
		go func(i int) {
			defer waiting.Done()
			due := start.Add(*spread * time.Duration(i) / time.Duration(*clients))
			for pause := time.Until(due); open[i] == nil; attempts.Add(1) {
				time.Sleep(pause)
				open[i], pause = attempt(), time.Duration(100+rand.Intn(900))*time.Millisecond
			}
			served.Add(1)
			waits[i] = time.Since(due).Seconds()
		}(i)
	}
	go func() {
		for range time.Tick(5 * time.Second) {
			log.Printf("%d served in %d attempts", served.Load(), attempts.Load())
		}
	}()
	waiting.Wait()
	result := map[string]any{
		"seconds": time.Since(start).Seconds(), "waits": waits, "attempts": attempts.Load()}
	must(os.Stdout.Write(must(json.Marshal(result))))
}
