// The rows of a list of activity, and the wait for an operation. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pageOf } from './activity/activity-pages.js';
import { hasRoutineReason, newest, openJobProblem, reasonWords, rowsOf, withoutRepeatedJobEvents } from './activity/activity-rows.js';
import { awaitEnd, mayCancel } from './api/outcome.js';
import { may, setHolder } from './api/rights.js';

globalThis.localStorage = { getItem: () => 'en' };
const { hasText, t } = await import('./ui/words.js');
await import('./activity/words-activity.js');

const at = (second) => new Date(second * 1000).toISOString();
const record = (id, second, state = 'succeeded') => ({ id, state, started_at: at(second) });
const event = (to, second, more) => ({ kind: 'state', to, at: at(second), ...more });
const names = (rows) => rows.map((row) => row.operation?.id ?? row.event.to);

test('a move is one row, among the events that belong to no operation', () => {
  const phases = ['STEADY', 'COOLDOWN', 'SWITCHING', 'STARTING_NEW', 'STOPPING_OLD', 'DRAINING', 'FREEZING', 'PREPARING'];
  const steps = phases.map((phase, i) => event(phase, 19 - i, { kind: 'scale_state', operation_id: 'move' }));
  assert.deepEqual(names(rowsOf([event('stopped', 30), ...steps, event('ready', 1)], [record('move', 12)])), ['stopped', 'move', 'ready']);
  assert.equal(rowsOf(steps, [record('move', 12)])[0].first.to, 'PREPARING', 'this event says why');
  assert.deepEqual(names(rowsOf(steps, [])), phases, 'events without a record stay');
});

test('the row of an operation has its request, and an operation needs no event', () => {
  const request = { kind: 'operation', at: at(3), operation_id: 'restore' };
  const rows = rowsOf([event('lost', 4, { kind: 'loss', operation_id: 'restore' }), request], [record('import', 9), record('restore', 2)]);
  assert.deepEqual(names(rows), ['import', 'restore']);
  assert.deepEqual(rows[1].requests, [request]);
});

test('a page ends where a list goes on, but a running operation is always shown', () => {
  const events = [event('ready', 8, { id: 3 }), event('booting', 4, { id: 2 }), event('stopped', 3, { id: 1 })];
  const records = [record('new', 6), record('drain', 1, 'running')];
  const { items, next } = pageOf(events, records, { offset: 0 }, 2);
  assert.deepEqual([names(items), next], [['ready', 'new', 'booting', 'drain'], { before: 2, offset: 1 }]);
  assert.deepEqual(names(newest(rowsOf(events, records), 1)), ['ready', 'drain']);
});

test('the pages have each event and record once, and none is empty, also with equal and wrong times', () => {
  let state = Number(process.env.SEED ?? 1) % 2147483646 || 1;
  const random = (below) => {
    state = (Math.abs(state) * 48271) % 2147483647;
    return state % below;
  };
  const seconds = () => Array.from({ length: random(13) }, () => 1 + random(9)).sort((one, other) => other - one);
  for (let round = 0; round < 2000; round++) {
    const events = seconds().map((second, i) => event(`e${i}`, random(10) ? second : 1 + random(9), { id: 99 - i }));
    const records = seconds().map((second, i) => record(`r${i}`, second));
    const seen = [];
    for (let cursor = { offset: 0 }; cursor;) {
      const older = events.filter(({ id }) => id < (cursor.before ?? 100));
      const page = pageOf(older.slice(0, 4), records.slice(cursor.offset, cursor.offset + 4), cursor, 3);
      assert.ok(page.items.length > 0 || events.length + records.length === 0);
      seen.push(...names(page.items));
      cursor = page.next;
    }
    assert.deepEqual(seen.sort(), names(rowsOf(events, records)).sort());
  }
});

test('only a handoff to another size is said to change the profile', () => {
  const text = (reason, to = 'PREPARING') => t(reasonWords({ from: 'STEADY', to, reason }).find(hasText));
  assert.equal(text('L1 to L2: requested'), 'Another size was chosen.');
  assert.equal(text('L2 to L1: autoscaler: idle'), 'The autoscaler chose another size.');
  for (const reason of ['the database moves to another node', 'logical_replication has changed', 'L2 to L2: autoscaler']) {
    assert.doesNotMatch(text(reason) + text(reason, 'COOLDOWN'), /profile/);
  }
});

/** The API gives these answers in turn. A number is the status of an error, and 0 is no answer. */
function answerWith(...answers) {
  globalThis.setTimeout = (run) => run();
  globalThis.fetch = async (path) => {
    assert.equal(path, '/v2/operations/a');
    const answer = answers.shift();
    if (answer === 0) {
      throw new TypeError('no connection');
    }
    return typeof answer === 'number' ? Response.json({}, { status: answer }) : Response.json(answer);
  };
}

test('the wait outlasts an API that is away, and returns the outcome', async () => {
  answerWith(record('a', 1, 'running'), 0, 503, record('a', 1, 'cancelled'));
  assert.equal((await awaitEnd({ operation_id: 'a' })).state, 'cancelled');
});

test('the wait ends without a record, and at a refusal', async () => {
  answerWith(404, 403);
  assert.equal(await awaitEnd({}), undefined);
  assert.equal(await awaitEnd({ operation_id: 'a' }), undefined);
  await assert.rejects(awaitEnd({ operation_id: 'a' }), { status: 403 });
});

test('only a running operation that the key could begin offers its cancellation', () => {
  const offered = (kind, state = 'running') => mayCancel({ kind, state }, (permission) => permission === 'can_delete', false);
  assert.deepEqual(
    ['restore', 'upgrade', 'recovery', 'node_drain'].map((kind) => offered(kind)),
    [true, false, false, false],
  );
  assert.equal(offered('restore', 'failed'), false);
});

test('the SQL access of a limited key decides on the cancellation of a table restore', () => {
  const offered = (key) => {
    setHolder(key);
    return mayCancel({ kind: 'table_restore', state: 'running' }, may, false);
  };
  assert.equal(offered({ permissions: ['can_create_db'] }), true);
  assert.equal(offered({ permissions: [] }), false);
  assert.equal(offered({ permissions: ['can_create_db'], sql: 'read' }), false);
  assert.equal(offered({ permissions: [], sql: 'owner' }), true);
});

test('a reason is shown only if it adds something', () => {
  const reasons = ['created', 'timeline created', 'a stop was requested', 'the writer has stopped', 'writer lost: the disk is full'];
  assert.deepEqual(
    reasons.filter((reason) => !hasRoutineReason({ reason })),
    ['writer lost: the disk is full'],
  );
});

test('a failure of a job is a problem until the same job succeeds or is deleted, and a postponement until any later event', () => {
  const failed = (job) => ({ to: 'failed', reason: `job ${job} has failed with SQLSTATE 22012` });
  const succeeded = (job) => ({ to: 'succeeded', reason: `job ${job} has succeeded again` });
  const postponed = { to: 'postponed', reason: 'no job can start, because the database may not wake' };
  assert.equal(openJobProblem([succeeded('"a has b"'), failed('"a has b"'), failed('"a has b"')]), undefined);
  assert.deepEqual(openJobProblem([succeeded('"a has b"'), failed('"a has b"'), failed('"a has c"')]), failed('"a has c"'));
  assert.deepEqual(openJobProblem([failed(7), succeeded(7)]), failed(7));
  assert.equal(openJobProblem([postponed, failed(7)]), postponed);
  const named = (job, id) => ({ to: 'failed', reason: `${failed(job).reason} (job ${id})` });
  const deleted = (id) => ({ to: 'removed', reason: `job ${id} has been deleted` });
  assert.equal(openJobProblem([deleted(7), deleted(8), succeeded('"c"'), failed(7), named('"b"', 8), named('"c"', 9)]), undefined);
  assert.deepEqual(openJobProblem([deleted(7), named('"a"', 7), named('"b (job 7)"', 77)]), named('"b (job 7)"', 77));
  assert.deepEqual(openJobProblem([{ to: 'due', reason: 'jobs can start again' }, failed(7)]), failed(7));
  assert.equal(openJobProblem([{ to: 'due', reason: 'jobs can start again' }, postponed]), undefined);
});

test('a job that fails in the same way each time is one row', () => {
  const job = (second, reason) => event('failed', second, { kind: 'job', reason });
  const rows = withoutRepeatedJobEvents(rowsOf([job(5, 'a'), event('ready', 4), job(3, 'b'), job(2, 'a'), event('ready', 1)], [record('move', 0)]));
  assert.deepEqual(
    rows.map((row) => row.at),
    [5, 4, 3, 1, 0].map(at),
  );
});
