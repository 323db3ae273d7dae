// A browser opens few connections to one server, so one tab listens to the events, and tells the others.

import { get } from './api.js';

/** @typedef {import('./types.js').Happening} Happening */

const NAME = 'spg99-events';
const RETRY_MS = 3000;

/** An event may have been missed, so each page loads again. */
export const MISSED = 'missed';

/** @type {Set<(event: Happening) => void>} */
const listeners = new Set();

const others = 'BroadcastChannel' in window ? new BroadcastChannel(NAME) : undefined;

/** @type {EventSource | undefined} */
let source;

/** @param {Happening} event */
function tellHere(event) {
  listeners.forEach((listener) => listener(event));
}

/** @param {Happening} event */
function tellAll(event) {
  tellHere(event);
  others?.postMessage(event);
}

function listen() {
  source?.close();
  source = new EventSource('/v2/events?operations=true');
  source.onopen = () => tellAll({ at: '', kind: MISSED });
  source.onmessage = (message) => tellAll(JSON.parse(message.data));
  source.onerror = () => {
    // It comes back by itself from a lost connection, but not from an answer that is no stream.
    if (source?.readyState === EventSource.CLOSED) {
      // An EventSource hides the status. If it was 401, this request gets it too, which ends the session.
      get('/v2/keys/current').catch(() => {});
      setTimeout(() => source?.readyState === EventSource.CLOSED && listen(), RETRY_MS);
    }
  };
}

/** Listens here or through another tab. */
export function start() {
  if (!others || !navigator.locks) {
    listen();
    return;
  }
  others.onmessage = (message) => tellHere(message.data);
  // A page that is kept for Back would block the lock's queue.
  const left = new AbortController();
  window.onpagehide = () => left.abort();
  window.onpageshow = (event) => event.persisted && start();
  navigator.locks.request(NAME, { signal: left.signal }, () => new Promise(listen)).catch(() => {});
}

/** Catches up after the platform was lost. The old connection may be dead although the browser has seen no error. */
export function resume() {
  if (source) {
    listen();
  }
  tellHere({ at: '', kind: MISSED });
}

/**
 * @param {(event: Happening) => void} listener
 * @returns {() => void} ends it
 */
export function follow(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
