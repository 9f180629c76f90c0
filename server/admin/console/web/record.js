// SPDX-License-Identifier: Apache-2.0
// One row of the record list, which expands to the whole record.

import { toast } from "./dialog.js";
import { h, replace } from "./dom.js";
import { bytes, count, timestamp, UNKNOWN, words } from "./format.js";
import { typeName } from "./schema-text.js";
import { versionLink } from "./schemas.js";
import { blockValue, inlineValue, unescaped } from "./value.js";
import { badge, button, errorNotice, facts, icon } from "./widgets.js";

const TRANSACTION_TONES = { aborted: "bad", unstable: "warning" };
const TRANSACTIONS = {
  committed: "Committed",
  aborted: "Aborted: read_committed consumers skip it",
  unstable: "Unstable: this or an earlier transaction is open",
};

// What decoded the record, so that plain JSON among Avro records stands out.
function encodingBadge(key, value) {
  if (key?.decode_error || value?.decode_error) return badge("Not decoded", "warning");
  if (key?.record_type) return badge(key.record_type.replace(/Key$/, ""));
  return value?.schema && badge(typeName(value.schema));
}

function preview({ control, transaction, key, value }) {
  if (control) return badge(`${words(control)} marker`);
  const tone = TRANSACTION_TONES[transaction];
  return [
    tone && badge(words(transaction), tone),
    encodingBadge(key, value),
    inlineValue(unescaped(value)),
  ];
}

function copyButton(title, { data, truncated }) {
  const copy = () =>
    navigator.clipboard.writeText(data).then(
      () => toast(truncated ? "Copied only the part that is loaded." : "Copied."),
      (error) => toast(error.message),
    );
  // Browsers offer the clipboard only on HTTPS and loopback.
  return (
    navigator.clipboard &&
    button(truncated ? "Copy this part" : "Copy", copy, {
      class: "plain",
      "aria-label": `Copy ${title}`,
    })
  );
}

function valueSection(title, value, shown = value) {
  const remarks =
    value &&
    h(
      "div.row.muted",
      value.truncated && badge("Truncated", "warning"),
      value.schema && versionLink(value.schema),
      value.integer && inlineValue(value),
      bytes(value.size),
      copyButton(title, value),
    );
  return h(
    "section",
    h("div.row.spread", h("h3", title), remarks),
    blockValue(shown),
    value?.decode_error && h("p.muted", `Cannot be decoded: ${value.decode_error}`),
  );
}

function metadata(record) {
  const { producer } = record;
  return facts([
    ["Timestamp", `${timestamp(record.timestamp)} local time`],
    [record.timestamp_type, record.timestamp],
    ["Producer", producer ? `ID ${producer.id}, epoch ${producer.epoch}` : "Not idempotent"],
    ["Sequence", producer?.sequence ?? UNKNOWN],
    [
      "Transaction",
      record.control ? preview(record) : (TRANSACTIONS[record.transaction] ?? "None"),
    ],
    ["Compression", record.compression],
    ["Leader epoch", record.leader_epoch],
  ]);
}

function headerSection({ headers, header_count: total }) {
  const shown = headers.length < total ? `${count(headers.length)} of ` : "";
  const entries = headers.map(({ key, value }) => [h("code", key), inlineValue(value, Infinity)]);
  return h("section", h("h3", `Headers (${shown}${count(total)})`), facts(entries));
}

function details(record, action) {
  return [
    h(
      "div.stack",
      valueSection("Key", record.key),
      valueSection("Value", record.value, unescaped(record.value)),
      action,
    ),
    h("div.stack", metadata(record), headerSection(record)),
  ];
}

function recordBody(record, loadWhole) {
  const body = h("div.record-body");
  const load = () =>
    loadWhole(record).then(
      (whole) => replace(body, details(whole)),
      (error) => replace(body, details(record, errorNotice(error))),
    );
  const values = [record.key, record.value, ...record.headers.map(({ value }) => value)];
  replace(
    body,
    details(record, values.some((value) => value?.truncated) && button("Load up to 1 MiB", load)),
  );
  return body;
}

function columns(selector, [marker, partition, offset, time, key, value]) {
  return h(
    `${selector}.record-columns`,
    marker,
    h("span", partition),
    h("span", offset),
    h("span.muted.secondary", time),
    h("span", key),
    h("span", value),
  );
}

export const recordTitles = () =>
  columns("div.muted", [h("span"), "Partition", "Offset", "Timestamp", "Key", "Value"]);

// loadWhole(record) reads the record again with the largest limit on its fields.
export function recordRow(record, loadWhole) {
  const position = [record.partition, record.offset, timestamp(record.timestamp)].map((text) =>
    h("code", text),
  );
  const key = !record.control && inlineValue(record.key);
  const row = h(
    "details.record",
    columns("summary", [icon("expand"), ...position, key, preview(record)]),
  );
  row.addEventListener("toggle", () => row.append(recordBody(record, loadWhole)), { once: true });
  return row;
}
