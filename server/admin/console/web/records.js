// SPDX-License-Identifier: Apache-2.0
// Reads, searches and follows the records of a topic. The broker bounds each request; a search is
// a series of them, and is cancelled by not sending the next.

import { pause, searchRecords } from "./api.js";
import { h, patch, replace } from "./dom.js";
import { count, parsePartitions, partitionRanges, plural } from "./format.js";
import { recordRow, recordTitles } from "./record.js";
import { FIELD_BYTES_MAX, saveRecords } from "./save.js";
import { PLAIN_FORMATS, withDecodedFields } from "./value.js";
import {
  button,
  card,
  errorNotice,
  field,
  input,
  notice,
  positionFields,
  select,
} from "./widgets.js";

const PAGE_RECORDS = 50;
const ROWS_MAX = 500;
const ERRORS_SHOWN = 3;
const SEARCH_MS_MAX = 30_000;
const FOLLOW_INTERVAL_MS = 500;
const FOLLOW_SEARCH_MS_MAX = 5000;
// Following skips to the end of the log when it falls further behind.
const FOLLOW_LAG_MAX = 10_000;
// The key index finds a key's newest record. A longer log is scanned for older ones only on request.
const KEY_HISTORY_OFFSETS_MAX = 10_000;

function readingFields({ query, hasRegistry }) {
  const formats = { auto: "Auto", ...(hasRegistry && { schema: "Schema" }), ...PLAIN_FORMATS };
  return [
    field(
      "Partitions",
      input("partition", {
        value: query.partition,
        placeholder: "All",
        title: "For example 0,2,5-9",
        size: 6,
      }),
    ),
    positionFields("Start from", { latest: "Newest", earliest: "Oldest" }, query),
    field(
      "Key format",
      select("key_format", formats, query.key_format ?? (query.key ? "auto" : query.format)),
    ),
    field("Value format", select("value_format", formats, query.value_format ?? query.format)),
    field(
      "Isolation",
      select(
        "isolation",
        { read_committed: "Committed", read_uncommitted: "All records" },
        query.isolation,
      ),
    ),
  ];
}

function filterFields(query) {
  const search = (label, name, attributes) =>
    field(label, input(name, { type: "search", value: query[name], ...attributes }));
  return [
    search("Contains", "contains", {
      placeholder: "Any text",
      "aria-keyshortcuts": "/",
    }),
    search("Key", "key", { placeholder: "Exact match" }),
    search("Where", "where", {
      placeholder: "customer.city = Bern and total > 10",
      title:
        "JSON fields of the value, or key.NAME. Compare with = != < <= > >= or ~ (contains), and combine with and, or.",
    }),
  ];
}

// Narrow screens hide the reading fields, unless they restrict what is read.
function optionsToggle({ partition, position = "latest" }) {
  const toggle = ({ target }) => {
    target.ariaExpanded = target.ariaExpanded !== "true";
  };
  const expanded = Boolean(partition) || position !== "latest";
  return button("Options", toggle, { class: "options-toggle", "aria-expanded": String(expanded) });
}

function requestOf({ partition, position, offset, time, ...filters }) {
  return {
    ...filters,
    partition: parsePartitions(partition)?.join(),
    direction: position === "latest" ? "backward" : "forward",
    offset,
    timestamp: time && Date.parse(time),
  };
}

export class RecordBrowser {
  #page;
  #hasHistory;
  #form;
  #rows = h("div");
  #problems = h("div.stack");
  #status = h("span.muted", { role: "status" });
  #actions = h("div.row.actions");
  #more = h("div.stack");
  #followButton = button("Follow", () => this.#toggleFollow());
  #running;
  #query; // as it started
  #request;
  #found = 0;
  #scanned = 0;
  #indexed = false;
  #unread; // partitions that a page of this search has lacked

  // hasHistory: the key index has all committed records of a key, not only the newest.
  constructor(page, hasHistory) {
    this.#page = page;
    this.#hasHistory = hasHistory;
    const onsubmit = (event) => {
      event.preventDefault();
      this.#start(this.#following);
    };
    const onchange = ({ target }) => {
      if (target.name === "position") this.#stop("Stopped");
      if (target.matches("select") && this.#form.checkValidity()) this.#form.requestSubmit();
    };
    this.#form = h(
      "form.stack",
      { onsubmit, onchange },
      h("div.toolbar.options", readingFields(page)),
      h(
        "div.toolbar",
        filterFields(page.query),
        h("div.row", h("button.primary", "Search"), this.#followButton, optionsToggle(page.query)),
      ),
    );
    const list = card(
      null,
      h("header.row.spread", this.#status, this.#actions),
      recordTitles(),
      this.#rows,
    );
    this.element = h("div.stack", this.#form, this.#problems, list, this.#more);
    this.#start(false, page.query.key_index !== "false");
  }

  refresh() {
    if (!this.#following) this.#start(false);
  }

  restart() {
    this.#start(this.#following);
  }

  get #following() {
    return this.#followButton.ariaPressed === "true";
  }

  #toggleFollow() {
    if (this.#following) return this.#stop("Stopped");
    const { position } = this.#form.elements;
    position.value = "latest";
    position.dispatchEvent(new Event("change"));
    this.#start(true);
  }

  #start(follow, useIndex = !follow) {
    const query = Object.fromEntries(new FormData(this.#form));
    this.#page.setQuery({
      ...query,
      time: query.time && new Date(query.time).toISOString(),
      key_index: query.key && !useIndex && !follow ? false : null,
    });
    this.#unread = new Set();
    this.#followButton.ariaPressed = follow;
    this.#found = this.#scanned = 0;
    this.#indexed = false;
    replace(this.#rows);
    patch(this.#more);
    patch(this.#actions);
    this.#run((signal) => {
      this.#query = { ...requestOf(query), key_index: query.key && useIndex };
      this.#request = { ...this.#query };
      return follow ? this.#follow(signal) : this.#search(signal);
    });
  }

  async #run(task) {
    this.#running?.abort();
    this.#running = new AbortController();
    const signal = AbortSignal.any([this.#page.signal, this.#running.signal]);
    try {
      await task(signal);
    } catch (error) {
      if (signal.aborted) return;
      this.#stop("Stopped", error.retriable && this.#request.cursor && !this.#following);
      patch(this.#problems, errorNotice(error));
    }
  }

  #stop(state, resumable = false) {
    this.#running.abort();
    this.#followButton.ariaPressed = false;
    this.#report(state);
    patch(
      this.#actions,
      this.#indexed &&
        button("Scan the log", () => this.#start(false, false), {
          class: "plain link",
          title: "Also finds aborted records, which the key index lacks",
        }),
      this.#found > 0 &&
        button("Save to file", () => saveRecords(this.#page.name, this.#query), {
          class: "plain link",
        }),
    );
    patch(
      this.#more,
      resumable && button("Load more", () => this.#run((signal) => this.#search(signal))),
    );
  }

  #report(state) {
    const shown = this.#found > ROWS_MAX && `last ${ROWS_MAX} shown`;
    const scanned =
      (this.#request?.key || this.#request?.contains || this.#request?.where) &&
      `${count(this.#scanned)} scanned`;
    patch(
      this.#status,
      [plural(this.#found, "record"), shown, this.#indexed && "by the key index", scanned, state]
        .filter(Boolean)
        .join(" · "),
    );
  }

  async #search(signal) {
    const wanted = this.#found + PAGE_RECORDS;
    const deadline = performance.now() + SEARCH_MS_MAX;
    patch(
      this.#actions,
      button("Cancel", () => this.#stop("Cancelled", true), { class: "plain" }),
    );
    this.#report("Searching…");
    const { key_index: usesIndex, direction, isolation } = this.#request;
    const isHistory = this.#hasHistory && isolation === "read_committed";
    for (;;) {
      const newestOnly = this.#found === 0 && usesIndex && direction === "backward" && !isHistory;
      const response = await this.#read(newestOnly ? 1 : wanted - this.#found, "append", signal);
      const left = `${plural(response.remaining, "offset")} left`;
      if (response.done)
        return this.#stop(
          response.partitions.some(({ error }) => error)
            ? "Incomplete"
            : `Reached the ${direction === "forward" ? "end" : "start"} of the log`,
        );
      if (
        newestOnly &&
        this.#indexed &&
        this.#found > 0 &&
        response.remaining > KEY_HISTORY_OFFSETS_MAX
      )
        return this.#stop("Older ones not searched yet", true);
      if (this.#found >= wanted || performance.now() > deadline) return this.#stop(left, true);
      this.#report(`Searching, ${left}…`);
      await pause(response.throttle_time_ms);
    }
  }

  async #follow(signal) {
    this.#report("Loading…");
    let response = await this.#read(PAGE_RECORDS, "append", signal);
    const { follow_cursor: cursor } = response;
    const deadline = performance.now() + FOLLOW_SEARCH_MS_MAX;
    while (!response.done && this.#found < PAGE_RECORDS && performance.now() < deadline) {
      await pause(response.throttle_time_ms);
      response = await this.#read(PAGE_RECORDS - this.#found, "append", signal);
    }
    let skipped = 0;
    Object.assign(this.#request, { direction: "forward", cursor });
    for (;;) {
      const isPaused = () => this.#rows.querySelector("details[open]");
      const state = skipped > 0 ? `Following, ${count(skipped)} skipped to keep up` : "Following";
      this.#report(isPaused() ? "Paused while a record is open" : state);
      await pause(Math.max(FOLLOW_INTERVAL_MS, response.throttle_time_ms));
      signal.throwIfAborted();
      if (isPaused()) continue;
      try {
        // Partitions that were added meanwhile.
        const known = this.#request.partition ? Infinity : this.#request.cursor.split(",").length;
        for (let index = known; index < response.partition_count; index++)
          this.#request.cursor += `,${index}:0`;
        response = await this.#read(ROWS_MAX, "prepend", signal);
        if (response.remaining <= FOLLOW_LAG_MAX) continue;
        skipped += response.remaining;
        this.#request.cursor = response.follow_cursor;
      } catch (error) {
        if (!error.retriable) throw error;
        patch(this.#problems, errorNotice(error, "Retrying…"));
      }
    }
  }

  // Sends one request, and adds its records at one end of the list: "append" or "prepend".
  async #read(limit, end, signal) {
    const response = await this.#get({ ...this.#request, limit }, signal);
    this.#request.cursor = response.cursor;
    this.#found += response.records.length;
    this.#scanned += response.scanned;
    this.#indexed ||= response.key_index;
    const rows = this.#rows;
    for (const record of response.records)
      rows[end](recordRow(record, () => this.#loadWhole(record)));
    while (rows.childElementCount > ROWS_MAX)
      (end === "append" ? rows.firstChild : rows.lastChild).remove();
    patch(this.#problems, this.#coverage(response.partitions));
    return response;
  }

  // What the list lacks.
  #coverage(partitions) {
    const numbers = (test) => partitions.filter(test).map(({ partition }) => partition);
    const failed = partitions.filter(({ error }) => error);
    const late = numbers(({ partition, error }) => !error && this.#unread.has(partition));
    for (const { partition } of failed) this.#unread.add(partition);
    const open = numbers((one) => one.last_stable_offset < one.high_watermark);
    return [
      failed.length > 0 &&
        notice(
          "warning",
          "Some partitions could not be read",
          `The list lacks the records of partitions ${partitionRanges(numbers(({ error }) => error))}.`,
          ...new Set(failed.slice(0, ERRORS_SHOWN).map(({ error }) => error)),
        ),
      late.length > 0 &&
        notice(
          "warning",
          "Some records may be out of order",
          `Partitions ${partitionRanges(late)} could not be read at first. Search again.`,
        ),
      open.length > 0 &&
        this.#request.isolation === "read_committed" &&
        notice(
          "neutral",
          "A transaction is open",
          `Records from its start on are left out in partitions ${partitionRanges(open)}. The isolation "All records" shows them.`,
        ),
    ];
  }

  async #loadWhole({ partition, offset }) {
    const query = {
      partition,
      offset,
      limit: 1,
      isolation: "read_uncommitted",
      key_format: this.#request.key_format,
      value_format: this.#request.value_format,
      max_field_bytes: FIELD_BYTES_MAX,
    };
    const [record] = (await this.#get(query, this.#page.signal)).records;
    if (record?.offset !== offset) throw new Error("The record is no longer in the log.");
    return record;
  }

  async #get(query, signal) {
    const response = await searchRecords(this.#page.name, query, signal);
    return { ...response, records: response.records.map(withDecodedFields) };
  }
}
