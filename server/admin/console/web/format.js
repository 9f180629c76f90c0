// SPDX-License-Identifier: Apache-2.0
// Numbers and times as text. An unknown value (null) is shown as a dash, never as zero.

export const UNKNOWN = "–";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const short = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });
const orUnknown = (format) => (value) => (value == null ? UNKNOWN : format(value));

export const count = orUnknown(whole.format);
export const rate = orUnknown((value) => `${short.format(value)}/s`);
export const byteRate = orUnknown((value) => `${bytes(value)}/s`);
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

export const bytes = orUnknown((value) => {
  const units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
  const power = value < 1 ? 0 : Math.floor(Math.log10(value) / 3);
  return `${rounded.format(Math.round(value) / 1000 ** power)} ${units[power]}`;
});

export const milliseconds = orUnknown((value) =>
  value < 1000 ? `${rounded.format(value)} ms` : seconds(value / 1000),
);

export const seconds = orUnknown((value) => {
  if (value < 60) return `${short.format(value)} s`;
  if (value < 3600) return `${Math.floor(value / 60)} min ${Math.floor(value % 60)} s`;
  if (value < 86400) return `${Math.floor(value / 3600)} h ${Math.floor((value / 60) % 60)} min`;
  return `${count(Math.floor(value / 86400))} d ${Math.floor((value / 3600) % 24)} h`;
});

// In the browser's time zone. A producer may set any timestamp, also one that is not a date.
export const timestamp = orUnknown((ms) => {
  if (ms < 0) return UNKNOWN;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60000);
  if (Number.isNaN(local.getTime())) return String(ms);
  return local.toISOString().replace("T", " ").slice(0, -1);
});

export const optionalNumber = (text) => (text ? Number(text) : undefined);

export const timeOfDay = (ms) => timestamp(ms).slice(11, 19);

// "open_transaction" becomes "Open transaction".
export const words = (name) => name.charAt(0).toUpperCase() + name.slice(1).replaceAll("_", " ");

// [0, 1, 2, 5] becomes "0-2, 5".
export function partitionRanges(partitions) {
  const ranges = [];
  for (const partition of partitions.toSorted((a, b) => a - b)) {
    if (ranges.at(-1)?.last === partition - 1) ranges.at(-1).last = partition;
    else ranges.push({ first: partition, last: partition });
  }
  return ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(", ");
}

// The reverse of partitionRanges(). Blank text, which means all partitions, gives undefined.
export function parsePartitions(text) {
  if (text.trim() === "") return undefined;
  return text.split(",").flatMap((range) => {
    const [, first, last = first] = range.trim().match(/^(\d{1,6})(?:-(\d{1,6}))?$/) ?? [];
    const length = last - first + 1;
    if (!(length > 0)) throw new Error(`"${text}" is not a list of partitions such as 0,2,5-9.`);
    return Array.from({ length }, (_, index) => Number(first) + index);
  });
}

// One name=value per line.
export function parsePairs(text, { keepsSpaces } = {}) {
  return text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const at = line.indexOf("=");
      if (at < 1) throw new Error(`"${line}" is not of the form name=value.`);
      return [line.slice(0, at), line.slice(at + 1)].map((part) =>
        keepsSpaces ? part : part.trim(),
      );
    });
}
