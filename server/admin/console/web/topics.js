// SPDX-License-Identifier: Apache-2.0
// The list of topics.

import { createTopic } from "./actions.js";
import { get } from "./api.js";
import { h } from "./dom.js";
import { byteRate, bytes, count, rate } from "./format.js";
import {
  badge,
  button,
  card,
  heading,
  input,
  nameFilter,
  paged,
  table,
  topicLink,
} from "./widgets.js";

function nameCell(topic) {
  return h(
    "div.row",
    topicLink(topic.name),
    topic.internal && badge("Internal"),
    topic.cleanup_policy?.includes("compact") && badge("Compacted"),
    topic.offline > 0 && badge(`${count(topic.offline)} offline`, "bad"),
    topic.under_replicated > 0 &&
      badge(`${count(topic.under_replicated)} under-replicated`, "warning"),
  );
}

const COLUMNS = [
  ["Topic", nameCell, ".name", "name"],
  ["Partitions", (topic) => count(topic.partition_count), ".number.secondary", "partitions"],
  ["Replicas", (topic) => count(topic.replication_factor), ".number.secondary"],
  ["Records", (topic) => count(topic.records), ".number", "records"],
  ["Size", (topic) => bytes(topic.size_bytes), ".number", "size"],
  ["Records in", (topic) => rate(topic.records_in_per_second), ".number.secondary"],
  ["Bytes in", (topic) => byteRate(topic.bytes_in_per_second), ".number.secondary"],
  ["Bytes out", (topic) => byteRate(topic.bytes_out_per_second), ".number.secondary"],
];

export function topicsPage(page) {
  const emptyText = () =>
    page.query.q
      ? "No topic matches the filter."
      : "No topics yet, or none that you may see. Produce to one, or run: gneiss topics --bootstrap-server HOST:9092 --create --topic NAME";
  const list = paged(
    page,
    (query, signal) => get(["topics"], query, signal),
    ({ topics, total }, pager) =>
      card(null, table(COLUMNS, topics, emptyText(), list), pager(total)),
  );
  const internal = input("internal", {
    type: "checkbox",
    checked: page.query.internal === "true",
    onchange: ({ target }) => list.change({ internal: target.checked }),
  });
  return [
    heading("Topics", {
      action:
        page.allows("create-topic") && button("Create topic", createTopic, { class: "primary" }),
    }),
    h(
      "div.row",
      nameFilter(page, list, "Filter topics"),
      h("label.muted", internal, " Show internal topics"),
    ),
    list.element,
  ];
}
