// SPDX-License-Identifier: Apache-2.0
// The client of the JSON API (docs/console-api.md).

const TIMEOUT_MS = 30_000;
export const POLL_INTERVAL_MS = 2000;
// A slow resource is polled less often, so that one page takes a small share of a broker thread.
const POLL_IDLE_FACTOR = 5;
const POLL_IDLE_MS_MAX = 5000;
const URL_CHARACTERS_MAX = 4000;

// Holds a password, so it is kept in memory only.
let authorization = null;

class ApiError extends Error {
  // A status of 0 means that there was no response.
  constructor(status, message) {
    super(message);
    this.status = status;
    this.retriable = status === 0 || status === 429 || status >= 500;
  }
}

export function setAuthorization(header) {
  authorization = header;
}

// A relative URL. Empty parameters are left out.
export function path(segments, query = {}) {
  const parameters = Object.entries(query)
    .filter(([, value]) => value != null && value !== "")
    .map((pair) => pair.map(encodeURIComponent).join("="));
  return (
    segments.map(encodeURIComponent).join("/") +
    (parameters.length > 0 ? `?${parameters.join("&")}` : "")
  );
}

// Browsers remove "." and ".." from a path, so such a name goes into the query: groups/-?group=..
function apiPath(segments, query) {
  const [collection, name] = segments;
  if (!["", ".", ".."].includes(name)) return path(segments, query);
  const url = path(segments.with(1, "-"), query);
  return `${url}${url.includes("?") ? "&" : "?"}${collection.slice(0, -1)}=${name}`;
}

async function request(url, { signal, ...options }) {
  const headers = new Headers({ "X-Requested-With": "fetch" });
  if (authorization) headers.set("Authorization", authorization);
  if (options.body) headers.set("Content-Type", "application/json");
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)].filter(Boolean));
  const response = await fetch(url, { ...options, headers, signal: limited }).catch(() => null);
  const body = await response?.json().catch(() => null);
  signal?.throwIfAborted();
  if (response?.ok && body) return body;
  if (!response || response.ok) throw new ApiError(0, "The broker does not respond.");
  if (response.status === 401) dispatchEvent(new Event("unauthenticated"));
  throw new ApiError(response.status, body?.error ?? `HTTP status ${response.status}`);
}

export const get = (segments, query, signal) => request(apiPath(segments, query), { signal });

export async function post(segments, body) {
  try {
    return await request(apiPath(segments), { method: "POST", body: JSON.stringify(body) });
  } catch (error) {
    if (error.status !== 0 || body.dry_run) throw error;
    throw new ApiError(0, "No response came. It may have been done: check before you repeat it.");
  }
}

// The cursor of many partitions does not fit into a URL.
export function searchRecords(topic, { cursor, partition, ...query }, signal) {
  const route = ["topics", topic, "records"];
  const body = JSON.stringify({ cursor, partition });
  if (body.length < URL_CHARACTERS_MAX) return get(route, { ...query, cursor, partition }, signal);
  return request(apiPath([...route, "search"], query), { method: "POST", body, signal });
}

// Waits for `ms`, and then for as long as the tab is hidden.
export async function pause(ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  if (document.hidden)
    await new Promise((resolve) =>
      document.addEventListener("visibilitychange", resolve, { once: true }),
    );
}

// Calls load(signal) repeatedly, one call at a time, until `signal` aborts.
export async function poll(signal, load, onData, onError) {
  while (!signal.aborted) {
    const start = performance.now();
    await load(signal)
      .then(onData)
      .catch((error) => signal.aborted || onError(error));
    const idle = Math.min(POLL_IDLE_MS_MAX, POLL_IDLE_FACTOR * (performance.now() - start));
    await pause(Math.max(POLL_INTERVAL_MS, idle));
  }
}
