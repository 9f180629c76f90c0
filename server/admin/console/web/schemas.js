// SPDX-License-Identifier: Apache-2.0
// The subjects of the Schema Registry, and one subject with its versions and their differences.

import { get } from "./api.js";
import { diff } from "./diff.js";
import { h, replace } from "./dom.js";
import { count, timestamp } from "./format.js";
import { registerSchema } from "./register.js";
import { schemaText, typeName } from "./schema-text.js";
import {
  badge,
  button,
  card,
  errorNotice,
  heading,
  link,
  nameFilter,
  paged,
  stats,
  table,
} from "./widgets.js";

const deletedBadge = ({ deleted }) => deleted && badge("Soft-deleted", "warning");
export const versionLink = ({ subject, version }) =>
  link(`${subject}, version ${version}`, ["schemas", subject, version]);

const SUBJECT_COLUMNS = [
  [
    "Subject",
    (row) => h("div.row", link(row.subject, ["schemas", row.subject]), deletedBadge(row)),
    ".name",
  ],
  ["Type", typeName],
  ["Compatibility", (row) => row.compatibility, ".secondary"],
  ["Latest version", (row) => row.version, ".number"],
  ["Schema ID", (row) => row.id, ".number.secondary"],
];
const REFERENCE_COLUMNS = [
  ["Name", ({ name }) => h("code", name), ".name"],
  ["Schema", versionLink, ".name"],
];

export function schemasPage(page) {
  const emptyText = () =>
    page.query.q
      ? "No subject matches the filter."
      : "No subjects yet. They appear here when a client registers a schema.";
  const list = paged(
    page,
    (query, signal) => get(["subjects"], query, signal),
    ({ subjects, total }, pager) =>
      card(null, table(SUBJECT_COLUMNS, subjects, emptyText()), pager(total)),
  );
  return [
    heading("Schemas", {
      action:
        page.allows("register-schema") &&
        button("Register schema", () => registerSchema(), { class: "primary" }),
    }),
    h("div.row", nameFilter(page, list, "Filter subjects")),
    list.element,
  ];
}

function versionTable(page, versions, shown) {
  const to = (text, version, from) =>
    link(text, ["schemas", page.name, version], { from, skip: page.query.skip });
  const compare = ({ version }) =>
    version === shown
      ? badge("Shown", "good")
      : to(`Compare with ${shown}`, Math.max(version, shown), Math.min(version, shown));
  const columns = [
    [
      "Version",
      (row) => h("div.row", to(`Version ${row.version}`, row.version), deletedBadge(row)),
    ],
    ["Schema ID", (row) => row.id],
    ["Written", (row) => timestamp(row.timestamp), ".secondary"],
    ["Differences", compare],
  ];
  return table(columns, versions, "No versions on this page.");
}

function differences(before, after) {
  const [from, to] = [before, after].map((one) => schemaText(one).textContent);
  return card(
    `Changes from version ${before.version} to ${after.version}`,
    from === to ? h("p.empty", "Both versions have the same text.") : diff(from, to),
  );
}

async function versionCards(page, version, actions) {
  const load = (number) => get(["subjects", page.name, "versions", number], {}, page.signal);
  const shown = await load(version);
  replace(
    actions,
    page.allows("register-schema") && button("New version", () => registerSchema(shown)),
  );
  const from = page.query.from ?? shown.previous_version;
  const text = card(`Version ${version}`, schemaText(shown));
  return [
    shown.references.length > 0 && card("References", table(REFERENCE_COLUMNS, shown.references)),
    from ? h("div.columns", text, differences(await load(from), shown)) : text,
  ];
}

export function subjectPage(page) {
  const details = h("div.stack");
  const actions = h("div");
  let loaded; // a version does not change, so it is not polled
  const show = (version) => {
    loaded = version;
    versionCards(page, version, actions).then(
      (cards) => loaded === version && replace(details, cards),
      (error) => {
        if (error.retriable) loaded = null;
        replace(details, errorNotice(error));
      },
    );
  };
  const render = (subject, pager) => {
    const version = Number(page.tab) || subject.version;
    if (version !== loaded) show(version);
    return [
      stats({
        Type: typeName(subject),
        Versions: count(subject.version_count),
        Compatibility: subject.compatibility.replace("_", " "),
        Mode: subject.mode.replace("_", " "),
      }),
      card(
        null,
        h("div.versions", versionTable(page, subject.versions, version)),
        pager(subject.version_count),
      ),
    ];
  };
  const region = paged(
    page,
    (query, signal) => get(["subjects", page.name], query, signal),
    render,
  );
  return [
    heading(page.name, { parent: link("Schemas", ["schemas"]), action: actions }),
    region.element,
    details,
  ];
}
