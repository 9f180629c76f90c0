// SPDX-License-Identifier: Apache-2.0
// Brokers, the controller quorum, unhealthy partitions and the upstream link.

import { get } from "./api.js";
import { h } from "./dom.js";
import { bytes, count, seconds, UNKNOWN, words } from "./format.js";
import { badge, card, heading, link, live, notice, stats, table, topicLink } from "./widgets.js";

export const REPLICA_COLUMNS = [
  ["Leader", ({ leader }) => leader ?? badge("Offline", "bad")],
  ["Replicas", ({ replicas }) => replicas.join(", ")],
  [
    "In sync",
    ({ isr, replicas }) =>
      badge(isr.join(", ") || "None", isr.length < replicas.length ? "warning" : "good"),
  ],
];
const UNHEALTHY_COLUMNS = [
  [
    "Partition",
    ({ topic, partition }) => link(`${topic}-${partition}`, ["topics", topic, "partitions"]),
    ".name",
  ],
  ...REPLICA_COLUMNS,
];
const BROKER_COLUMNS = [
  ["ID", ({ id }) => h("b", id)],
  [
    "Status",
    ({ status }) => (status === "up" ? badge("Active", "good") : badge(words(status), "bad")),
  ],
  [
    "Address",
    ({ host, port }) =>
      host ? h("code", host.includes(":") ? `[${host}]` : host, ":", port) : UNKNOWN,
  ],
  ["Configs", ({ id }) => link("Show", ["cluster", id])],
  ["Rack", ({ rack }) => rack ?? UNKNOWN, ".secondary"],
  ["Leaders", (broker) => count(broker.leaders), ".number"],
  ["Replicas", (broker) => count(broker.replicas), ".number"],
  ["Disk free", (broker) => bytes(broker.disk_free_bytes), ".number"],
  ["Disk total", (broker) => bytes(broker.disk_total_bytes), ".number"],
];
const QUORUM_COLUMNS = [
  ["Node", ({ id }) => h("b", id)],
  [
    "Role",
    ({ role, responds }) =>
      responds
        ? badge(words(role), role === "leader" ? "good" : "neutral")
        : badge(`${words(role)}, does not respond`, "bad"),
  ],
  ["Log end offset", (replica) => count(replica.log_end_offset), ".number"],
  ["Lag", (replica) => count(replica.lag), ".number"],
];
const UPSTREAM_COLUMNS = [
  [
    "Topic",
    ({ name, stopped }) =>
      h(
        "div.row",
        topicLink(name),
        stopped.map((reason) => badge(`Stopped: ${words(reason)}`, "bad")),
      ),
    ".name",
  ],
  ["Lag", (topic) => count(topic.lag), ".number"],
  ["Time lag", (topic) => seconds(topic.lag_seconds), ".number"],
  ["Dropped records", (topic) => count(topic.dropped_records), ".number"],
];

// Unlike the counts of topics and partitions, these include internal topics.
const unhealthyCount = (value, tone, isStale) =>
  isStale
    ? h("div.row", UNKNOWN, badge("not known", "bad"))
    : h("div.row", count(value), value > 0 && badge("incl. internal", tone));

function problemText({ message, count: total, names }) {
  const more = total > names.length ? ` and ${count(total - names.length)} more` : "";
  return names.length > 0 ? `${message}: ${names.join(", ")}${more}` : `${message}.`;
}

export function healthNotices({ problems, stale, offline, hides_topics: hidesTopics }, action) {
  const hidden = [hidesTopics && "some topics", stale === null && "the controller quorum"];
  return [
    problems.length > 0 &&
      notice(
        stale || offline > 0 ? "bad" : "warning",
        "The cluster is not healthy",
        ...problems.map(problemText),
        action,
      ),
    hidden.some(Boolean) &&
      notice(
        "neutral",
        "This covers only what you may see",
        `ACLs hide ${hidden.filter(Boolean).join(" and ")} from you.`,
      ),
  ];
}

export function clusterStats(cluster) {
  const active = cluster.brokers.filter(({ status }) => status === "up");
  return stats({
    "Active brokers": `${active.length} of ${cluster.brokers.length}`,
    Topics: count(cluster.topic_count),
    Partitions: count(cluster.partition_count),
    "Under-replicated": unhealthyCount(cluster.under_replicated, "warning", cluster.stale),
    Offline: unhealthyCount(cluster.offline, "bad", cluster.stale),
  });
}

function quorumCard(quorum) {
  return card(
    "Controller quorum",
    table(
      QUORUM_COLUMNS,
      quorum?.replicas ?? [],
      "No controller responds, or you lack the Describe permission on the cluster.",
    ),
    quorum &&
      h("footer", `Leader epoch ${quorum.epoch} · high watermark ${count(quorum.high_watermark)}`),
  );
}

function upstreamCard({ connected, topics, cluster_id: id }) {
  const state = connected ? badge("Connected", "good") : badge("Disconnected", "bad");
  return card(
    h("span.row", "Upstream link", state),
    table(UPSTREAM_COLUMNS, topics, "This broker leads no linked partition."),
    id && h("footer", "Upstream cluster ID ", h("code", id)),
  );
}

function unhealthyCard({ unhealthy_partitions: rows, health, offline, under_replicated: lacking }) {
  const none =
    health === "healthy"
      ? "Every partition has a leader, and all replicas are in sync."
      : "None is known to this broker, among the topics that you may see.";
  return card(
    "Offline and under-replicated partitions",
    table(UNHEALTHY_COLUMNS, rows, none),
    rows.length < offline + lacking &&
      h("footer", `The first ${count(rows.length)} of ${count(offline + lacking)}`),
  );
}

function render(cluster) {
  return [
    h("div.stack", healthNotices(cluster)),
    clusterStats(cluster),
    card(
      "Brokers",
      table(BROKER_COLUMNS, cluster.brokers, "No brokers."),
      h("footer", "Cluster ID ", h("code", cluster.cluster_id)),
    ),
    quorumCard(cluster.quorum),
    cluster.upstream && upstreamCard(cluster.upstream),
    unhealthyCard(cluster),
  ];
}

export function clusterPage(page) {
  return [
    heading("Cluster"),
    live(page.signal, (signal) => get(["cluster"], {}, signal), render).element,
  ];
}
