// When a loader asks, and which answer counts. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { ApiError, post } from './api/api.js';
import { checkContact } from './api/contact.js';

globalThis.window = {};
globalThis.document = new EventTarget();
globalThis.EventSource = class {
  constructor() {
    globalThis.stream = this;
  }
};
mock.timers.enable({ apis: ['setTimeout', 'Date'] });
performance.now = Date.now;
const live = await import('./api/live.js');
const { Loader } = await import('./api/loader.js');
live.start();

const FAILURE = new ApiError(500, 'broken');

const settle = () => new Promise(setImmediate);
const tell = (event) => stream.onmessage({ data: JSON.stringify(event) });

async function pass(millis) {
  mock.timers.tick(millis);
  await settle();
}

function platformIs(status) {
  globalThis.fetch = async () => ({ ok: true, headers: new Map(), json: async () => ({ status, roles: {} }) });
  return checkContact();
}

/** The loader has the answer "first". The test answers its further requests itself. */
function withLoader(name, options, steps) {
  test(name, async () => {
    await platformIs('ready');
    const requests = [];
    const loader = new Loader(() => new Promise((resolve, reject) => requests.push({ resolve, reject })), options);
    loader.open();
    requests.pop().resolve('first');
    await settle();
    await steps(loader, requests).finally(() => loader.close());
  });
}

withLoader('an answer or a failure that was overtaken is dropped', {}, async (loader, requests) => {
  loader.load();
  loader.load();
  loader.load();
  requests[2].resolve('newest');
  requests[1].reject(FAILURE);
  requests[0].resolve('late');
  await settle();
  assert.deepEqual([loader.value, loader.problem], ['newest', undefined]);
  loader.load();
  loader.show('saved');
  requests[3].resolve('before the change');
  await settle();
  assert.equal(loader.value, 'saved');
});

withLoader('a failure hides the value, and the next poll brings it back', { everyMs: () => 9000 }, async (loader, requests) => {
  await pass(9000);
  requests.pop().reject(FAILURE);
  await settle();
  assert.deepEqual([loader.value, loader.problem], [undefined, FAILURE]);
  await pass(9000);
  requests.pop().resolve('second');
  await settle();
  assert.deepEqual([loader.value, loader.problem], ['second', undefined]);
});

withLoader('a lost platform leaves the answer to the same question, but not to another', { everyMs: () => 9000 }, async (loader, requests) => {
  await platformIs('unavailable');
  await pass(9000);
  requests.pop().reject(FAILURE);
  await settle();
  assert.equal(loader.value, 'first');
  loader.load();
  requests.pop().reject(FAILURE);
  await settle();
  assert.equal(loader.value, undefined);
  await platformIs('ready');
  assert.equal(requests.length, 1);
});

withLoader('a stream of events neither starves a request nor adds one beside it', {}, async (loader, requests) => {
  for (let i = 0; i < 50; i++) {
    tell({ kind: 'operation' });
    await pass(100);
  }
  assert.equal(requests.length, 1);
  requests.pop().resolve('second');
  await settle();
  assert.equal(loader.value, 'second');
  await pass(5000);
  assert.equal(requests.length, 1, 'the events during the request count');
});

withLoader('a change loads again, and a statement that only reads does not', {}, async (_, requests) => {
  await post('/v2/a/sql', { read_only: true });
  await pass(1000);
  assert.equal(requests.length, 0);
  await post('/v2/keys');
  await pass(1000);
  assert.equal(requests.length, 1);
});

withLoader('a read that wakes a database is repeated only after a change inside it', { onlyAfter: /\/sql$/ }, async (_, requests) => {
  await post('/v2/a/stop');
  tell({ kind: 'operation' });
  tell({ kind: live.MISSED });
  await platformIs('unavailable');
  await platformIs('ready');
  await pass(100_000);
  assert.equal(requests.length, 0);
  await post('/v2/a/sql');
  await pass(1000);
  assert.equal(requests.length, 1);
});

withLoader('a hidden tab asks only when it is shown, and a closed page never', { everyMs: () => 1000 }, async (loader, requests) => {
  document.hidden = true;
  await pass(100_000);
  assert.equal(requests.length, 0);
  document.hidden = false;
  document.dispatchEvent(new Event('visibilitychange'));
  await pass(1);
  loader.close();
  requests.pop().resolve('late');
  await pass(100_000);
  assert.deepEqual([loader.value, requests], ['first', []]);
});
