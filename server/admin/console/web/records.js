// SPDX-License-Identifier: Apache-2.0
// Reads, searches and follows the records of a topic. The broker bounds each request; a search is
// a series of them, and is cancelled by not sending the next.

import { get, pause } from "./api.js";
import { h, patch, replace } from "./dom.js";
import { count, parsePartitions, plural } from "./format.js";
import { recordRow, recordTitles } from "./record.js";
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

// Limits of the API.
const PARTITIONS_MAX = 100;
const FIELD_BYTES_MAX = 1 << 20;

const PAGE_RECORDS = 50;
const ROWS_MAX = 500;
const SEARCH_MS_MAX = 30_000;
const FOLLOW_INTERVAL_MS = 500;
// Following skips to the end of the log when it falls further behind.
const FOLLOW_LAG_MAX = 10_000;

function queryFields(query, partitionCount) {
  const partition =
    query.partition ?? (partitionCount > PARTITIONS_MAX ? `0-${PARTITIONS_MAX - 1}` : "");
  return [
    field(
      "Partitions",
      input("partition", {
        value: partition,
        placeholder: "All",
        title: "For example 0,2,5-9",
        size: 6,
      }),
    ),
    positionFields("Start from", { latest: "Newest", earliest: "Oldest" }, query),
    field(
      "Contains",
      input("contains", {
        type: "search",
        value: query.contains,
        placeholder: "Key, value or header",
        "aria-keyshortcuts": "/",
      }),
    ),
    field("Key", input("key", { type: "search", value: query.key, placeholder: "Exact match" })),
    field(
      "Format",
      select("format", { auto: "Auto (JSON)", text: "Text", hex: "Hex" }, query.format),
    ),
    field(
      "Isolation",
      select(
        "isolation",
        { read_uncommitted: "All records", read_committed: "Committed" },
        query.isolation,
      ),
    ),
  ];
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
  #form;
  #rows = h("div");
  #problems = h("div.stack");
  #status = h("span.muted", { role: "status" });
  #actions = h("div.row");
  #more = h("div.stack");
  #followButton = button("Follow", () => this.#toggleFollow());
  #running;
  #request;
  #found = 0;
  #scanned = 0;

  constructor(page, partitionCount) {
    this.#page = page;
    const onsubmit = (event) => {
      event.preventDefault();
      this.#start(this.#following);
    };
    const onchange = ({ target }) => {
      if (target.name === "position") this.#stop("Stopped");
      if (target.matches("select") && this.#form.checkValidity()) this.#form.requestSubmit();
    };
    this.#form = h(
      "form.toolbar",
      { onsubmit, onchange },
      queryFields(page.query, partitionCount),
      h("div.row", h("button.primary", "Search"), this.#followButton),
    );
    const list = card(
      null,
      h("header.row.spread", this.#status, this.#actions),
      recordTitles(),
      this.#rows,
    );
    this.element = h("div.stack", this.#form, this.#problems, list, this.#more);
    this.#start(false);
  }

  refresh() {
    if (!this.#following) this.#start(false);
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

  #start(follow) {
    const query = Object.fromEntries(new FormData(this.#form));
    this.#page.setQuery(query);
    this.#followButton.ariaPressed = follow;
    this.#found = this.#scanned = 0;
    replace(this.#rows);
    patch(this.#more);
    patch(this.#actions);
    this.#run((signal) => {
      this.#request = requestOf(query);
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
    patch(this.#actions);
    patch(
      this.#more,
      resumable && button("Load more", () => this.#run((signal) => this.#search(signal))),
    );
  }

  #report(state) {
    const shown = this.#found > ROWS_MAX && `last ${ROWS_MAX} shown`;
    const scanned =
      (this.#request?.key || this.#request?.contains) && `${count(this.#scanned)} scanned`;
    patch(
      this.#status,
      [plural(this.#found, "record"), shown, scanned, state].filter(Boolean).join(" · "),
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
    for (;;) {
      const response = await this.#read(wanted - this.#found, "append", signal);
      const left = `${plural(response.remaining, "offset")} left`;
      if (response.done)
        return this.#stop(
          `Reached the ${this.#request.direction === "forward" ? "end" : "start"} of the log`,
        );
      if (this.#found >= wanted || performance.now() > deadline) return this.#stop(left, true);
      this.#report(`Searching, ${left}…`);
      await pause(response.throttle_time_ms);
    }
  }

  async #follow(signal) {
    this.#report("Loading…");
    let response = await this.#read(PAGE_RECORDS, "append", signal);
    let skipped = 0;
    Object.assign(this.#request, { direction: "forward", cursor: response.follow_cursor });
    for (;;) {
      this.#report(skipped > 0 ? `Following, ${count(skipped)} skipped to keep up` : "Following");
      await pause(Math.max(FOLLOW_INTERVAL_MS, response.throttle_time_ms));
      try {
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
    const rows = this.#rows;
    for (const record of response.records)
      rows[end](recordRow(record, () => this.#loadWhole(record)));
    while (rows.childElementCount > ROWS_MAX)
      (end === "append" ? rows.firstChild : rows.lastChild).remove();
    const errors = response.partitions
      .filter(({ error }) => error)
      .map(({ partition, error }) => `Partition ${partition}: ${error}`);
    patch(
      this.#problems,
      errors.length > 0 && notice("warning", "Some partitions could not be read", ...errors),
    );
    return response;
  }

  async #loadWhole({ partition, offset }) {
    const query = {
      partition,
      offset,
      limit: 1,
      format: this.#request.format,
      max_field_bytes: FIELD_BYTES_MAX,
    };
    const [record] = (await this.#get(query, this.#page.signal)).records;
    if (record?.offset !== offset) throw new Error("The record is no longer in the log.");
    return record;
  }

  #get(query, signal) {
    return get(["topics", this.#page.name, "records"], query, signal);
  }
}
