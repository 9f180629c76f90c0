// SPDX-License-Identifier: Apache-2.0
// Forms, modal dialogs and confirmations.

import { h, replace } from "./dom.js";
import { button, errorNotice } from "./widgets.js";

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
    }
    busy = false;
  };
  return h("form.stack", { onsubmit }, content, failure, buttons);
}

// Closes when submit(values) succeeds.
export function openDialog(title, content, verb, submit) {
  const dialog = h("dialog", { "aria-label": title });
  const buttons = h(
    "footer.row.buttons",
    button("Cancel", () => dialog.close()),
    h("button.primary", verb),
  );
  dialog.append(
    form([h("h2.title", title), content], buttons, (values) =>
      submit(values).then(() => dialog.close()),
    ),
  );
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
}
