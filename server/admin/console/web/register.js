// SPDX-License-Identifier: Apache-2.0
// The dialog that registers a schema. The registry checks it first, in a dry run.

import { path, post } from "./api.js";
import { openDialog, toast } from "./dialog.js";
import { diff } from "./diff.js";
import { h } from "./dom.js";
import { parsePairs } from "./format.js";
import { schemaText, TYPES } from "./schema-text.js";
import { card, field, input, notice, select, textArea } from "./widgets.js";

const LATEST_VERSION = -1;

function parseReferences(text) {
  return parsePairs(text).map(([name, target]) => {
    const [, subject, version] = target.match(/^(.*?)(?:@(\d+))?$/);
    return { name, subject, version: Number(version ?? LATEST_VERSION) };
  });
}

// `base` is the version to start from, if any.
export function registerSchema(base) {
  const schema = textArea("schema", 12, '{"type": "record", "name": "Order", "fields": []}');
  const references = textArea("references", 2);
  schema.required = true;
  if (base) {
    schema.value = schemaText(base).textContent;
    references.value = base.references
      .map((one) => `${one.name}=${one.subject}@${one.version}`)
      .join("\n");
  }
  const content = [
    h(
      "div.columns",
      field(
        "Subject",
        input("subject", { required: true, value: base?.subject, placeholder: "orders-value" }),
      ),
      field("Type", select("type", TYPES, base?.type)),
    ),
    field("Schema", schema),
    field("References, one name=subject@version per line", references),
  ];
  openDialog("Register schema", content, "Check", async ({ type, ...values }) => {
    const subject = values.subject.trim();
    const send = (fields) =>
      post(["subjects", subject, "versions"], {
        type,
        schema: schema.value,
        references: parseReferences(references.value),
        ...fields,
      });
    const plan = await send({ dry_run: true });
    if (!plan.is_new) throw new Error(`This schema is already version ${plan.version}.`);
    const text = schemaText({ ...plan, type });
    const preview = [
      notice("good", "The schema passes the subject's checks"),
      card(
        base && `Changes from version ${base.version}`,
        h("div.versions", base ? diff(schemaText(base).textContent, text.textContent) : text),
      ),
    ];
    queueMicrotask(() => preview[1].querySelector("ins, del")?.scrollIntoView({ block: "center" }));
    return openDialog(
      `Register version ${plan.version} of ${plan.subject}?`,
      preview,
      "Register",
      async () => {
        const entry = await send({ confirm: subject });
        toast(`Registered version ${entry.version} with ID ${entry.id}.`);
        location.hash = `#/${path(["schemas", entry.subject, entry.version])}`;
      },
    );
  });
}
