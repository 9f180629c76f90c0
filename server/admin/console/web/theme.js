// SPDX-License-Identifier: Apache-2.0
// Light or dark: the system's choice until the user makes one.

const { dataset } = document.documentElement;

function storage() {
  try {
    return localStorage;
  } catch {
    return null; // The browser blocks site data.
  }
}

export function restoreTheme() {
  dataset.theme = storage()?.getItem("theme") ?? "";
}

export function toggleTheme() {
  const dark = dataset.theme
    ? dataset.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = dark ? "light" : "dark";
  storage()?.setItem("theme", dataset.theme);
}
