// SPDX-License-Identifier: Apache-2.0
// Renders a key, a value or a header value: { format, data, size, truncated }, or null.

import { h } from "./dom.js";

const PREVIEW_CHARACTERS = 240;
const HEX_ROW_BYTES = 16;
// Larger documents are only indented; highlighting takes an element for each token.
const HIGHLIGHT_CHARACTERS_MAX = 200_000;
const INDENT_MAX = 40;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|\{\}|\[\]|[{}[\],:]|[^\s{}[\],:]+/g;

// The Unicode block Control Pictures has a symbol for each ASCII control character.
const CONTROL_PICTURES = 0x2400;
const COLOUR_CODE = /␛\[[\d;]*[mK]/g;

export const PLAIN_FORMATS = {
  text: "Text",
  hex: "Hex",
  short: "Short",
  int: "Int",
  long: "Long",
  float: "Float",
  double: "Double",
  uuid: "UUID (16 bytes)",
};

const withVisibleControls = (text) =>
  text.replace(/[^\t\n\r -\uffff]/g, (control) =>
    String.fromCharCode(CONTROL_PICTURES + control.charCodeAt(0)),
  );

const isJson = (value) => value?.format === "json" || value?.json_prefix;

// A record of an internal topic has its JSON beside its bytes.
export const withDecodedFields = (record) => ({
  ...record,
  key: record.key?.decoded ?? record.key,
  value: record.value?.decoded ?? record.value,
});

// The same JSON with "ü" for "\u00fc". Characters that cannot be seen stay escaped.
export function unescaped(value) {
  if (!isJson(value)) return value;
  const data = value.data.replace(/\\\\|(?:\\u[\da-fA-F]{4})+/g, (escapes) => {
    const text = JSON.parse(`"${escapes}"`);
    return /[\p{C}\p{Z}"\\]/u.test(text) ? escapes : text;
  });
  return { ...value, data };
}

const hexBytes = (data) => data.match(/../g) ?? [];

// Works on tokens, because JSON.parse() would round large numbers and drop duplicate names.
export function indentedJson(text) {
  const highlights = text.length <= HIGHLIGHT_CHARACTERS_MAX;
  let depth = 0;
  const newline = (change) => {
    depth = Math.max(0, depth + change);
    return `\n${"  ".repeat(Math.min(depth, INDENT_MAX))}`;
  };
  const parts = (text.match(JSON_TOKEN) ?? []).map((token, index, tokens) => {
    if (token === "{" || token === "[") return token + newline(1);
    if (token === "}" || token === "]") return newline(-1) + token;
    if (token === ",") return token + newline(0);
    if (token === ":") return ": ";
    if (!highlights) return token;
    if (tokens[index + 1] === ":") return h("span.json-name", token);
    return h(token.startsWith('"') ? "span.json-string" : "span.json-literal", token);
  });
  return highlights ? parts : parts.join("");
}

function hexDump(data) {
  const all = hexBytes(data);
  const lines = [];
  for (let start = 0; start < all.length; start += HEX_ROW_BYTES) {
    const row = all.slice(start, start + HEX_ROW_BYTES);
    const ascii = String.fromCharCode(...row.map((byte) => Number.parseInt(byte, 16))).replace(
      /[^ -~]/g,
      ".",
    );
    lines.push(
      `${start.toString(16).padStart(6, "0")}  ${row.join(" ").padEnd(3 * HEX_ROW_BYTES)} ${ascii}`,
    );
  }
  return lines.join("\n");
}

export function inlineValue(value, characters = PREVIEW_CHARACTERS) {
  if (value === null || value.size === 0) return h("i.muted", value ? "empty" : "null");
  if (value.integer)
    return h(
      "code",
      { title: `Read as an integer; in hex ${value.data}` },
      value.integer,
      h("span.muted", value.size === 4 ? " int" : " long"),
    );
  const text = value.data.slice(0, characters);
  const ellipsis = (value.truncated || text.length < value.data.length) && "…";
  return value.format === "hex"
    ? h("code.json-literal", hexBytes(text).join(" "), ellipsis)
    : h("code", withVisibleControls(text).replace(COLOUR_CODE, ""), ellipsis);
}

export function blockValue(value) {
  if (!value?.size) return h("pre", inlineValue(value));
  if (value.format === "hex") return h("pre.hex", hexDump(value.data));
  return h("pre", isJson(value) ? indentedJson(value.data) : withVisibleControls(value.data));
}
