// SPDX-License-Identifier: Apache-2.0

// Confluent's Go serializers. test_clients.py describes the input and the output.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// The Avro and JSON serializers derive their schemas from these types.
type Customer struct {
	Name string `avro:"name" json:"name"`
}

type Order struct {
	Customer Customer         `avro:"customer" json:"customer"`
	Items    map[string]int32 `avro:"items" json:"items"`
	Placed   string           `avro:"placed" json:"placed"`
}

type job struct {
	URL         string
	Descriptors []byte
	Payloads    map[string][]byte
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func newMessage(descriptors []byte) proto.Message {
	var files descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(descriptors, &files))
	order := must(must(protodesc.NewFiles(&files)).FindDescriptorByName("shop.Order"))
	return dynamicpb.NewMessage(order.(protoreflect.MessageDescriptor))
}

func main() {
	var input job
	check(json.NewDecoder(os.Stdin).Decode(&input))
	client := must(schemaregistry.NewClient(schemaregistry.NewConfig(input.URL)))
	output := map[string][]byte{}
	reserialize := func(format string, value any, from serde.Deserializer, to serde.Serializer) {
		check(from.DeserializeInto(format, input.Payloads[format], value))
		output[format] = must(to.Serialize(format+"-copy", value))
	}
	reserialize("avro", &Order{},
		must(avrov2.NewDeserializer(client, serde.ValueSerde, avrov2.NewDeserializerConfig())),
		must(avrov2.NewSerializer(client, serde.ValueSerde, avrov2.NewSerializerConfig())))
	reserialize("json", &Order{},
		must(jsonschema.NewDeserializer(client, serde.ValueSerde, jsonschema.NewDeserializerConfig())),
		must(jsonschema.NewSerializer(client, serde.ValueSerde, jsonschema.NewSerializerConfig())))
	reserialize("protobuf", newMessage(input.Descriptors),
		must(protobuf.NewDeserializer(client, serde.ValueSerde, protobuf.NewDeserializerConfig())),
		must(protobuf.NewSerializer(client, serde.ValueSerde, protobuf.NewSerializerConfig())))
	check(json.NewEncoder(os.Stdout).Encode(output))
}
