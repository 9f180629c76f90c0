// SPDX-License-Identifier: Apache-2.0
// The list of groups.

import { get } from "./api.js";
import { h } from "./dom.js";
import { count, plural, seconds, words } from "./format.js";
import {
  badge,
  card,
  heading,
  link,
  nameFilter,
  notice,
  paged,
  table,
  topicLink,
} from "./widgets.js";

const TOPICS_SHOWN = 2;
const MISSING_GROUP =
  "Is a group missing? Then no consumer has joined it. " +
  "Check that its topics exist and that it can reach the advertised listeners.";

export const problemBadge = (reason) => badge(words(reason), "warning");

function statusCell({ problems, state, health }) {
  if (health === "unknown") return h("div.row", badge(state), badge("Progress not known"));
  if (health === "no_visible_lag") return h("div.row", badge(state), badge("Partly hidden"));
  if (problems.length === 0) return badge(state, state === "Stable" ? "good" : "neutral");
  return h("div.row", [...new Set(problems.map(({ reason }) => reason))].map(problemBadge));
}

function topicsCell({ topics }) {
  const hidden = topics.length - TOPICS_SHOWN;
  return h(
    "div.row",
    topics.slice(0, TOPICS_SHOWN).map(topicLink),
    hidden > 0 && h("span.muted", `+${count(hidden)}`),
  );
}

export const GROUP_COLUMNS = [
  [
    "Group",
    ({ name }) => (name ? link(name, ["groups", name]) : link("(empty ID)", ["groups", "", ""])),
    ".name",
    "name",
  ],
  ["Status", statusCell],
  ["Type", ({ type }) => words(type), ".secondary"],
  ["Topics", topicsCell, ".name.secondary"],
  ["Members", (group) => count(group.member_count), ".number.secondary"],
  ["Lag", (group) => count(group.lag), ".number", "lag"],
  ["Time lag", (group) => seconds(group.lag_seconds), ".number.secondary"],
];

export function noGroupsText({ may_hide_groups: mayHide, unreachable_brokers: unreachable }) {
  if (unreachable.length > 0) return "No groups on the brokers that respond.";
  return mayHide
    ? "No groups that you may see."
    : "No groups yet. They appear here when a consumer joins one.";
}

export function unreachableNotice({ unreachable_brokers: brokers }) {
  return (
    brokers.length > 0 &&
    notice(
      "warning",
      "Some groups are missing",
      `These brokers do not respond: ${brokers.join(", ")}.`,
    )
  );
}

const unexaminedNotice = ({ unexamined }, effect) =>
  unexamined > 0 &&
  notice("warning", `${plural(unexamined, "group")} could not be examined`, effect);

// The groups that have offsets or assigned partitions in the page's topic.
export function topicGroups(page) {
  const columns = [
    ...GROUP_COLUMNS.filter(([title]) => ["Group", "Status", "Type", "Members"].includes(title)),
    ["Lag here", (group) => count(group.topic_lag), ".number", "lag"],
    ["Lag in all topics", (group) => count(group.lag), ".number.secondary"],
  ];
  const list = paged(
    page,
    (query, signal) => get(["groups"], { ...query, topic: page.name }, signal),
    (data, pager) => [
      h(
        "div.stack",
        unreachableNotice(data),
        unexaminedNotice(data, "They may consume this topic too."),
      ),
      card(
        null,
        table(columns, data.groups, "No group consumes this topic.", list),
        pager(data.total),
      ),
    ],
  );
  return list.element;
}

export function groupsPage(page) {
  const list = paged(
    page,
    (query, signal) => get(["groups"], query, signal),
    (data, pager) => [
      h("div.stack", unreachableNotice(data), unexaminedNotice(data, "They are listed last.")),
      card(
        null,
        table(
          GROUP_COLUMNS,
          data.groups,
          page.query.q ? "No group matches the filter." : noGroupsText(data),
          list,
        ),
        pager(data.total),
      ),
    ],
  );
  return [
    heading("Groups"),
    h("div.row", nameFilter(page, list, "Filter groups")),
    list.element,
    h("small.muted", MISSING_GROUP),
  ];
}
