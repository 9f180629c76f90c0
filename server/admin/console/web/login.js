// SPDX-License-Identifier: Apache-2.0
// The login form.

import { setAuthorization } from "./api.js";
import { form } from "./dialog.js";
import { h } from "./dom.js";
import { brand, field, input } from "./widgets.js";

const base64 = (text) => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

export function loginForm(openSession) {
  const content = [
    brand(),
    h(
      "p.muted",
      "Log in with the credentials of a Kafka client. For an OAuth token, leave the user empty.",
    ),
    field("User", input("user", { autocomplete: "username", autocapitalize: "none" })),
    field(
      "Password or token",
      input("password", { type: "password", autocomplete: "current-password", required: true }),
    ),
  ];
  const submit = async ({ user, password }) => {
    if (!user && /[^!-~]/.test(password))
      throw new Error("A token has only ASCII characters and no spaces. A password needs a user.");
    setAuthorization(user ? `Basic ${base64(`${user}:${password}`)}` : `Bearer ${password}`);
    await openSession().catch((error) => {
      if (error.status === 401) error.message = "The user, password or token is not accepted.";
      throw error;
    });
  };
  return h("div.card", form(content, h("button.primary", "Log in"), submit));
}
