// SPDX-License-Identifier: Apache-2.0
// The tabs of a topic with conditional append, delayed delivery or order by key.

import { get } from "./api.js";
import { h } from "./dom.js";
import { count, plural, timestamp, UNKNOWN } from "./format.js";
import { unreachableNotice } from "./groups.js";
import { inlineValue, withDecodedFields } from "./value.js";
import { card, link, live, notice, table, topicLink } from "./widgets.js";

const configOf = (topic, name) => topic.configs?.find((config) => config.name === name)?.value;

export const hasHistory = (topic) => configOf(topic, "gneiss.conditional.append") === "true";

export const eventTabs = (topic) =>
  [
    configOf(topic, "gneiss.delay.target") && "timers",
    configOf(topic, "gneiss.share.key.order") === "true" && "blocked",
  ].filter(Boolean);

function recordColumns(topic) {
  const recordLink = ({ partition, offset }) =>
    link(String(offset), ["topics", topic], { partition, position: "offset", offset });
  return [
    ["Key", (record) => inlineValue(record.key), ".name"],
    ["Value", (record) => inlineValue(record.value), ".name.secondary"],
    ["Partition", (record) => record.partition, ".number"],
    ["Offset", recordLink, ".number"],
  ];
}

const shownOf = (shown, total) => shown.length < total && `, the first ${shown.length} shown`;

const TIMER_PROBLEMS = {
  target_missing: "The target does not exist",
  target_unavailable: "The target is unavailable",
  target_refuses: "The target refuses timers",
  open_transaction: "Timers wait for an open transaction",
  key_index: "Timers wait for the key index",
  log_write: "This topic cannot be written",
};

function problemNotices(problems) {
  const reasons = [...new Set(problems.map(({ reason }) => reason))];
  return reasons.map((reason) => {
    const same = problems.filter((problem) => problem.reason === reason);
    const lines = same
      .slice(0, 5)
      .map(({ partition, detail }) => `Partition ${partition}${detail && `: ${detail}`}.`);
    const title = `${TIMER_PROBLEMS[reason] ?? reason} (${plural(same.length, "partition")})`;
    return notice("warning", title, ...lines);
  });
}

export function topicTimers(page) {
  const columns = [
    ["Due", (timer) => h("code", timestamp(timer.deliver_at))],
    ...recordColumns(page.name),
  ];
  const load = (signal) => get(["topics", page.name, "timers"], {}, signal);
  const render = ({ target, pending, problems, timers }) => [
    problemNotices(problems),
    card(
      [
        plural(pending, "pending timer"),
        target && [" for ", topicLink(target)],
        shownOf(timers, pending),
      ],
      table(columns, timers.map(withDecodedFields), "No timer is pending."),
    ),
  ];
  return live(page.signal, load, render).element;
}

export function topicBlockedKeys(page) {
  const columns = [
    ...recordColumns(page.name),
    ["Waiting behind it", (record) => count(record.waiting), ".number"],
    ["Deliveries", (record) => count(record.delivery_count), ".number"],
    ["Held by", ({ member }) => (member ? h("code", member) : UNKNOWN), ".name.secondary"],
  ];
  const load = async (signal) => {
    const listed = await get(["groups"], { topic: page.name }, signal);
    const groups = [];
    for (const { name: id } of listed.groups.filter(({ type }) => type === "share"))
      groups.push({ id, ...(await get(["topics", page.name, "blocked"], { group: id }, signal)) });
    return { listed, groups };
  };
  const groupCard = ({ id, total, blocked }) =>
    card(
      [link(id, ["groups", id]), `: ${plural(total, "blocked key")}`, shownOf(blocked, total)],
      table(columns, blocked.map(withDecodedFields), "No record waits for another one."),
    );
  const render = ({ listed, groups }) => [
    unreachableNotice(listed),
    groups.length > 0 ? groups.map(groupCard) : h("p.empty", "No share group was found."),
  ];
  return live(page.signal, load, render).element;
}
