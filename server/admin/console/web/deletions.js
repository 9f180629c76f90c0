// SPDX-License-Identifier: Apache-2.0
// The dialogs that delete records, a topic or a group.

import { runningConsumerNotice } from "./actions.js";
import { get, post } from "./api.js";
import { confirmByName, openDialog, toast } from "./dialog.js";
import { h } from "./dom.js";
import { count, optionalNumber, parsePartitions, plural } from "./format.js";
import {
  button,
  card,
  errorNotice,
  field,
  input,
  notice,
  positionFields,
  table,
} from "./widgets.js";

const GROUPS_NAMED = 5;
const DELETION_COLUMNS = [
  ["Partition", (row) => row.partition],
  ["Offsets", (row) => `${count(row.previous)}–${count(row.offset - 1)}`, ".number"],
  ["Count", (row) => count(row.offset - row.previous), ".number"],
];

function consumersNotice({ name }) {
  const region = h("div.stack");
  const show = ({ groups, total }) =>
    total > 0 &&
    region.append(
      notice(
        "warning",
        `Consumed by ${plural(total, "group")}`,
        groups.map((group) => group.name).join(", ") + (total > groups.length ? ", …" : ""),
      ),
    );
  get(["groups"], { topic: name, limit: GROUPS_NAMED }).then(show, (error) =>
    region.append(notice("neutral", "Its groups are unknown", error.message)),
  );
  return region;
}

// Deletes up to the previewed offsets, so records that arrive meanwhile are kept.
export function deleteRecords(topic, onDeleted) {
  const { name, id } = topic;
  const route = ["topics", name, "records", "delete"];
  const content = [
    topic.cleanup_policy === "compact" &&
      notice(
        "warning",
        "This topic is compacted",
        "Its records can be deleted only with cleanup.policy=compact,delete. To delete one key, produce a tombstone.",
      ),
    h("p.muted", "Nothing changes until you confirm the preview."),
    h(
      "div.columns",
      field("Partitions", input("partitions", { placeholder: "All" })),
      positionFields("Delete all before", { latest: "The end of the log" }),
    ),
  ];
  openDialog(`Delete records of ${name}`, content, "Preview", async (values) => {
    const plan = await post(route, {
      id,
      to: values.position,
      offset: optionalNumber(values.offset),
      timestamp: values.time && Date.parse(values.time),
      partitions: parsePartitions(values.partitions),
      dry_run: true,
    });
    const offsets = plan.offsets.filter((row) => row.offset > row.previous);
    if (offsets.length === 0) throw new Error("There are no records before this position.");
    const total = plural(
      offsets.reduce((sum, row) => sum + row.offset - row.previous, 0),
      "record",
    );
    const preview = [
      card(null, h("div.versions", table(DELETION_COLUMNS, offsets))),
      h("p.muted", "These are offsets. Transaction markers and compacted records have one, too."),
      consumersNotice(topic),
    ];
    return confirmByName(`Delete up to ${total}?`, preview, name, "Delete", async () => {
      await post(route, { id, offsets, confirm: name });
      toast(`Deleted up to ${total}.`);
      onDeleted();
    });
  });
}

export function deleteTopic(topic) {
  const { name, id } = topic;
  const records =
    topic.records === null ? "all records" : `up to ${plural(topic.records, "record")}`;
  const content = [
    h(
      "p",
      `This deletes ${records} in ${plural(topic.partition_count, "partition")}, the configs and the committed offsets.`,
    ),
    consumersNotice(topic),
  ];
  confirmByName(`Delete topic ${name}?`, content, name, "Delete", async () => {
    await post(["topics", name, "delete"], { id, confirm: name });
    toast("Deleted the topic.");
    location.hash = "#/topics";
  });
}

export function deleteGroupButton({ name, allows }) {
  const effect =
    "This deletes the group's offsets. Consumers that join it later start where auto.offset.reset says. Stop its consumers first.";
  const open = async () =>
    confirmByName(
      `Delete group ${name}?`,
      [h("p", effect), await runningConsumerNotice(name).catch(errorNotice)],
      name,
      "Delete",
      async () => {
        await post(["groups", name, "delete"], { confirm: name });
        toast("Deleted the group.");
        location.hash = "#/groups";
      },
    );
  return allows("delete-group") && button("Delete group", open, { class: "danger" });
}
