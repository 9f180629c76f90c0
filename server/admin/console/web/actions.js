// SPDX-License-Identifier: Apache-2.0
// The dialogs that change something. Each needs its entry in console.allow.

import { path, post } from "./api.js";
import { openDialog, toast } from "./dialog.js";
import { h } from "./dom.js";
import { count, parsePartitions, plural } from "./format.js";
import { card, field, input, positionFields, select, table } from "./widgets.js";

const PREVIEW_ROWS_MAX = 100;
const RESET_COLUMNS = [
  ["Topic", (row) => row.topic, ".name"],
  ["Partition", (row) => row.partition, ".number"],
  ["From", (row) => count(row.previous), ".number"],
  ["To", (row) => h("b", count(row.offset)), ".number"],
];

const optionalNumber = (text) => (text ? Number(text) : undefined);
const numberInput = (name, min, placeholder) => input(name, { type: "number", min, placeholder });
const textArea = (name, rows, placeholder) =>
  h("textarea", { name, rows, placeholder, spellcheck: "false" });

function parsePairs(text) {
  return text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const at = line.indexOf("=");
      if (at < 1) throw new Error(`"${line}" is not of the form name=value.`);
      return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
    });
}

export function createTopic() {
  const content = [
    field("Name", input("name", { required: true })),
    h(
      "div.columns",
      field("Partitions", numberInput("partitions", 1, "Broker default")),
      field("Replication factor", numberInput("replicas", 1, "Broker default")),
    ),
    field("Configs, one name=value per line", textArea("configs", 3, "cleanup.policy=compact")),
  ];
  openDialog("Create topic", content, "Create", async (values) => {
    const { name } = await post(["topics"], {
      name: values.name.trim(),
      partitions: optionalNumber(values.partitions),
      replication_factor: optionalNumber(values.replicas),
      configs: Object.fromEntries(parsePairs(values.configs)),
    });
    location.hash = `#/${path(["topics", name])}`;
  });
}

export function produceRecord(topic, onProduced) {
  const content = [
    field("Key", input("key", { placeholder: "null" })),
    field("Value", textArea("value", 6)),
    h(
      "div.columns",
      field(
        "Value format",
        select("format", { text: "Text", json: "JSON", hex: "Hex", tombstone: "Null (tombstone)" }),
      ),
      field("Partition", numberInput("partition", 0, "By key")),
    ),
    field("Headers, one name=value per line", textArea("headers", 2)),
  ];
  openDialog(`Produce to ${topic}`, content, "Produce", async ({ format, ...values }) => {
    const data = format === "hex" ? values.value.replace(/\s/g, "") : values.value;
    const { partition, offset } = await post(["topics", topic, "records"], {
      key: values.key || null,
      value: format === "tombstone" ? null : { format, data },
      partition: optionalNumber(values.partition),
      headers: parsePairs(values.headers).map(([key, value]) => ({ key, value })),
    });
    toast(`Produced to partition ${partition} at offset ${offset}.`);
    onProduced();
  });
}

function confirmReset(offsets, reset) {
  const hidden = offsets.length - PREVIEW_ROWS_MAX;
  const preview = card(
    null,
    table(RESET_COLUMNS, offsets.slice(0, PREVIEW_ROWS_MAX), "The group has no offsets."),
    hidden > 0 && h("footer", `and ${count(hidden)} more`),
  );
  openDialog(`Reset ${plural(offsets.length, "offset")}?`, preview, "Reset", reset);
}

// Shows the result of a dry run first.
export function resetOffsets(group, onReset) {
  const content = [
    h(
      "p.muted",
      "Stop the group's consumers first. Nothing changes until you confirm the preview.",
    ),
    h(
      "div.columns",
      field("Topic", input("topic", { placeholder: "All with committed offsets" })),
      field("Partitions", input("partitions", { placeholder: "All" })),
      positionFields("Reset to", { earliest: "Earliest", latest: "Latest" }),
    ),
  ];
  openDialog(`Reset offsets of ${group}`, content, "Preview", async (values) => {
    const route = ["groups", group, "offsets"];
    const request = {
      to: values.position,
      offset: optionalNumber(values.offset),
      timestamp: values.time && Date.parse(values.time),
      topic: values.topic.trim() || undefined,
      partitions: parsePartitions(values.partitions),
    };
    const preview = await post(route, { ...request, dry_run: true });
    confirmReset(preview.offsets, async () => {
      const { offsets } = await post(route, request);
      toast(`Reset ${plural(offsets.length, "offset")}.`);
      onReset();
    });
  });
}
