# SPDX-License-Identifier: Apache-2.0
"""One order in the three formats, through Confluent's Python serializers."""

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext

from google.protobuf import descriptor_pb2, json_format, message_factory, text_format, timestamp_pb2

FORMATS = ("avro", "json", "protobuf")
ORDER = {"customer": {"name": "Zoë"}, "items": {"tea": 2}, "placed": "2024-05-01T12:00:00Z"}

AVRO = """{"name": "shop.Order", "type": "record", "fields": [
  {"name": "customer",
   "type": {"type": "record", "name": "Customer", "fields": [{"name": "name", "type": "string"}]}},
  {"name": "items", "type": {"type": "map", "values": "int"}},
  {"name": "placed", "type": {"type": "string"}}]}"""

JSON = """{"title": "Order", "type": "object", "required": ["customer"], "properties": {
  "customer": {"type": "object", "properties": {"name": {"type": "string"}}},
  "items": {"type": "object", "additionalProperties": {"type": "integer"}},
  "placed": {"type": "string"}}}"""

# With a reference, a built-in import and a map. Order is not the first message of its file.
PROTOBUF = """
file {
  name: "shop/customer.proto" package: "shop" syntax: "proto3"
  message_type {
    name: "Customer"
    field { name: "name" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING }
  }
}
file {
  name: "shop/order.proto" package: "shop" syntax: "proto3"
  dependency: ["shop/customer.proto", "google/protobuf/timestamp.proto"]
  message_type { name: "Cancellation" }
  message_type {
    name: "Order"
    field { name: "customer" number: 1 label: LABEL_OPTIONAL type: TYPE_MESSAGE
            type_name: ".shop.Customer" }
    field { name: "items" number: 2 label: LABEL_REPEATED type: TYPE_MESSAGE
            type_name: ".shop.Order.ItemsEntry" }
    field { name: "placed" number: 3 label: LABEL_OPTIONAL type: TYPE_MESSAGE
            type_name: ".google.protobuf.Timestamp" }
    nested_type {
      name: "ItemsEntry" options { map_entry: true }
      field { name: "key" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING }
      field { name: "value" number: 2 label: LABEL_OPTIONAL type: TYPE_INT32 }
    }
  }
}"""

DESCRIPTORS = descriptor_pb2.FileDescriptorSet()
timestamp_pb2.DESCRIPTOR.CopyToProto(DESCRIPTORS.file.add())
text_format.Merge(PROTOBUF, DESCRIPTORS)
Order = message_factory.GetMessages(DESCRIPTORS.file)["shop.Order"]


def serialize(url: str, kind: str, context: SerializationContext, **settings: object) -> bytes:
    """With a new client, so that nothing comes from its cache."""
    conf = {name.replace("_", "."): value for name, value in settings.items()}
    with SchemaRegistryClient({"url": url}) as client:
        if kind == "avro":
            return AvroSerializer(client, AVRO, conf=conf)(ORDER, context)
        if kind == "json":
            return JSONSerializer(JSON, client, conf=conf)(ORDER, context)
        message = json_format.ParseDict(ORDER, Order())
        return ProtobufSerializer(Order, client, conf)(message, context)


def deserialize(url: str, kind: str, context: SerializationContext, payload: bytes) -> object:
    with SchemaRegistryClient({"url": url}) as client:
        if kind == "avro":
            return AvroDeserializer(client)(payload, context)
        if kind == "json":
            return JSONDeserializer(None, schema_registry_client=client)(payload, context)
        message = ProtobufDeserializer(Order, schema_registry_client=client)(payload, context)
        return json_format.MessageToDict(message)
