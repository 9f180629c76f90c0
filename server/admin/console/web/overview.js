// SPDX-License-Identifier: Apache-2.0
// The first page: what needs attention, and this broker's recent history.

import { get, poll } from "./api.js";
import { Chart } from "./chart.js";
import { clusterStats, healthNotices } from "./cluster.js";
import { h, replace } from "./dom.js";
import { byteRate, bytes, milliseconds, plural, rate } from "./format.js";
import { GROUP_COLUMNS, noGroupsText, unreachableNotice } from "./groups.js";
import { card, heading, link, live, notice, table } from "./widgets.js";

const GROUPS_PER_REQUEST = 100;
const GROUPS_CHECKED_MAX = 2000;
const GROUPS_SHOWN = 5;
// Title, format, and the field of a sample for each series.
const PLOTS = [
  ["Throughput", byteRate, { In: "bytes_in_per_second", Out: "bytes_out_per_second" }],
  ["Rates", rate, { "Records in": "records_in_per_second", Requests: "requests_per_second" }],
  ["Produce latency", milliseconds, { p50: "produce_p50_ms", p99: "produce_p99_ms" }],
  ["Disk", bytes, { Used: "disk_used_bytes", Free: "disk_free_bytes" }],
];

function upstreamNotice({ upstream }) {
  const findings = [
    upstream?.connected === false && "The upstream link is disconnected",
    upstream?.topics.some(({ stopped }) => stopped.length > 0) && "A linked topic has stopped",
  ].filter(Boolean);
  return (
    findings.length > 0 &&
    notice("warning", findings.join(" · "), link("Show the cluster", ["cluster"]))
  );
}

async function loadGroups(signal) {
  const read = (skip) => get(["groups"], { skip, limit: GROUPS_PER_REQUEST }, signal);
  const all = await read(0);
  const end = Math.min(all.total, GROUPS_CHECKED_MAX);
  for (let skip = GROUPS_PER_REQUEST; skip < end; skip += GROUPS_PER_REQUEST)
    all.groups.push(...(await read(skip)).groups);
  return all;
}

// An abandoned group is less urgent than one whose members are stuck.
function urgency({ problems, health }) {
  if (problems.some(({ reason }) => reason !== "no_members")) return 3;
  return problems.length > 0 ? 2 : Number(health === "unknown");
}

function groupsCard(listing) {
  const { groups, total } = listing;
  const ranked = groups.toSorted((a, b) => urgency(b) - urgency(a) || b.lag - a.lag);
  const stuckCount = groups.filter(({ problems }) => problems.length > 0).length;
  return card(
    stuckCount > 0 ? `${plural(stuckCount, "group")} to check` : "Groups with the most lag",
    table(GROUP_COLUMNS, ranked.slice(0, GROUPS_SHOWN), noGroupsText(listing)),
    total > GROUPS_SHOWN &&
      h(
        "footer",
        total > groups.length && `Of the first ${groups.length} by name. `,
        link(`Show all ${plural(total, "group")}`, ["groups"]),
      ),
  );
}

function plots(pageSignal) {
  const charts = PLOTS.map(([title, format]) => new Chart(title, format));
  const grid = h(
    "div.columns",
    charts.map(({ element }) => element),
  );
  const region = h("div.stack");
  const show = ({ samples }) => {
    const column = (key) => samples.map((sample) => sample[key]);
    for (const [index, [, , fields]] of PLOTS.entries()) {
      charts[index].update(
        column("timestamp"),
        Object.entries(fields).map(([name, key]) => ({ name, values: column(key) })),
      );
    }
    if (!grid.isConnected)
      replace(region, grid, h("small.muted", "The plots cover this broker, for up to 15 minutes."));
  };
  poll(
    pageSignal,
    (signal) => get(["history"], {}, signal),
    show,
    (error) => replace(region, notice("neutral", "No plots", error.message)),
  );
  return region;
}

export function overviewPage(page) {
  const summary = live(
    page.signal,
    (signal) => Promise.all([get(["cluster"], {}, signal), loadGroups(signal)]),
    ([cluster, groups]) => [
      h(
        "div.stack",
        healthNotices(cluster, link("Show the cluster", ["cluster"])),
        upstreamNotice(cluster),
        unreachableNotice(groups),
      ),
      clusterStats(cluster),
      groupsCard(groups),
    ],
  );
  return [heading("Overview"), summary.element, plots(page.signal)];
}
