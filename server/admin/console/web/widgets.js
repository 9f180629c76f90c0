// SPDX-License-Identifier: Apache-2.0
// The parts that pages are made of.

import { path, poll } from "./api.js";
import { h, patch, svg } from "./dom.js";
import { count, timeOfDay, timestamp, words } from "./format.js";

const PAGE_SIZE = 50;
const FILTER_DELAY_MS = 150;
const STALE_AFTER_MS = 3000;
const CIRCLE = "M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0";
const ICONS = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  topics: "M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5",
  groups: "M9 3h6v6H9zM3 15h6v6H3zM15 15h6v6h-6zM12 9v3M6 15v-3h12v3",
  schemas: "M9 4H6v6l-3 2 3 2v6h3M15 4h3v6l3 2-3 2v6h-3",
  cluster: "M3 4h18v6H3zM3 14h18v6H3zM7 7h0M7 17h0",
  security: "M12 3l8 3v6c0 4-3 7-8 9-5-2-8-5-8-9V6z",
  theme: `${CIRCLE}M12 3v18M12 10l5-5M12 16l8-8`,
  expand: "M10 7l5 5-5 5",
  good: `${CIRCLE}M8 12l3 3 5-6`,
  neutral: `${CIRCLE}M12 8h0M12 12v4`,
  warning: "M12 3l10 17H2zM12 10v4M12 17h0",
  bad: `${CIRCLE}M12 8v4M12 16h0`,
};

export const icon = (name) =>
  svg("svg.icon", { viewBox: "0 0 24 24", "aria-hidden": "true" }, svg("path", { d: ICONS[name] }));
export const brand = () =>
  h("div.brand", h("img", { src: "assets/icon.svg", alt: "", width: 28, height: 28 }), "Gneiss");
export const badge = (text, tone = "neutral") => h(`span.badge.${tone}`, text);
export const button = (text, onclick, attributes) =>
  h("button", { type: "button", onclick, ...attributes }, text);
export const field = (label, control) => h("label.field", h("span", label), control);
export const input = (name, attributes) =>
  h("input", { name, autocomplete: "off", spellcheck: "false", ...attributes });
export const numberInput = (name, min, placeholder) =>
  input(name, { type: "number", min, placeholder });
export const textArea = (name, rows, placeholder) =>
  h("textarea", { name, rows, placeholder, spellcheck: "false" });
export const select = (name, labels, chosen) =>
  h(
    "select",
    { name },
    Object.entries(labels).map(([value, label]) =>
      h("option", { value, selected: value === chosen }, label),
    ),
  );
export const link = (text, segments, query) =>
  h("a", { href: `#/${path(segments, query)}` }, h("bdi", text));
export const topicLink = (name) => link(name, ["topics", name]);
export const card = (title, ...body) =>
  h("section.card", title && h("header", h("h2", title)), body);
export const stats = (values) =>
  h(
    "dl.card.stats",
    Object.entries(values).map(([name, value]) => h("div", h("dt", name), h("dd", value))),
  );
export const facts = (entries) =>
  h(
    "dl.facts",
    entries.map(([name, value]) => [h("dt", name), h("dd", value)]),
  );

export function heading(title, { parent, action } = {}) {
  return h("header.row.spread", h("div", parent, h("h1", title)), h("div.row", action));
}

// A disabled control is neither validated nor submitted.
export function showField(label, shown) {
  label.hidden = label.control.disabled = !shown;
}

// The address of a tab is `segments` and its name in lower case.
export function tabs(names, segments, current) {
  const links = names.map((name) => {
    const entry = link(words(name), [...segments, name.toLowerCase()]);
    entry.ariaCurrent = name.toLowerCase() === current ? "page" : null;
    return entry;
  });
  return h("nav.tabs", { "aria-label": "Tabs" }, links);
}

export function notice(tone, title, ...paragraphs) {
  const text = h(
    "div",
    h("h2", title),
    paragraphs.map((content) => content && h("p", content)),
  );
  return h(`div.notice.${tone}`, { role: tone === "bad" && "alert" }, icon(tone), text);
}

export function errorNotice(error, remark) {
  const titles = {
    0: "Connection lost",
    401: "Login failed",
    403: "Not authorized",
    404: "Not found",
  };
  return notice(
    "bad",
    titles[error.status] ?? (error.status ? "Request failed" : "Not done"),
    error.message,
    remark,
  );
}

function columnTitle([title, , classes = "", sort], list) {
  if (!sort || !list) return h(`th${classes}`, { scope: "col" }, title);
  const first = sort === "name" ? "asc" : "desc";
  const query = list.query();
  const current = (query.sort ?? "name") === sort && (query.order ?? first);
  const order = { asc: "desc", desc: "asc" }[current] ?? first;
  return h(
    `th${classes}`,
    { scope: "col", "aria-sort": current && `${current}ending` },
    button(title, () => list.change({ sort, order }), { class: "plain" }),
  );
}

// A column is [title, function from a row to its cell, classes, sort]. Narrow screens hide
// ".secondary". With the `list` that paged() returns, the titles that have `sort` order it.
export function table(columns, rows, emptyText, list) {
  if (rows.length === 0) return h("p.empty", emptyText);
  const head = columns.map((column) => columnTitle(column, list));
  const cells = (row) => columns.map(([, cell, classes = ""]) => h(`td${classes}`, cell(row)));
  return h(
    "div.scroll",
    h(
      "table",
      h("thead", h("tr", head)),
      h(
        "tbody",
        rows.map((row) => h("tr", cells(row))),
      ),
    ),
  );
}

// A region that shows render(await load(signal)) and keeps it current until `pageSignal` aborts.
// While the broker is unavailable, the last result stays on the page below an error.
export function live(pageSignal, load, render) {
  const failure = h("div.stack");
  const content = h("div.stack", h("p.empty", "Loading…"));
  let loaded = false;
  let loadedAt;
  let running;
  const timedLoad = (signal) => {
    const warn = () =>
      loaded &&
      !signal.aborted &&
      !failure.firstChild &&
      patch(
        failure,
        notice("warning", "The broker is slow", `The figures below are of ${timeOfDay(loadedAt)}.`),
      );
    const timer = setTimeout(warn, STALE_AFTER_MS);
    return load(signal).finally(() => clearTimeout(timer));
  };
  const show = (data) => {
    loadedAt = Date.now();
    patch(failure);
    patch(content, render(data));
    loaded = true;
  };
  const fail = (error) => {
    loaded &&= error.retriable;
    if (!loaded) patch(content);
    patch(failure, errorNotice(error, loaded && "The figures below are out of date. Retrying…"));
  };
  const refresh = () => {
    running?.abort();
    running = new AbortController();
    poll(AbortSignal.any([pageSignal, running.signal]), timedLoad, show, fail);
  };
  refresh();
  return { element: h("div.stack", failure, content), refresh };
}

// live() for a resource that takes `skip` and `limit`. Its parameters are kept in the address.
// render(data, pager) places the page buttons by calling pager(total).
export function paged(page, load, render) {
  const region = live(
    page.signal,
    (signal) => {
      const { q, principal, internal, skip, sort, order } = page.query;
      return load({ q, principal, internal, skip, sort, order, limit: PAGE_SIZE }, signal);
    },
    (data) => render(data, (total) => pager(Number(page.query.skip ?? 0), total, change)),
  );
  function change(parameters) {
    page.setQuery({ ...page.query, skip: null, ...parameters });
    region.refresh();
  }
  return { ...region, change, query: () => page.query };
}

function pager(skip, total, change) {
  if (skip === 0 && total <= PAGE_SIZE) return null;
  const end = Math.min(skip + PAGE_SIZE, total);
  const turn = (text, to, disabled) => button(text, () => change({ skip: to }), { disabled });
  return h(
    "footer.row.spread",
    h("span", skip < end && `${count(skip + 1)}–${count(end)} of ${count(total)}`),
    h(
      "div.row",
      turn("Previous", Math.max(0, skip - PAGE_SIZE), skip === 0),
      turn("Next", end, end === total),
    ),
  );
}

export function nameFilter(page, list, label) {
  let timer;
  const oninput = ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => list.change({ q: target.value.trim() }), FILTER_DELAY_MS);
  };
  return input("q", {
    type: "search",
    class: "filter",
    value: page.query.q,
    placeholder: `${label} (press /)`,
    "aria-label": label,
    "aria-keyshortcuts": "/",
    oninput,
  });
}

// Fields for a position in a log: `position`, and `offset` or `time` when that is chosen.
export function positionFields(label, ends, values = {}) {
  const position = select(
    "position",
    { ...ends, offset: "Offset", timestamp: "Time" },
    values.position,
  );
  const details = {
    offset: field(
      "Offset",
      input("offset", {
        value: values.offset,
        required: true,
        pattern: "\\d+",
        inputmode: "numeric",
        size: 9,
      }),
    ),
    timestamp: field(
      "Local time",
      input("time", {
        value: values.time && timestamp(Date.parse(values.time)).slice(0, 19).replace(" ", "T"),
        required: true,
        type: "datetime-local",
        step: 1,
      }),
    ),
  };
  position.onchange = () => {
    for (const [name, detail] of Object.entries(details))
      showField(detail, name === position.value);
  };
  position.onchange();
  return [field(label, position), Object.values(details)];
}
