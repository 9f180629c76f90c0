// SPDX-License-Identifier: Apache-2.0
// One group: why it is stuck, its offsets and its members.

import { resetOffsets } from "./actions.js";
import { get } from "./api.js";
import { deleteGroupButton } from "./deletions.js";
import { h } from "./dom.js";
import { count, partitionRanges, seconds, UNKNOWN, words } from "./format.js";
import { problemBadge } from "./groups.js";
import { button, card, heading, link, notice, paged, stats, table, topicLink } from "./widgets.js";

function assignmentCell({ assignment }) {
  if (assignment.length === 0) return h("span.muted", "None");
  return assignment.map(({ topic, partitions }) =>
    h("div", topicLink(topic), " ", partitionRanges(partitions)),
  );
}

const MEMBER_COLUMNS = [
  ["Client ID", (member) => member.client_id, ".name"],
  [
    "Member ID",
    (member) => [
      h("code", member.id),
      member.instance_id && h("div.muted", `Instance ${member.instance_id}`),
    ],
    ".name.secondary",
  ],
  ["Host", (member) => member.host.replace(/^\//, "")],
  [
    "Subscription",
    ({ subscription, subscription_pattern: pattern }) =>
      [...subscription, pattern].filter(Boolean).join(", ") || UNKNOWN,
    ".name.secondary",
  ],
  ["Assignment", assignmentCell, ".name"],
  ["Lag", (member) => count(member.lag), ".number"],
];

const EVENT_COLUMNS = [
  ["Event", (event) => event.message, ".name"],
  ["Age", (event) => seconds(event.age_seconds), ".number"],
];

function problemNotice({ reason, message, advice, partitions, partition_count: total }) {
  const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`).join(", ");
  const more = total > partitions.length ? ` and ${count(total - partitions.length)} more` : "";
  return notice(
    "warning",
    words(reason),
    message,
    advice && [h("b", "What to do: "), advice],
    names && h("span.muted", `Affects ${names}${more}`),
  );
}

function diagnosis({ problems, health, hides_topics: hidesTopics }) {
  if (problems.length > 0) return problems.map(problemNotice);
  const coverage = hidesTopics && "This covers only the topics that you may see.";
  if (health === "no_visible_lag") return notice("neutral", "No records are waiting", coverage);
  if (health === "caught_up")
    return notice("good", "Caught up", "No records are waiting for this group.");
  return notice(
    "neutral",
    health === "behind" ? "Records are waiting" : "Progress not known yet",
    "Keep this page open: a stalled or slow member is reported after 15 s, or 60 s in a streams group.",
    coverage,
  );
}

// Leads to the record that the group reads next.
function offsetCell({ topic, partition, committed_offset: offset, lag }) {
  const route = ["topics", topic];
  if (offset != null) return link(count(offset), route, { partition, position: "offset", offset });
  return lag > 0 ? link("None", route, { partition, position: "earliest" }) : UNKNOWN;
}

function offsetTable(group) {
  const clients = new Map(group.members.map((member) => [member.id, member.client_id]));
  const columns = [
    [
      "Partition",
      ({ topic, partition, problem }) =>
        h(
          "div.row",
          link(`${topic}-${partition}`, ["topics", topic], { partition }),
          problem && problemBadge(problem),
        ),
      ".name",
    ],
    [
      "Assigned to",
      (row) => row.members.map((id) => clients.get(id) || id).join(", ") || UNKNOWN,
      ".name.secondary",
    ],
    [group.type === "share" ? "Start offset" : "Committed", offsetCell, ".number"],
    ["Last stable offset", (row) => count(row.last_stable_offset), ".number.secondary"],
    ["High watermark", (row) => count(row.high_watermark), ".number.secondary"],
    ["Lag", (row) => count(row.lag), ".number"],
    ["Time lag", (row) => seconds(row.lag_seconds), ".number"],
  ];
  return table(columns, group.partitions, "No offsets or assignments.");
}

function render(group, pager) {
  return [
    h("div.stack", diagnosis(group)),
    stats({
      Lag: count(group.lag),
      "Time lag": seconds(group.lag_seconds),
      State: group.state.replace(/(?<=[a-z])[A-Z]/g, (initial) => ` ${initial.toLowerCase()}`),
      Type: words(group.type),
      Assignor: group.assignor || UNKNOWN,
      Coordinator: `Broker ${group.coordinator}`,
    }),
    card("Offsets", offsetTable(group), pager(group.partition_count)),
    card(
      `Members (${count(group.member_count)})`,
      table(MEMBER_COLUMNS, group.members, "No consumer is in this group."),
    ),
    card("Recent events", table(EVENT_COLUMNS, group.events, "The coordinator remembers none.")),
  ];
}

export function groupPage(page) {
  const { stalled_after } = page.query;
  const region = paged(
    page,
    (query, signal) => get(["groups", page.name], { ...query, stalled_after }, signal),
    render,
  );
  const action =
    page.allows("reset-offsets") &&
    button("Reset offsets", () => resetOffsets(page.name, region.refresh));
  return [
    heading(page.name, {
      parent: link("Groups", ["groups"]),
      action: [action, deleteGroupButton(page)],
    }),
    region.element,
  ];
}
