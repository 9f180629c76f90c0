// SPDX-License-Identifier: Apache-2.0
// ACLs and users.

import { get } from "./api.js";
import { h } from "./dom.js";
import { count, UNKNOWN, words } from "./format.js";
import { badge, card, heading, link, nameFilter, paged, table, tabs } from "./widgets.js";

const title = (name) => words(name.toLowerCase());
const ACL_COLUMNS = [
  [
    "Principal",
    ({ principal, host }) => [h("bdi", principal), host !== "*" && h("div.muted", `from ${host}`)],
    ".wrap",
  ],
  [
    "Operation",
    ({ permission, operation }) =>
      h(
        "div.row",
        badge(title(permission), permission === "ALLOW" ? "good" : "bad"),
        title(operation),
      ),
  ],
  [
    "Resource",
    (acl) =>
      h(
        "div.row",
        h("span.muted", title(acl.resource_type)),
        h("code", acl.resource_name),
        acl.pattern_type === "PREFIXED" && badge("Prefix"),
      ),
    ".wrap",
  ],
];
const credential = ({ mechanism, iterations }) =>
  h("div", mechanism, h("span.muted.secondary", ` · ${count(iterations)} iterations`));
const USER_COLUMNS = [
  ["Principal", ({ principal }) => h("bdi", principal), ".wrap"],
  [
    "Credentials",
    ({ credentials }) => (credentials.length > 0 ? credentials.map(credential) : UNKNOWN),
  ],
  [
    "ACLs",
    (user) => link(count(user.acl_count), ["security", "acls"], { principal: user.principal }),
    ".number",
  ],
];
const TABS = {
  acls: {
    noun: "ACLs",
    columns: ACL_COLUMNS,
    remark: "Super users need no ACL. Change ACLs with gneiss acls.",
  },
  users: {
    noun: "users",
    columns: USER_COLUMNS,
    remark:
      "Users of PLAIN, OAUTHBEARER and certificates are listed only if an ACL names them. Change SCRAM users with gneiss configs.",
  },
};

export function securityPage(page) {
  const tab = page.name === "users" ? "users" : "acls";
  const { noun, columns, remark } = TABS[tab];
  const emptyText = ({ authorizer }) => {
    if (authorizer === false)
      return "The broker has no authorizer, so every client may do everything.";
    return page.query.q ? `No ${noun} match the filter.` : `No ${noun} yet.`;
  };
  const list = paged(
    page,
    (query, signal) => get([tab], query, signal),
    (data, pager) => card(null, table(columns, data[tab], emptyText(data)), pager(data.total)),
  );
  return [
    heading("Security"),
    tabs(["ACLs", "users"], ["security"], tab),
    h(
      "div.row",
      nameFilter(page, list, `Filter ${noun}`),
      page.query.principal && h("span.muted", "Only ", h("bdi", page.query.principal)),
    ),
    list.element,
    h("small.muted", remark),
  ];
}
