// SPDX-License-Identifier: Apache-2.0
// The differences between two texts, by lines.

import { h } from "./dom.js";

// Above this, the lines between the first and the last change are all shown as replaced.
const TABLE_CELLS_MAX = 16_000_000;

// Returns common(i, j): the length of the longest common subsequence of a from i and b from j.
function commonLengths(a, b) {
  const width = b.length + 1;
  if ((a.length + 1) * width > TABLE_CELLS_MAX) return () => 0;
  const cells = new Uint16Array((a.length + 1) * width);
  const common = (i, j) => cells[i * width + j];
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      cells[i * width + j] =
        a[i] === b[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }
  return common;
}

// One tag for each line of the result: "del", "ins", or "span" for a line of both.
function edits(a, b) {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const [from, to] = [a, b].map((lines) => lines.slice(head, lines.length - tail));
  const common = commonLengths(from, to);
  const tagAt = (i, j) => {
    if (from[i] === to[j]) return "span";
    if (i === from.length) return "ins";
    return j === to.length || common(i + 1, j) >= common(i, j + 1) ? "del" : "ins";
  };
  const tags = Array(head).fill("span");
  for (let i = 0, j = 0; i < from.length || j < to.length;) {
    tags.push(tagAt(i, j));
    if (tags.at(-1) !== "ins") i++;
    if (tags.at(-1) !== "del") j++;
  }
  return tags.concat(Array(tail).fill("span"));
}

export function diff(before, after) {
  const sides = [before, after].map((text) => text.trimEnd().split("\n"));
  // The comma that an appended JSON member adds to the line before it is no difference.
  const tags = edits(...sides.map((lines) => lines.map((line) => line.replace(/,$/, ""))));
  const [oldLines, newLines] = sides.map((lines) => lines.values());
  return h(
    "pre.schema.diff",
    tags.map((tag) => {
      const old = tag !== "ins" && oldLines.next().value;
      return h(tag, tag === "del" ? old : newLines.next().value);
    }),
  );
}
