// SPDX-License-Identifier: Apache-2.0
// Saves the records of a search to a file. They are read again, because the list truncates them.

import { pause, searchRecords } from "./api.js";
import { openDialog, toast } from "./dialog.js";
import { h, patch } from "./dom.js";
import { count, plural } from "./format.js";
import { withDecodedFields } from "./value.js";
import { field, input, notice, select } from "./widgets.js";

// Limits of the API.
export const FIELD_BYTES_MAX = 1 << 20;
const PAGE_RECORDS_MAX = 500;

const FILE_CHARACTERS_MAX = 256_000_000;
const DOWNLOAD_START_MS = 60_000;
const CSV_TITLES =
  "partition,offset,timestamp,key,key_format,value,value_format,headers,transaction,truncated\r\n";

const isTruncated = ({ key, value, headers, header_count: total }) =>
  headers.length < total ||
  [key, value, ...headers.map((header) => header.value)].some(
    (part) => part?.truncated || part?.decoded?.truncated,
  );

// A spreadsheet would run text that begins like a formula.
function csvCell(cell) {
  if (typeof cell !== "string") return cell ?? "";
  const isFormula = /^\s*[=+\-@]/.test(cell) && Number.isNaN(Number(cell));
  return `"${isFormula ? "'" : ""}${cell.replaceAll('"', '""')}"`;
}

function csvLine(record) {
  const { partition, offset, timestamp, key, value, transaction } = withDecodedFields(record);
  const shown = (part) =>
    part?.integer ? [part.integer, part.size === 4 ? "int" : "long"] : [part?.data, part?.format];
  const headers = JSON.stringify(
    record.headers.map(({ key: name, value: part }) =>
      part?.format === "hex" ? [name, part.data, "hex"] : [name, part?.data],
    ),
  );
  return `${[partition, offset, timestamp, ...shown(key), ...shown(value), headers, transaction, isTruncated(record)].map(csvCell).join()}\r\n`;
}

const LINES = { jsonl: (record) => `${JSON.stringify(record)}\n`, csv: csvLine };

async function collect(read, wanted, toLine, report) {
  const file = { lines: [], characters: 0, truncated: 0, done: false };
  let cursor;
  while (!file.done && file.lines.length < wanted && file.characters < FILE_CHARACTERS_MAX) {
    const page = await read({
      cursor,
      limit: Math.min(PAGE_RECORDS_MAX, wanted - file.lines.length),
    });
    const failed = page.partitions.find(({ error }) => error);
    if (failed) throw new Error(`Partition ${failed.partition}: ${failed.error}`);
    for (const record of page.records.filter(({ control }) => !control)) {
      file.lines.push(toLine(record));
      file.characters += file.lines.at(-1).length;
      file.truncated += isTruncated(record);
    }
    cursor = page.cursor;
    file.done = page.done;
    report(`${plural(file.lines.length, "record")} read, ${plural(page.remaining, "offset")} left`);
    if (page.throttle_time_ms > 0) await pause(page.throttle_time_ms);
  }
  return file;
}

function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_START_MS);
}

export async function saveRecords(topic, request) {
  const open = new AbortController();
  const read = (query) =>
    searchRecords(topic, { ...request, ...query, max_field_bytes: FIELD_BYTES_MAX }, open.signal);
  const progress = h(
    "p.muted",
    { role: "status" },
    "Saves the records of this search, also those that are not loaded yet.",
  );
  const content = [
    progress,
    h(
      "div.columns",
      field("File format", select("type", { jsonl: "JSON Lines", csv: "CSV" })),
      field(
        "Records, at most",
        input("limit", { type: "number", min: 1, value: 10_000, required: true }),
      ),
    ),
  ];
  await openDialog(`Save records of ${topic}`, content, "Save", async ({ type, limit }) => {
    const { lines, truncated, done } = await collect(read, Number(limit), LINES[type], (text) =>
      patch(progress, text),
    );
    const save = async () => {
      const name = `${topic}${done ? "" : ".part"}.${type}`;
      download(name, type === "csv" ? [CSV_TITLES, ...lines] : lines);
      toast(`Saved ${plural(lines.length, "record")}.`);
    };
    if (done && truncated === 0) return save();
    const end = request.direction === "backward" ? "newest" : "oldest";
    const cuts = [
      !done &&
        notice(
          "warning",
          `Only the ${end} ${plural(lines.length, "record")}`,
          "The search has not ended. Raise the limit, or use gneiss export. A file has at most 256 MB.",
        ),
      truncated > 0 &&
        notice(
          "warning",
          `${count(truncated)} of ${plural(lines.length, "record")} truncated`,
          "The console reads 1 MiB of a field and 100 headers. gneiss export saves whole records.",
        ),
    ];
    return openDialog("Save a part?", cuts, "Save", save);
  });
  open.abort();
}
