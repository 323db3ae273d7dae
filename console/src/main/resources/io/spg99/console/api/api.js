// The HTTP API, asked as the holder of this browser's session.

/** What the API refuses, with its own words. */
export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no answer
   * @param {string} message
   * @param {any} [body] all that was answered
   */
  constructor(status, message, body = {}) {
    super(message);
    this.status = status;
    this.body = body;
  }
}

/** The header Date has whole seconds and arrives late, so a smaller difference of the clocks cannot be measured. */
const MEASURABLE_SKEW_MS = 5000;

let skew = 0;

/** Returns the time by the server's clock, on which commit times and expiries are based. */
export function serverTime() {
  return Date.now() + skew;
}

/** @type {() => void} */
let loggedOut = () => {};

/** @param {() => void} listener called when the session is over */
export function onLoggedOut(listener) {
  loggedOut = listener;
}

/** @type {(path: string) => void} */
let changed = () => {};

/** @param {(path: string) => void} listener called after each request that may have changed something, also one that has failed */
export function onChange(listener) {
  changed = listener;
}

/**
 * @param {string} method
 * @param {string} path
 * @param {any} [body]
 * @param {Record<string, string>} [headers]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Response>}
 */
async function send(method, path, body, headers, signal) {
  /** @type {Response} */
  let response;
  try {
    response = await fetch(path, {
      method,
      headers: { ...(body === undefined ? {} : { 'Content-Type': 'application/json' }), ...headers },
      body: body === undefined || body instanceof Blob ? body : JSON.stringify(body),
      signal,
    });
  } catch {
    throw new ApiError(0, '');
  } finally {
    if (method !== 'GET' && path.startsWith('/v2/') && !body?.read_only) {
      changed(path);
    }
  }
  if (response.ok) {
    const difference = Date.parse(response.headers.get('Date') ?? '') - Date.now();
    skew = Math.abs(difference) > MEASURABLE_SKEW_MS ? difference : 0;
    return response;
  }
  const error = await response.json().catch(() => ({}));
  if (response.status === 401 && !path.startsWith('/console/')) {
    loggedOut();
  }
  throw new ApiError(response.status, String(error.message ?? response.statusText), error);
}

/**
 * @param {string} path
 * @returns {Promise<any>}
 */
export async function get(path) {
  return (await send('GET', path)).json();
}

/**
 * @param {string} path
 * @returns {Promise<{value: any, tag: string}>} with the tag of its settings, for {@link patch}
 */
export async function getTagged(path) {
  const response = await send('GET', path);
  return { value: await response.json(), tag: response.headers.get('ETag') ?? '*' };
}

/**
 * @param {string} path
 * @param {unknown} [body]
 * @param {Record<string, string>} [headers]
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function post(path, body, headers, signal) {
  return (await send('POST', path, body ?? {}, headers, signal)).json();
}

/**
 * @param {string} path
 * @param {unknown} body
 * @param {AbortSignal} signal
 * @returns {Promise<ReadableStream<Uint8Array>>} the response's body, as it arrives
 */
export async function postForStream(path, body, signal) {
  return (await send('POST', path, body, undefined, signal)).body ?? new Blob().stream();
}

/**
 * @param {string} path
 * @param {unknown} [body]
 * @returns {Promise<any>}
 */
export async function put(path, body) {
  return (await send('PUT', path, body)).json();
}

/**
 * @param {string} path
 * @param {unknown} body
 * @param {string} tag of the settings that the change is meant for
 * @returns {Promise<{value: any, tag: string}>}
 */
export async function patch(path, body, tag) {
  const response = await send('PATCH', path, body, { 'If-Match': tag });
  return { value: await response.json(), tag: response.headers.get('ETag') ?? '*' };
}

/** @param {string} path @returns {Promise<any>} the answer, if it has a body */
export async function remove(path) {
  const response = await send('DELETE', path);
  return response.status === 204 ? undefined : response.json();
}

/**
 * @param {string} path
 * @param {unknown} body
 * @param {AbortSignal} [signal] cancels what runs
 * @returns {Promise<any>} what it gave, or PostgreSQL's error, which has a code
 */
export async function runSql(path, body, signal) {
  try {
    return await post(path, body, undefined, signal);
  } catch (error) {
    if (error instanceof ApiError && error.body.code) {
      return error.body;
    }
    throw error;
  }
}

/** Prefers the ID, because another database can take the name. @param {{tenant: string, name?: string, id?: string}} database */
export function pathOf({ tenant, name = '', id = name }) {
  return `/v2/tenants/${encodeURIComponent(tenant)}/dbs/${encodeURIComponent(id)}`;
}

/**
 * @param {{tenant: string, name: string}} database
 * @returns {string} the address of its page
 */
export function addressOf({ tenant, name }) {
  return `#/databases/${encodeURIComponent(tenant)}/${encodeURIComponent(name)}`;
}

/** @param {{tenant: string, name: string}} database @param {string} part a page of the database */
export function partAddress(database, part) {
  return part === 'overview' ? addressOf(database) : `${addressOf(database)}/${part}`;
}
