// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
)

const metadata, saslHandshake, apiVersions, saslAuthenticate = 3, 17, 18, 36

// After an error, its calls do nothing.
type client struct {
	net.Conn
	err error
}

func sized(text string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(text)))) + text
}

func (c *client) call(key, version byte, body string) string {
	var size uint32
	if c.err == nil {
		_ = c.SetDeadline(time.Now().Add(10 * time.Second)) // as librdkafka
		_, c.err = io.WriteString(c, sized(string([]byte{0, key, 0, version, 0, 0, 0, 1, 0, 0})+body))
	}
	if c.err == nil {
		c.err = binary.Read(c, binary.BigEndian, &size)
	}
	response := make([]byte, size)
	if c.err == nil {
		_, c.err = io.ReadFull(c, response)
	}
	return string(response)
}

func sign(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

func xorInto(target, other []byte) []byte {
	for i := range target {
		target[i] ^= other[i]
	}
	return target
}

var (
	clientKey []byte
	derived   sync.Once
)

// SCRAM-SHA-256 as "app" with the password "secret".
func (c *client) authenticate() {
	const first = "n=app,r=nonce"
	c.call(saslHandshake, 1, "\x00\x0dSCRAM-SHA-256")
	response := c.call(saslAuthenticate, 0, sized("n,,"+first))
	if c.err != nil {
		return
	}
	challenge := response[strings.Index(response, "r=nonce"):]
	fields := strings.Split(challenge, ",")
	derived.Do(func() {
		salted := make([]byte, sha256.Size)
		block := append(must(base64.StdEncoding.DecodeString(fields[1][2:])), 0, 0, 0, 1)
		for left := must(strconv.Atoi(fields[2][2:])); left > 0; left-- {
			block = sign([]byte("secret"), string(block))
			xorInto(salted, block)
		}
		clientKey = sign(salted, "Client Key")
	})
	last, stored := "c=biws,"+fields[0], sha256.Sum256(clientKey)
	proof := xorInto(sign(stored[:], first+","+challenge+","+last), clientKey)
	c.call(saslAuthenticate, 0, sized(last+",p="+base64.StdEncoding.EncodeToString(proof)))
}
