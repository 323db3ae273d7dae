// When the Console counts the platform as lost, and how often it asks. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkContact, contact, isLost, onContactChange } from './api/contact.js';

const READY = { ready: true, roles: {}, status: 'ready', problems: [] };

/** The timers that are set. A test fires them itself. */
const timers = new Set();
globalThis.setTimeout = (run, millis) => {
  const timer = { run, millis };
  timers.add(timer);
  return timer;
};
globalThis.clearTimeout = (timer) => timers.delete(timer);
globalThis.document = new EventTarget();

const delays = () => [...timers].map(({ millis }) => millis);

function fire() {
  const [timer] = timers;
  timers.delete(timer);
  return timer.run();
}

const answer = (body) => async () => ({ json: async () => JSON.parse(typeof body === 'string' ? body : JSON.stringify(body)) });
const refuse = () => Promise.reject(new TypeError('Failed to fetch'));

/** Checks once. The last of the answers is repeated. */
function checkWith(...answers) {
  globalThis.fetch = () => (answers.length > 1 ? answers.shift() : answers[0])();
  return checkContact();
}

let changes = [];
onContactChange((hasReturned) => changes.push(hasReturned));

/** A test that begins in a visible tab, with a platform that is ready. */
function fromReady(name, steps) {
  test(name, async () => {
    document.hidden = false;
    await checkWith(answer(READY));
    changes = [];
    await steps();
  });
}

fromReady('a single failure and an unchanged answer are no news', async () => {
  await checkWith(refuse, answer(READY));
  assert.deepEqual([contact.status, changes], ['ready', []]);
});

fromReady('a lost platform keeps the time of the last contact, and its return is reported once', async () => {
  for (const [failure, status] of [
    [refuse, 'unreachable'],
    [answer('<h1>502 Bad Gateway</h1>'), 'unreachable'],
    [answer({ message: 'no healthy upstream' }), 'unreachable'],
    [answer({ ...READY, ready: false, status: 'unavailable' }), 'unavailable'],
  ]) {
    changes = [];
    contact.lastAt = 'earlier';
    await checkWith(failure);
    await checkWith(failure);
    assert.deepEqual([contact.status, contact.lastAt, isLost()], [status, 'earlier', true]);
    await checkWith(answer({ ...READY, status: 'degraded' }));
    assert.deepEqual([contact.status, isLost(), changes], ['degraded', false, [false, true]]);
  }
});

fromReady('a silent node is lost before its request ends, and a late answer counts', async () => {
  let thaw;
  const checked = checkWith(() => new Promise((resolve) => (thaw = resolve)));
  fire();
  assert.equal(contact.status, 'unreachable');
  thaw(await answer(READY)());
  await checked;
  assert.deepEqual([contact.status, changes], ['ready', [false, true]]);
});

fromReady('a hidden tab checks once a minute', async () => {
  assert.deepEqual(delays(), [2000]);
  document.hidden = true;
  await checkWith(refuse);
  assert.deepEqual(delays(), [60_000]);
});
