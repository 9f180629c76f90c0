// SPDX-License-Identifier: Apache-2.0
// The configs of a topic, which can be edited, and those of a broker.

import { get, post } from "./api.js";
import { confirmByName, openDialog, toast } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, milliseconds, plural, UNKNOWN, words } from "./format.js";
import {
  badge,
  button,
  card,
  facts,
  field,
  heading,
  input,
  link,
  nameFilter,
  notice,
  paged,
  select,
  showField,
  table,
} from "./widgets.js";

const SOURCES = ["topic", "broker", "default"];
const MAY_DELETE_RECORDS = /retention|cleanup\.policy|compaction|upstream|remote\./;
const SETS_RETENTION = /^(retention\.|cleanup\.policy)/;

const breakable = (text) => text.split(/(?<=[.,])/).map((part) => [part, h("wbr")]);

// A long number is also shown in a larger unit.
function configValue({ name, value, sensitive }) {
  if (sensitive) return h("i.muted", "Hidden");
  if (value === "") return h("i.muted", "empty");
  const format = new Map([
    ["ms", milliseconds],
    ["bytes", bytes],
  ]).get(name.split(".").at(-1));
  return h(
    "div.row",
    h("code", breakable(value ?? UNKNOWN)),
    format &&
      /^\d{4,15}$/.test(value) &&
      h("small.muted", format(Number(value)).replace(/ 0 \w+$/, "")),
  );
}

const COLUMNS = [
  [
    "Name",
    ({ name, source }) => h("code", h(source === "default" ? "span" : "b", breakable(name))),
    ".name",
  ],
  ["Value", configValue, ".wrap"],
  [
    "Source",
    ({ source }) => badge(words(source), source === "default" ? "neutral" : "good"),
    ".secondary",
  ],
];

function retentionNotice({ deletes, ms, bytes: size, expired_offsets: expired }) {
  if (!deletes || (ms < 0 && size < 0))
    return notice("neutral", "Retention then deletes no records of this topic");
  const old =
    expired === null ? "An unknown number of records" : `Up to ${plural(expired, "record")}`;
  return notice(
    "warning",
    "Retention then deletes records",
    ms >= 0 && `Records are kept for ${milliseconds(ms)}. ${old} can be deleted at once for that.`,
    size >= 0 && `Each partition is cut to ${bytes(size)}, from its oldest records.`,
  );
}

// A null value removes the topic's own.
async function confirmChange(topic, { name, value: previous }, value, onChanged) {
  const send = (fields) =>
    post(["topics", topic.name, "configs"], {
      id: topic.id,
      configs: { [name]: value },
      ...fields,
    });
  const { retention } = await send({ dry_run: true });
  const title = `Change ${name}?`;
  const preview = facts([
    ["Topic", topic.name],
    ["From", configValue({ name, value: previous })],
    ["To", value === null ? "The broker's default" : configValue({ name, value })],
  ]);
  const apply = async () => {
    await send({ confirm: topic.name });
    toast(`Changed ${name}.`);
    onChanged();
  };
  if (!MAY_DELETE_RECORDS.test(name)) return openDialog(title, preview, "Change", apply);
  return confirmByName(
    title,
    [
      preview,
      SETS_RETENTION.test(name) && retentionNotice(retention),
      !name.startsWith("retention.") && notice("warning", "This config can delete records"),
    ],
    topic.name,
    "Change",
    apply,
  );
}

// Without `config`, asks for the name: the broker lists some of its own configs only once set.
function editConfig(topic, config, onChanged) {
  const value = field("Value", input("value", { value: config?.value }));
  const source = select("source", { topic: "This value", broker: "The broker's default" });
  source.onchange = () => showField(value, source.value === "topic");
  const content = [
    !config && field("Config", input("name", { required: true, placeholder: "gneiss.key.index" })),
    value,
    config?.source === "topic" && field("Use", source),
  ];
  openDialog(config ? `Edit ${config.name}` : "Set a config", content, "Preview", (values) => {
    const name = config?.name ?? values.name.trim();
    const current = topic.configs?.find((one) => one.name === name) ?? { name };
    return confirmChange(topic, current, values.value?.trim() ?? null, onChanged);
  });
}

export function topicConfigs(page, topic, onChanged) {
  const rank = (config) => SOURCES.indexOf(config.source);
  const sorted = (topic.configs ?? []).toSorted(
    (a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name),
  );
  const editable = page.allows("alter-configs") && !topic.protected;
  const edit = (config) =>
    button("Edit", () => editConfig(topic, config, onChanged), {
      class: "plain link",
      "aria-label": `Edit ${config.name}`,
    });
  return [
    editable &&
      h(
        "div.row",
        button("Set a config", () => editConfig(topic, null, onChanged)),
      ),
    card(
      null,
      table(
        editable ? [...COLUMNS, ["", edit, ".number"]] : COLUMNS,
        sorted,
        "Configs need the DescribeConfigs permission on the topic.",
      ),
    ),
  ];
}

export function brokerPage(page) {
  const list = paged(
    page,
    (query, signal) => get(["brokers", page.name, "configs"], query, signal),
    ({ configs, total }, pager) =>
      card(null, table(COLUMNS, configs, "No config matches the filter."), pager(total)),
  );
  return [
    heading(`Broker ${page.name}`, { parent: link("Cluster", ["cluster"]) }),
    h("div.row", nameFilter(page, list, "Filter configs")),
    list.element,
  ];
}
