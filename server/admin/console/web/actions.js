// SPDX-License-Identifier: Apache-2.0
// The dialogs that create a topic and reset offsets. Each needs its entry in console.allow.

import { get, path, post } from "./api.js";
import { openDialog, toast } from "./dialog.js";
import { h } from "./dom.js";
import {
  count,
  optionalNumber,
  parsePairs,
  parsePartitions,
  plural,
  seconds,
  words,
} from "./format.js";
import {
  card,
  field,
  input,
  notice,
  numberInput,
  positionFields,
  table,
  textArea,
} from "./widgets.js";

const PREVIEW_ROWS_MAX = 100;
const COMMIT_INTERVAL_SECONDS_MAX = 60;
const RESET_COLUMNS = [
  ["Topic", (row) => row.topic, ".name"],
  ["Partition", (row) => row.partition, ".number"],
  ["From", (row) => count(row.previous), ".number"],
  ["To", (row) => h("b", count(row.offset)), ".number"],
];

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

// A consumer that uses assign() is no member, so the coordinator cannot keep it from committing.
export async function runningConsumerNotice(group) {
  const { memberless_commit_seconds: age } = await get(["groups", group], { limit: 0 });
  return (
    age !== null &&
    age < COMMIT_INTERVAL_SECONDS_MAX &&
    notice(
      "warning",
      "A consumer may be running",
      `An offset was committed ${seconds(age)} ago. Unless that was a reset, a consumer that uses assign() will overwrite this change. Stop it first.`,
    )
  );
}

async function confirmReset(group, target, offsets, reset) {
  const hidden = offsets.length - PREVIEW_ROWS_MAX;
  const preview = card(
    null,
    table(RESET_COLUMNS, offsets.slice(0, PREVIEW_ROWS_MAX), "The group has no offsets."),
    hidden > 0 && h("footer", `and ${count(hidden)} more`),
  );
  const title = `Reset ${plural(offsets.length, "offset")} of ${group}?`;
  return openDialog(
    title,
    [h("p", `To: ${target}`), await runningConsumerNotice(group), preview],
    "Reset",
    reset,
  );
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
    const target = values.time
      ? new Date(values.time).toString()
      : (values.offset ?? words(values.position));
    return confirmReset(group, target, preview.offsets, async () => {
      const { offsets } = await post(route, { offsets: preview.offsets });
      toast(`Reset ${plural(offsets.length, "offset")}.`);
      onReset();
    });
  });
}
