// SPDX-License-Identifier: Apache-2.0
// Confluent's Node serializers. test_clients.py describes the input and the output.
const fs = require("node:fs");
const { createFileRegistry, createMutableRegistry, fromBinary } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const confluent = require("@confluentinc/schemaregistry");

const FORMATS = {
  avro: [confluent.AvroDeserializer, confluent.AvroSerializer],
  json: [confluent.JsonDeserializer, confluent.JsonSerializer],
  protobuf: [confluent.ProtobufDeserializer, confluent.ProtobufSerializer],
};

async function main() {
  const input = JSON.parse(fs.readFileSync(0, "utf8"));
  const client = new confluent.SchemaRegistryClient({ baseURLs: [input.url] });
  const files = fromBinary(FileDescriptorSetSchema, Buffer.from(input.descriptors, "base64"));
  const output = {};
  for (const [format, [Deserializer, Serializer]] of Object.entries(FORMATS)) {
    const config = { autoRegisterSchemas: true };
    if (format === "protobuf") config.registry = createMutableRegistry(createFileRegistry(files));
    const from = new Deserializer(client, confluent.SerdeType.VALUE, {});
    const to = new Serializer(client, confluent.SerdeType.VALUE, config);
    const value = await from.deserialize(format, Buffer.from(input.payloads[format], "base64"));
    output[format] = (await to.serialize(`${format}-copy`, { ...value })).toString("base64");
  }
  console.log(JSON.stringify(output));
}

main();
