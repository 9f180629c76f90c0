// SPDX-License-Identifier: Apache-2.0
// One topic: its records, partitions and configs.

import { produceRecord } from "./actions.js";
import { get } from "./api.js";
import { REPLICA_COLUMNS } from "./cluster.js";
import { h } from "./dom.js";
import { byteRate, bytes, count, rate, UNKNOWN, words } from "./format.js";
import { RecordBrowser } from "./records.js";
import { badge, button, card, heading, link, paged, stats, table } from "./widgets.js";

const TABS = ["records", "partitions", "configs"];
const SOURCES = ["topic", "broker", "default"];
const CONFIG_COLUMNS = [
  ["Name", ({ name }) => h("code", name), ".name"],
  ["Value", ({ value }) => h("code", value ?? UNKNOWN), ".name"],
  ["Source", ({ source }) => badge(words(source), source === "default" ? "neutral" : "good")],
];

function summary(topic) {
  return stats({
    Partitions: count(topic.partition_count),
    Records: count(topic.records),
    Size: bytes(topic.size_bytes),
    "Records in": rate(topic.records_in_per_second),
    "Bytes in": byteRate(topic.bytes_in_per_second),
    "Bytes out": byteRate(topic.bytes_out_per_second),
  });
}

function tabs(name, current) {
  const links = TABS.map((tab) => link(words(tab), ["topics", name, tab]));
  links[TABS.indexOf(current)].ariaCurrent = "page";
  return h("nav.tabs", { "aria-label": "Topic" }, links);
}

function partitionTable({ name, partitions }) {
  const columns = [
    ["Partition", ({ partition }) => link(partition, ["topics", name], { partition })],
    ...REPLICA_COLUMNS,
    ["Log start offset", (row) => count(row.log_start_offset), ".number"],
    ["Last stable offset", (row) => count(row.last_stable_offset), ".number"],
    ["High watermark", (row) => count(row.high_watermark), ".number"],
    ["Size", (row) => bytes(row.size_bytes), ".number"],
  ];
  return table(columns, partitions, "No partitions on this page.");
}

function configTable({ configs }) {
  const rank = (config) => SOURCES.indexOf(config.source);
  const sorted = (configs ?? []).toSorted(
    (a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name),
  );
  return table(CONFIG_COLUMNS, sorted, "Configs need the DescribeConfigs permission on the topic.");
}

export function topicPage(page) {
  const tab = TABS.includes(page.tab) ? page.tab : "records";
  const records = h("div.stack");
  let browser;
  const render = (topic, pager) => {
    if (tab === "records" && !browser) {
      browser = new RecordBrowser(page, topic.partition_count);
      records.append(browser.element);
    }
    return [
      summary(topic),
      tabs(page.name, tab),
      tab === "partitions" && card(null, partitionTable(topic), pager(topic.partition_count)),
      tab === "configs" && card(null, configTable(topic)),
    ];
  };
  const region = paged(page, (query, signal) => get(["topics", page.name], query, signal), render);
  const produce = () => produceRecord(page.name, () => browser?.refresh());
  return [
    heading(page.name, {
      parent: link("Topics", ["topics"]),
      action: page.allows("produce") && button("Produce record", produce),
    }),
    region.element,
    records,
  ];
}
