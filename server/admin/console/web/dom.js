// SPDX-License-Identifier: Apache-2.0
// Builds and updates elements. Strings only ever become text nodes or attribute values, so nothing
// that a Kafka client wrote is parsed as markup.

const EVENTS = ["onclick", "oninput", "onchange", "onsubmit"];

function nodes(children) {
  return children
    .flat(Infinity)
    .filter((child) => child != null && child !== false && child !== "")
    .map((child) => (child instanceof Node ? child : document.createTextNode(child)));
}

function build(element, classes, children) {
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  if (classes.length > 0) element.classList.add(...classes);
  for (const [name, value] of Object.entries(attributes)) {
    if (EVENTS.includes(name)) element[name] = value;
    else if (value != null && value !== false)
      element.setAttribute(name, value === true ? "" : value);
  }
  for (const node of nodes(children)) element.append(node);
  return element;
}

// h("a.name", { href }, "text"). The attributes are optional; null and false children are skipped.
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  return build(document.createElement(tag), classes, children);
}

export function svg(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  return build(document.createElementNS("http://www.w3.org/2000/svg", tag), classes, children);
}

export function replace(parent, ...children) {
  parent.replaceChildren(...nodes(children));
}

// Like replace(), but edits the existing nodes, so that focus, text selection and scroll positions
// survive a refresh. The new nodes may be discarded: keep no reference to them.
export function patch(parent, ...children) {
  const wanted = nodes(children);
  const existing = [...parent.childNodes];
  for (const [index, node] of wanted.entries()) {
    if (index < existing.length) patchNode(existing[index], node);
    else parent.append(node);
  }
  for (const node of existing.slice(wanted.length)) node.remove();
}

function patchNode(node, wanted) {
  if (node.nodeName !== wanted.nodeName) {
    node.replaceWith(wanted);
  } else if (node instanceof Text) {
    if (node.data !== wanted.data) node.data = wanted.data;
  } else {
    for (const name of node.getAttributeNames()) {
      if (!wanted.hasAttribute(name)) node.removeAttribute(name);
    }
    for (const { name, value } of wanted.attributes) {
      if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    }
    for (const name of EVENTS) node[name] = wanted[name];
    patch(node, [...wanted.childNodes]);
  }
}
