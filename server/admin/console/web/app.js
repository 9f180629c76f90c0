// SPDX-License-Identifier: Apache-2.0
// The entry point: opens a session, draws the frame and routes #/SECTION/NAME/TAB?QUERY to a page.
//
// A page is a function that returns elements. It receives { name, tab, query, setQuery, allows,
// hasRegistry, signal }; the signal aborts when the user leaves the page.

import { get, POLL_INTERVAL_MS, path, setAuthorization } from "./api.js";
import { clusterPage } from "./cluster.js";
import { brokerPage } from "./configs.js";
import { h, replace } from "./dom.js";
import { words } from "./format.js";
import { groupPage } from "./group.js";
import { groupsPage } from "./groups.js";
import { loginForm } from "./login.js";
import { overviewPage } from "./overview.js";
import { schemasPage, subjectPage } from "./schemas.js";
import { securityPage } from "./security.js";
import { restoreTheme, toggleTheme } from "./theme.js";
import { topicPage } from "./topic.js";
import { topicsPage } from "./topics.js";
import { badge, brand, button, icon, notice } from "./widgets.js";

const SECTIONS = new Map([
  ["overview", { index: overviewPage }],
  ["topics", { index: topicsPage, item: topicPage }],
  ["groups", { index: groupsPage, item: groupPage }],
  ["schemas", { index: schemasPage, item: subjectPage }],
  ["cluster", { index: clusterPage, item: brokerPage }],
  ["security", { index: securityPage, item: securityPage }],
]);

const main = h("main.stack", { tabindex: -1 });
let session = null;
let visit = null;

function parseAddress() {
  const [, route, search] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/);
  const query = Object.fromEntries(new URLSearchParams(search));
  try {
    return { segments: (route || "overview").split("/").map(decodeURIComponent), query };
  } catch {
    return { segments: [route], query };
  }
}

function showPage() {
  visit?.abort();
  visit = new AbortController();
  const { segments, query } = parseAddress();
  const [section, name, tab] = segments;
  const page = {
    name,
    tab,
    query,
    signal: visit.signal,
    allows: (action) => session.allow.includes(action),
    hasRegistry: session.schema_registry,
    setQuery(changed) {
      page.query = changed;
      if (!page.signal.aborted) history.replaceState(null, "", `#/${path(segments, changed)}`);
    },
  };
  for (const entry of document.querySelectorAll(".sidebar nav a")) {
    entry.ariaCurrent = entry.hash === `#/${section}` ? "page" : null;
  }
  document.title = `${name || words(section)} · Gneiss`;
  const render = SECTIONS.get(section)?.[name || tab === "" ? "item" : "index"];
  replace(main, render ? render(page) : notice("bad", "Not found", "There is no such page."));
}

function sidebar() {
  const names = [...SECTIONS.keys()].filter(
    (name) => name !== "schemas" || session.schema_registry,
  );
  const links = names.map((name) => h("a", { href: `#/${name}` }, icon(name), words(name)));
  const footer = h(
    "footer",
    session.allow.length === 0 &&
      h("span", { title: "The broker setting console.allow permits changes" }, badge("Read-only")),
    session.user && [
      h("b.secondary", session.user),
      button("Log out", showLogin, { class: "plain" }),
    ],
    button([icon("theme"), "Theme"], toggleTheme, { class: "plain" }),
    h("small.secondary", `Node ${session.node_id} · version ${session.version}`),
  );
  return h("aside.sidebar", brand(), h("nav", { "aria-label": "Sections" }, links), footer);
}

async function openSession() {
  session = await get(["session"]);
  replace(
    document.body,
    button("Skip to content", () => main.focus(), { class: "skip" }),
    h("div.shell", sidebar(), main),
  );
  showPage();
}

function showLogin() {
  visit?.abort();
  session = null;
  document.title = "Gneiss";
  setAuthorization(null);
  replace(document.body, h("main.login", loginForm(openSession)));
  document.querySelector("input").focus();
}

function start() {
  openSession().catch((error) => {
    if (error.status === 401) return showLogin();
    replace(
      document.body,
      h(
        "main.login.stack",
        brand(),
        notice("warning", "The console is not available", error.message),
      ),
    );
    if (error.retriable) setTimeout(start, POLL_INTERVAL_MS);
  });
}

addEventListener("unauthenticated", () => session && showLogin());
addEventListener("hashchange", () => {
  if (!session) return;
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  showPage();
  main.focus({ preventScroll: true });
});
addEventListener("keydown", (event) => {
  const filter = main.querySelector("[aria-keyshortcuts='/']");
  if (event.key !== "/" || !filter || event.target.matches("input, textarea")) return;
  event.preventDefault();
  filter.focus();
});
restoreTheme();
start();
