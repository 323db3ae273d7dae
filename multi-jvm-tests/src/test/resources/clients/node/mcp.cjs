// Drives 'spg99 mcp' with the official client. McpIT runs it: node mcp.cjs SCENARIO LAUNCHER TENANT/DATABASE
const assert = require('node:assert/strict');
const { setTimeout } = require('node:timers/promises');
const { Client } = require('@modelcontextprotocol/sdk/client/index.js');
const { StdioClientTransport } = require('@modelcontextprotocol/sdk/client/stdio.js');

const [scenario, launcher, database] = process.argv.slice(2);
const client = new Client({ name: 'test', version: '1' });

/** Only a hang reaches this limit. */
const patience = { timeout: 300_000 };

/** @param {string[]} options of the command */
async function connect(...options) {
  await client.connect(new StdioClientTransport({ command: launcher, args: ['mcp', ...options], env: process.env }), patience);
  return (await client.listTools()).tools;
}

/**
 * @param {string} name
 * @param {object} values
 * @param {boolean} mustFail
 * @returns {Promise<string>}
 */
async function answer(name, values, mustFail) {
  const { content, isError } = await client.callTool({ name, arguments: values }, undefined, patience);
  const { text } = content[0];
  assert.equal(isError, mustFail, `${name} ${JSON.stringify(values)}: ${text}`);
  assert.ok(Buffer.byteLength(text) <= 40_000);
  assert.doesNotMatch(text, /pg_password|postgres:\/\//);
  return text;
}

/** @type {(name: string, values: object) => Promise<any>} */
const call = async (name, values) => JSON.parse(await answer(name, values, false));

/** @type {(name: string, values: object, reason: RegExp) => Promise<void>} */
const refused = async (name, values, reason) => assert.match(await answer(name, values, true), reason);

/** @type {(from: string) => Promise<string[][]>} */
const items = async (from) => (await call('run_sql', { database: from, sql: 'TABLE item' })).results[0].rows;

async function readOnly() {
  const tools = await connect();
  assert.deepEqual([...new Set(tools.map((tool) => tool.annotations.readOnlyHint))], [true]);
  await assert.rejects(client.callTool({ name: 'write_sql', arguments: { database, sql: 'DELETE FROM item' } }));
  const writes = [
    'COMMIT; DELETE FROM item',
    'BEGIN; SET transaction_read_only = off; DELETE FROM item; COMMIT',
    'SET default_transaction_read_only = off; DELETE FROM item',
    'DISCARD ALL; DELETE FROM item',
    'SELECT wipe()',
    'WITH gone AS (DELETE FROM item RETURNING id) SELECT * FROM gone',
  ];
  await Promise.all(writes.map((sql) => refused('run_sql', { database, sql }, /25006/)));
  await refused('explain_sql', { database, sql: 'DELETE FROM item', analyze: true }, /25006/);
  assert.deepEqual(await items(database), [['1', 'чай']]);

  const { databases } = await call('list_databases', { search: database.split('/')[1] });
  assert.equal(databases[0].database, database);
  assert.deepEqual((await call('describe_schema', { database })).objects, [
    { type: 'table', name: 'item', definition: 'id integer, name text' },
    { type: 'function', name: 'wipe()', definition: 'returns void' },
  ]);
  const { table } = await call('describe_schema', { database, schema: 'public', table: 'item' });
  assert.deepEqual(table.columns, ['id integer NOT NULL', 'name text']);
  assert.deepEqual(table.constraints, ['item_pkey PRIMARY KEY (id)']);
  assert.match((await call('explain_sql', { database, sql: 'TABLE item', analyze: true })).plan, /Seq Scan.*actual/);
  assert.equal((await call('list_slow_queries', { database })).awake, true);

  const large = await call('run_sql', { database, sql: "SELECT repeat('я', 9000) FROM generate_series(1, 500)" });
  assert.ok(large.answer_truncated && large.results[0].more_rows);
  await refused('run_sql', { database, sql: 'SELECT nothing' }, /"position":8/);
  await refused('run_sql', { database }, /sql/);
  await refused('run_sql', { database: 'shop', sql: 'SELECT 1' }, /TENANT\/DATABASE/);
  await refused('describe_schema', { database, table: 'missing' }, /does not exist/);
}

/** Returns when the server has ended the statement. McpIT then checks that the row is still there. */
async function cancelledWrite() {
  const sql = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
  const awaitSleepers = async (count) => {
    while ((await call('run_sql', { database, sql })).results[0].rows[0][0] !== count) await setTimeout(100);
  };
  const abort = new AbortController();
  const values = { database, sql: 'DELETE FROM item; SELECT pg_sleep(900)' };
  const write = client.callTool({ name: 'write_sql', arguments: values }, undefined, { ...patience, signal: abort.signal });
  await awaitSleepers('1');
  abort.abort();
  await assert.rejects(write);
  const cancelledAt = Date.now();
  await awaitSleepers('0');
  assert.ok(Date.now() - cancelledAt < 240_000, "only the server's limit of five minutes has ended the statement");
}

async function migration() {
  await connect('--allow-writes');
  await refused('try_migration', { database, sql: 'ALTER TABLE item ADD price int NOT NULL' }, /23502/);

  const sql = 'ALTER TABLE item ADD price int; UPDATE item SET price = 7 -- in cents';
  const { branch, schema } = await call('try_migration', { database, sql });
  assert.match(schema.diff, /^\+\s+price integer/m);
  assert.deepEqual(await items(branch), [['1', 'чай', '7']]);
  assert.deepEqual(await items(database), [['1', 'чай']]);
  assert.equal((await call('diff_schema', { database: branch, against: database })).diff, schema.diff);

  await call('write_sql', { database, sql: 'CREATE INDEX CONCURRENTLY late ON item (name)', transaction: false });
  await refused('apply_migration', { branch }, /has changed since the trial/);
  await call('write_sql', { database, sql: 'DROP INDEX late' });
  const point = (await call('apply_migration', { branch })).restore_point;
  await refused('apply_migration', { branch }, /applied already/);
  await refused('write_sql', { database, sql: 'DELETE FROM item; SELECT 1 / 0' }, /rolled_back/);

  await cancelledWrite();

  assert.equal((await call('show_history', { database })).restore_points[0].name, point);
  const before = await call('create_branch', { database, name: 'mcp_before', at: point });
  assert.deepEqual(await items(before.branch), [['1', 'чай']]);
  await call('delete_branch', { branch: before.branch });
}

async function branchesOnly() {
  const tools = await connect('--allow-branches');
  assert.ok(!tools.some((tool) => tool.name === 'apply_migration'));
  const { branch } = await call('create_branch', { database, name: 'mcp_scratch' });
  await call('write_sql', { database: branch, sql: 'DELETE FROM item' });
  assert.deepEqual(await items(branch), []);
  await refused('write_sql', { database, sql: 'DELETE FROM item' }, /--allow-writes/);
  await refused('delete_branch', { branch: database }, /not a branch that this server has created/);
  await call('delete_branch', { branch });
}

async function weakKey() {
  await connect('--allow-writes');
  await refused('write_sql', { database, sql: 'DELETE FROM item' }, /can_create_db/);
  await refused('try_migration', { database, sql: 'DROP TABLE item' }, /can_create_db/);
}

async function reader() {
  await connect('--allow-writes');
  assert.deepEqual(await items(database), [['1', 'чай']]);
  assert.ok((await call('describe_schema', { database })).objects.some(({ name }) => name === 'item'));
  for (const sql of ['DELETE FROM item', 'SELECT wipe()', 'COMMIT; BEGIN READ WRITE; DELETE FROM item; COMMIT']) {
    await refused('write_sql', { database, sql }, /25006/);
  }
  await refused('try_migration', { database, sql: 'DROP TABLE item' }, /can_create_db/);
}

async function shadows() {
  await connect();
  assert.ok((await call('describe_schema', { database })).objects.some(({ name }) => name === 'pet'));
  assert.equal((await call('describe_schema', { database, table: 'pet' })).table.columns[1], 'mood mood');
  assert.match((await call('describe_schema', { database, table: 'calm_pet' })).table.view_definition, /FROM pet/);
  await refused('run_sql', { database, sql: 'SELECT 1 = 1' }, /the planted int4eq/);
}

({ readOnly, migration, branchesOnly, weakKey, reader, shadows })[scenario]().finally(() => client.close());
