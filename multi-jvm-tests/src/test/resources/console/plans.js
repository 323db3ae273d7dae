// Analyzes generated queries in a real database with the Console's modules. PlansIT runs this beside them.

import assert from 'node:assert/strict';
import { test } from 'node:test';

const { API, KEY, DATABASE, SEED } = process.env;

const ownFetch = fetch;
globalThis.fetch = (path, options) => ownFetch(API + path, { ...options, headers: { ...options.headers, Authorization: `Bearer ${KEY}` } });

const { post } = await import('./api/api.js');
const { estimatedSteps } = await import('./sql/plan-costs.js');
const { hasSeveralStatements, requestPlan, wouldChange } = await import('./sql/plan-request.js');
const { measuredSteps } = await import('./sql/plan-steps.js');
const { allSteps, sum } = await import('./sql/plan-tree.js');

let state = Number(BigInt.asUintN(31, BigInt(SEED)));
const below = (limit) => ((state = (Math.imul(state, 1103515245) + 12345) >>> 0) >>> 8) % limit;
const pick = (choices) => choices[below(choices.length)];

async function run(script) {
  const { error, results } = await post(`${DATABASE}/sql`, { script });
  assert.equal(error, null);
  return results.at(-1).rows[0]?.[0];
}

/** The function nap takes at least this long, and reads more blocks than any other step. Unlike times, blocks are exact. */
const NAP_MS = 10;
const NAP_BLOCKS = 3000;

await run(`
  CREATE TABLE item AS SELECT generate_series(1, 20) AS id;
  CREATE TABLE part (id int) PARTITION BY HASH (id);
  CREATE TABLE part_0 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 0);
  CREATE TABLE part_1 PARTITION OF part FOR VALUES WITH (MODULUS 2, REMAINDER 1);
  INSERT INTO part TABLE item;
  CREATE TABLE wide WITH (fillfactor = 10) AS SELECT repeat('x', 800) FROM generate_series(1, ${NAP_BLOCKS / 10});
  CREATE FUNCTION nap(int) RETURNS SETOF int LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 1 SET max_parallel_workers_per_gather = 0 AS $$ BEGIN
    FOR i IN 1..10 LOOP PERFORM count(*) FROM wide; END LOOP; PERFORM pg_sleep(${NAP_MS / 1000}); RETURN NEXT $1;
  END $$;
  CREATE TABLE written (id int);
  CREATE FUNCTION napping() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(${NAP_MS / 1000}); RETURN NEW; END $$;
  CREATE TRIGGER early BEFORE INSERT ON written EXECUTE FUNCTION napping();
  CREATE TRIGGER late AFTER INSERT ON written EXECUTE FUNCTION napping();
  CREATE SEQUENCE counter;
  ANALYZE;
  ALTER DATABASE app SET parallel_setup_cost = 0;
  ALTER DATABASE app SET parallel_tuple_cost = 0;
  ALTER DATABASE app SET min_parallel_table_scan_size = 0;
  ALTER DATABASE app SET jit = off`);

let names = 0;

/** Returns a query with the column id and few rows. */
function query(depth) {
  if (depth === 0) {
    return pick(['SELECT id FROM nap(2) id', 'SELECT id FROM nap(3) id', 'SELECT id FROM item WHERE id < 3', 'SELECT id FROM part WHERE id < 3']);
  }
  const inner = () => `(${query(below(depth))})`;
  const name = `t${++names}`;
  return pick([
    () => `SELECT id FROM ${inner()} ${name} WHERE id <= (SELECT max(id) FROM ${inner()} other)`,
    // Without OFFSET, a join could pass the condition to a second slow step, and the plan would not show which one has run it.
    () => `SELECT id FROM part WHERE id = (SELECT max(id) FROM ${inner()} other) OFFSET 0`,
    () => `SELECT id FROM ${inner()} ${name} WHERE EXISTS ${inner()} ORDER BY id`,
    () => `SELECT id FROM item ORDER BY id LIMIT (SELECT least(2, max(id)) FROM ${inner()} other)`,
    () => `SELECT (SELECT max(id) FROM ${inner()} other WHERE id >= ${name}.id) AS id FROM ${inner()} ${name}`,
    () => `SELECT id FROM part ${name} WHERE id < 4 AND id = (SELECT n FROM nap(${name}.id) n)`,
    () => `SELECT id FROM ${inner()} ${name} WHERE id + 9 NOT IN ${inner()}`,
    () => `SELECT n AS id FROM ${inner()} ${name}, nap(${name}.id) n`,
    () => `SELECT id FROM ${inner()} ${name} LEFT JOIN ${inner()} other USING (id)`,
    () => `${inner()} UNION ${inner()}`,
    () => `WITH ${name} AS MATERIALIZED ${inner()} SELECT id FROM ${name} JOIN ${name} again USING (id)`,
    () => `WITH ${name} AS MATERIALIZED ${inner()} SELECT id FROM item WHERE id = (SELECT max(id) FROM ${name})`,
    () => `WITH RECURSIVE ${name} AS (${inner()} UNION SELECT n FROM ${name}, nap(least(id + 1, 3)) n) TABLE ${name}`,
  ])();
}

async function planOf(text, mode) {
  const { plans, error } = await requestPlan(DATABASE, text, mode);
  assert.equal(error, undefined, text);
  return plans[0];
}

test(`the steps of generated queries add up, and only the slow function is blamed, with seed ${SEED}`, async () => {
  const seen = new Set();
  for (let round = 0; round < 40; round++) {
    const select = query(1 + below(3));
    const writes = [`INSERT INTO written ${select}`, `WITH unread AS (INSERT INTO written ${select}) SELECT 1`, `CREATE TABLE made AS ${select}`];
    const text = round % 4 ? select : pick(writes);
    const plan = await planOf(text, text === select ? 'read' : 'write');
    const steps = allSteps(measuredSteps(plan));
    const where = `${text}\n${JSON.stringify(plan)}`;
    assert.ok(Math.abs(sum(steps, ({ own }) => own.time) - plan['Execution Time']) < 1e-6, where);
    for (const { node, own, gather } of steps) {
      const naps = (node['Function Name'] === 'nap' || node['Trigger Name']) && node['Actual Loops'] > 0;
      // Workers can go on while nobody waits for them.
      assert.ok(own.time >= (naps && !gather ? 0.9 * NAP_MS : 0), `${node['Node Type']} has ${own.time} ms: ${where}`);
      assert.equal(own.hit + own.read >= NAP_BLOCKS, !!naps && !node['Trigger Name'], `${node['Node Type']} has ${own.hit} blocks: ${where}`);
      seen.add(node['Subplan Name']?.split(' ')[0]).add(node['Trigger Name']).add(node['Workers Launched'] > 0 && 'workers');
    }
    const { Plan: estimate } = await planOf(text, 'estimate');
    assert.ok(Math.abs(sum(allSteps(estimatedSteps(estimate)), ({ own }) => own.time) / estimate['Total Cost'] - 1) < 1e-9, text);
  }
  assert.deepEqual(['InitPlan', 'SubPlan', 'CTE', 'early', 'late', 'workers'].filter((kind) => !seen.has(kind)), []);
});

test('the first attempt changes nothing', async () => {
  for (const text of [
    'CREATE TABLE made AS TABLE item',
    'CREATE TEMPORARY TABLE made AS TABLE item WITH NO DATA',
    'SELECT * INTO made FROM item',
    'CREATE MATERIALIZED VIEW made AS TABLE item',
    'WITH gone AS (DELETE FROM item) SELECT 1',
    'MERGE INTO item USING part ON true WHEN NOT MATCHED THEN INSERT VALUES (0)',
    'SELECT * FROM item FOR UPDATE',
    "SELECT nextval('counter')",
    "SELECT setval('counter', 7)",
    'SELECT lo_create(0)',
    'SELECT pg_advisory_lock(1)',
    'SELECT pg_terminate_backend(pg_backend_pid())',
    "/* a /* nested */ comment */ EXPLAIN ANALYZE CREATE TABLE made AS SELECT nextval('counter')",
  ]) {
    const { error } = await requestPlan(DATABASE, text, 'read');
    assert.ok(wouldChange(error), `${text}: ${JSON.stringify(error)}`);
  }
  assert.equal(await run('SELECT is_called FROM counter'), 'f');
});

test('a text must have one statement, and an error has its place in the text', async () => {
  const errorOf = async (text) => (await requestPlan(DATABASE, text, 'write')).error;
  assert.ok(hasSeveralStatements(await errorOf("SELECT nextval('counter'); COMMIT")));
  assert.equal(await run('SELECT is_called FROM counter'), 'f');
  assert.equal(await errorOf("SELECT ';'; -- one; only"), undefined);
  const text = '-- why\nEXPLAIN (COSTS off) SELECT 1 FORM item';
  const error = await errorOf(text);
  assert.ok(!hasSeveralStatements(error));
  assert.equal(text.slice(error.position - 1), 'item');
});
