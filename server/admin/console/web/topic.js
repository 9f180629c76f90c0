// SPDX-License-Identifier: Apache-2.0
// One topic: its records, groups, partitions and configs.

import { get } from "./api.js";
import { REPLICA_COLUMNS } from "./cluster.js";
import { topicConfigs } from "./configs.js";
import { deleteRecords, deleteTopic } from "./deletions.js";
import { h, patch } from "./dom.js";
import { eventTabs, hasHistory, topicBlockedKeys, topicTimers } from "./events.js";
import { byteRate, bytes, count, rate } from "./format.js";
import { topicGroups } from "./groups.js";
import { produceRecord } from "./produce.js";
import { RecordBrowser } from "./records.js";
import { button, card, heading, link, paged, stats, table, tabs } from "./widgets.js";

const TABS = ["records", "groups", "partitions", "configs"];
// The tabs that load their own content.
const LISTS = new Map([
  ["groups", topicGroups],
  ["timers", topicTimers],
  ["blocked", topicBlockedKeys],
]);

function sizeFields(topic) {
  return [
    ["remote_size_bytes" in topic ? "Local size" : "Size", "size_bytes"],
    ["On disk", "disk_size_bytes"],
    ["Remote size", "remote_size_bytes"],
  ].filter(([, field]) => field in topic);
}

function summary(topic) {
  return stats({
    Partitions: count(topic.partition_count),
    Records: count(topic.records),
    ...Object.fromEntries(sizeFields(topic).map(([label, field]) => [label, bytes(topic[field])])),
    "Records in": rate(topic.records_in_per_second),
    "Bytes in": byteRate(topic.bytes_in_per_second),
    "Bytes out": byteRate(topic.bytes_out_per_second),
  });
}

function partitionTable(topic) {
  const { name, partitions } = topic;
  const columns = [
    ["Partition", ({ partition }) => link(partition, ["topics", name], { partition })],
    ...REPLICA_COLUMNS,
    ["Log start offset", (row) => count(row.log_start_offset), ".number"],
    ["Last stable offset", (row) => count(row.last_stable_offset), ".number"],
    ["High watermark", (row) => count(row.high_watermark), ".number"],
    ...sizeFields(topic).map(([label, field]) => [label, (row) => bytes(row[field]), ".number"]),
  ];
  return table(columns, partitions, "No partitions on this page.");
}

function actionButtons(page, topic, onChanged) {
  const deletion = (action, text, open) =>
    page.allows(action) &&
    !topic.protected &&
    button(text, () => open(topic, onChanged), { class: "danger" });
  return [
    page.allows("produce") &&
      !topic.internal &&
      button("Produce record", () => produceRecord(page, onChanged)),
    deletion("delete-records", "Delete records", deleteRecords),
    deletion("delete-topic", "Delete topic", deleteTopic),
  ];
}

export function topicPage(page) {
  const tab = TABS.includes(page.tab) || LISTS.has(page.tab) ? page.tab : "records";
  const actions = h("div.row");
  const list = h("div.stack");
  let browser;
  const refresh = () => {
    region.refresh();
    browser?.refresh();
  };
  let id;
  const render = (topic, pager) => {
    if (id && id !== topic.id) browser?.restart();
    id = topic.id;
    list.style.display = "";
    if (tab === "records" && !browser) {
      browser = new RecordBrowser(page, hasHistory(topic));
      list.append(browser.element);
    }
    if (LISTS.has(tab) && !list.firstChild) list.append(LISTS.get(tab)(page));
    patch(actions, actionButtons(page, topic, refresh));
    return [
      summary(topic),
      tabs([...TABS, ...eventTabs(topic)], ["topics", page.name], tab),
      tab === "partitions" && card(null, partitionTable(topic), pager(topic.partition_count)),
      tab === "configs" && topicConfigs(page, topic, refresh),
    ];
  };
  // The records of a topic that is gone, or no longer allowed, do not stay on the page.
  const load = (query, signal) =>
    get(["topics", page.name], query, signal).catch((error) => {
      if (error.retriable === false) list.style.display = "none";
      throw error;
    });
  const region = paged(page, load, render);
  return [
    heading(page.name, { parent: link("Topics", ["topics"]), action: actions }),
    region.element,
    list,
  ];
}
