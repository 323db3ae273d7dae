// Watches whether the platform answers. It asks only for the health, which needs no key and wakes no database.

/** @typedef {import('./types.js').Health} Health */
/** @typedef {'ready' | 'degraded' | 'unavailable' | 'unreachable'} Status */

/** With this probe, a node that is not ready still answers 200, so the browser does not log an error at each check. */
const PATH = '/v2/health?probe=live';

const CHECK_MS = 2000;
const HIDDEN_CHECK_MS = 60_000;

/** A frozen node accepts a request and never answers it. */
const SILENCE_MS = 4000;

/** The request outlasts the silence, so that a late answer on a slow link still counts. */
const REQUEST_LIMIT_MS = 10_000;

export const contact = {
  /** @type {Status} */
  status: 'ready',
  /** The latest answer, unless the platform is unreachable. @type {Health | undefined} */
  health: undefined,
  /** When the platform last answered that it works, by the browser's clock. @type {string | undefined} */
  lastAt: undefined,
};

/** @type {Set<(hasReturned: boolean) => void>} */
const listeners = new Set();

/** @type {ReturnType<typeof setTimeout> | undefined} */
let next;
let isChecking = false;

/** Whether what the pages show may be out of date. */
export function isLost() {
  return contact.status === 'unreachable' || contact.status === 'unavailable';
}

/** @param {(hasReturned: boolean) => void} listener called when the platform's status or health changes */
export function onContactChange(listener) {
  listeners.add(listener);
}

/** Checks at once, and from then on at intervals. */
export async function checkContact() {
  if (isChecking) {
    return;
  }
  isChecking = true;
  clearTimeout(next);
  const silence = setTimeout(() => record(undefined), SILENCE_MS);
  // The second request hides a single failure, as when a load balancer moves on to another node.
  const health = (await askForHealth()) ?? (await askForHealth());
  clearTimeout(silence);
  isChecking = false;
  next = setTimeout(checkContact, document.hidden ? HIDDEN_CHECK_MS : CHECK_MS);
  record(health);
}

/** @returns {Promise<Health | undefined>} nothing if no node has answered; a proxy's error page is not an answer */
async function askForHealth() {
  try {
    const response = await fetch(PATH, { cache: 'no-store', signal: AbortSignal.timeout(REQUEST_LIMIT_MS) });
    const body = await response.json();
    return body.roles ? body : undefined;
  } catch {
    return undefined;
  }
}

/** @param {Health | undefined} health */
function record(health) {
  const wasLost = isLost();
  const before = JSON.stringify(contact.health);
  const isNews = contact.status !== (health?.status ?? 'unreachable') || before !== JSON.stringify(health);
  contact.status = health?.status ?? 'unreachable';
  contact.health = health;
  if (!isLost()) {
    contact.lastAt = new Date().toISOString();
  }
  if (isNews) {
    for (const listener of listeners) {
      listener(wasLost && !isLost());
    }
  }
}
