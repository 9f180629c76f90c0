// SPDX-License-Identifier: Apache-2.0
// The dialog that produces a record. A key or value whose subject exists is serialized with it.

import { get, post } from "./api.js";
import { openDialog, toast } from "./dialog.js";
import { h, replace } from "./dom.js";
import { optionalNumber, parsePairs, words } from "./format.js";
import { schemaText, typeName } from "./schema-text.js";
import { PLAIN_FORMATS } from "./value.js";
import { card, field, input, notice, numberInput, select, showField, textArea } from "./widgets.js";

async function loadSchema(subject, version) {
  const number = version || (await get(["subjects", subject], { limit: 0 })).version;
  return get(["subjects", subject, "versions", number]);
}

// An unavailable registry does not mean that the topic has no schema.
function hasSubject(page, part) {
  return (
    page.hasRegistry &&
    get(["subjects", `${page.name}-${part}`], { limit: 0 }).then(
      ({ deleted }) => !deleted,
      (error) => error.retriable,
    )
  );
}

// The chosen schema, which expands to its text and to the fields that choose another.
function schemaChoice(defaultSubject) {
  const subject = input(null, { value: defaultSubject });
  const version = numberInput(null, 1, "Latest");
  const message = field("Message", input(null, { placeholder: "The first" }));
  const summary = h("summary", "Loading the schema…");
  const text = h("div.stack");
  const element = h(
    "details.choice",
    summary,
    h(
      "div.stack",
      h("div.columns", field("Subject", subject), field("Version", version), message),
      text,
    ),
  );
  const show = (title, schema) => {
    replace(summary, title);
    replace(text, schema && card(null, h("div.versions", schemaText(schema))));
    showField(message, schema?.type === "PROTOBUF");
    element.open ||= !schema;
  };
  element.onchange = () =>
    loadSchema(subject.value.trim(), version.value).then(
      (schema) => show(`${typeName(schema)}: ${schema.subject}, version ${schema.version}`, schema),
      (error) => show(`No schema: ${error.message}`),
    );
  const read = () => ({
    subject: subject.value.trim(),
    version: optionalNumber(version.value),
    message: message.control.value.trim(),
  });
  return { element, load: element.onchange, read };
}

// `part` is "key" or "value". read() gives it as the API takes it.
function partEditor(page, part, control, hasSchema) {
  const formats = {
    ...(page.hasRegistry && { schema: "Schema" }),
    json: "JSON",
    ...PLAIN_FORMATS,
    null: part === "key" ? "Null" : "Null (tombstone)",
  };
  const format = select(`${part}_format`, formats, hasSchema ? "schema" : "text");
  const schema = schemaChoice(`${page.name}-${part}`);
  const remark = h("div.stack");
  format.onchange = () => {
    control.disabled = format.value === "null";
    if (format.value === "schema") {
      replace(remark, schema.element);
      schema.load();
    } else {
      replace(
        remark,
        hasSchema &&
          !control.disabled &&
          notice(
            "warning",
            `This topic's ${part}s have a schema`,
            "Consumers that use it will fail on this record.",
          ),
      );
    }
  };
  format.onchange();
  const read = () => {
    if (control.disabled || (part === "key" && control.value === "")) return null;
    const data = format.value === "hex" ? control.value.replace(/\s/g, "") : control.value;
    return { format: format.value, data, ...(format.value === "schema" && schema.read()) };
  };
  return {
    elements: [
      h("div.part", field(words(part), control), field(`${words(part)} format`, format)),
      remark,
    ],
    read,
  };
}

export async function produceRecord(page, onProduced) {
  const [keyHasSchema, valueHasSchema] = await Promise.all([
    hasSubject(page, "key"),
    hasSubject(page, "value"),
  ]);
  if (page.signal.aborted || document.querySelector("dialog[open]")) return;
  const key = partEditor(page, "key", input("key", { placeholder: "null" }), keyHasSchema);
  const value = partEditor(page, "value", textArea("value", 6), valueHasSchema);
  const content = [
    key.elements,
    value.elements,
    h(
      "div.part",
      field("Headers, one name=value per line", textArea("headers", 2)),
      field("Partition", numberInput("partition", 0, "By key")),
    ),
  ];
  openDialog(`Produce to ${page.name}`, content, "Produce", async (values) => {
    const { partition, offset } = await post(["topics", page.name, "records"], {
      key: key.read(),
      value: value.read(),
      partition: optionalNumber(values.partition),
      headers: parsePairs(values.headers, { keepsSpaces: true }).map(([name, text]) => ({
        key: name,
        value: text,
      })),
    });
    toast(`Produced to partition ${partition} at offset ${offset}.`);
    onProduced();
  });
}
