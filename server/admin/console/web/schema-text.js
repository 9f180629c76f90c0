// SPDX-License-Identifier: Apache-2.0
// Shows a schema: { type, schema }.

import { h } from "./dom.js";
import { indentedJson } from "./value.js";

export const TYPES = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };
export const typeName = ({ type }) => (Object.hasOwn(TYPES, type) ? TYPES[type] : type);
export const schemaText = ({ type, schema }) =>
  h("pre.schema", type === "PROTOBUF" ? schema : indentedJson(schema));
