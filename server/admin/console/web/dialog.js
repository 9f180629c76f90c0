// SPDX-License-Identifier: Apache-2.0
// Forms, modal dialogs and confirmations.

import { h, replace } from "./dom.js";
import { button, errorNotice, field, input } from "./widgets.js";

const TOAST_MS = 5000;

export function toast(text) {
  document.querySelector(".toast")?.remove();
  const element = h("div.toast", { role: "status" }, text);
  document.body.append(element);
  setTimeout(() => element.remove(), TOAST_MS);
}

// Calls submit(values), one call at a time, and shows what it throws.
export function form(content, buttons, submit) {
  const failure = h("div.stack");
  let busy = false;
  const onsubmit = async (event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    replace(failure);
    try {
      await submit(Object.fromEntries(new FormData(event.target)));
    } catch (error) {
      replace(failure, errorNotice(error));
      buttons.scrollIntoView({ block: "nearest" });
    }
    busy = false;
  };
  return h("form.stack", { onsubmit }, content, failure, buttons);
}

// Closes when submit(values) succeeds, unless that gives false. Resolves to whether it did so. A
// submit() can thus return a confirmation's dialog, whose Cancel leads back to the form.
export function openDialog(title, content, verb, submit, { danger } = {}) {
  const dialog = h("dialog", { "aria-label": title });
  const buttons = h(
    "footer.row.buttons",
    button("Cancel", () => dialog.close()),
    h(danger ? "button.primary.danger" : "button.primary", verb),
  );
  dialog.append(
    form([h("h2.title", title), content], buttons, (values) =>
      submit(values).then((result) => result === false || dialog.close("done")),
    ),
  );
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue === "done");
    };
  });
}

// For what cannot be undone: the user has to type `name`.
export function confirmByName(title, content, name, verb, submit) {
  // An input cannot hold a line break, which a group's name may have.
  const typable = (text) => text.replace(/\p{C}/gu, "").replace(/\s+/g, " ").trim();
  const prompt = h(
    "p",
    "A deletion cannot be undone. To confirm, type ",
    h("b", h("bdi", typable(name))),
    ".",
  );
  const check = async (values) => {
    if (typable(values.confirm) !== typable(name)) throw new Error("The name does not match.");
    await submit();
  };
  return openDialog(
    title,
    [content, prompt, field("Name", input("confirm", { autocapitalize: "none" }))],
    verb,
    check,
    { danger: true },
  );
}
