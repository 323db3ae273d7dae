// Exports generated tables and imports them with the Console's modules. CsvRoundTripIT runs this beside them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import Papa from 'papaparse';

const { API, KEY, DATABASE, SEED } = process.env;

// What the modules need of a browser.
globalThis.Papa = Papa;
globalThis.window = {};
globalThis.document = Object.assign(new EventTarget(), { createTreeWalker: () => ({}) });
const ownFetch = fetch;
globalThis.fetch = (path, options) => ownFetch(API + path, { ...options, headers: { ...options.headers, Authorization: `Bearer ${KEY}` } });
Object.defineProperty(globalThis, 'localStorage', { value: { getItem: () => 'en' } });

const { post, postForStream } = await import('./api/api.js');
const { describeTable } = await import('./data/catalog.js');
const { csv } = await import('./csv/csv.js');
const { ImportJob } = await import('./csv/import-job.js');
const { transact } = await import('./data/session.js');
const { allRows, quoted } = await import('./data/statements.js');

let state = Number(BigInt.asUintN(31, BigInt(SEED)));
const below = (limit) => ((state = (Math.imul(state, 1103515245) + 12345) >>> 0) >>> 8) % limit;
const pick = (choices) => choices[below(choices.length)];
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));

const PIECES = [...' ,;|\t\r\n"\'=+-@\\.\u00a0\ufeff\x1aaя😀7', '\r\n', "'=", '\\.', '\\N'];
const WORDS = ['', ' ', 'NULL', 'n/a', 'Total', '007', '1,234', '1.2.10', '192.168.100.101', '+49 30 55501', '01/02/2026', 'TRUE', "''@a", '\\.', '-1'];
const text = () => (below(3) ? times(below(5), () => pick(PIECES)).join('') : pick(WORDS));
const oneOf = (...values) => () => pick(values);
const FLOATS = oneOf('NaN', 'Infinity', '-Infinity', '-0', '1.234', '-1.234e20', '1e-7', '123456.7', '0.1');

const TYPES = {
  text,
  'varchar(30)': text,
  'char(20)': text,
  smallint: () => String(below(60_000) - 30_000),
  integer: oneOf('0', '2026', '-2147483648', '20260314'),
  bigint: oneOf('9007199254740993', '-9223372036854775808', '1'),
  numeric: oneOf('NaN', '-Infinity', '1.234', '123.456', '-0.10', '123456789012345678901234567890.000000000000000000001'),
  'numeric(12,3)': () => String((below(2_000_000) - 1_000_000) / 1000),
  real: FLOATS,
  'double precision': FLOATS,
  money: oneOf('1234.5', '-0.01', '1000000'),
  boolean: oneOf('t', 'f'),
  date: oneOf('2026-01-02', '0044-03-15 BC', '0001-01-01', '12026-01-02', '-infinity', 'infinity'),
  timestamp: oneOf('2026-01-02 00:00', '1999-12-31 23:59:59.999999', '0044-03-15 10:00 BC', '-infinity'),
  timestamptz: oneOf('2026-07-01 12:00:00.5+05:45', '1800-01-01 00:00+00', '0044-03-15 10:00+00 BC', 'infinity'),
  time: oneOf('00:00', '24:00', '10:11:12.13'),
  timetz: oneOf('10:00-03:30', '23:59:59+14'),
  interval: oneOf('-1 day', '1 year -2 days +03:00', '-00:00:01', '0'),
  uuid: oneOf('00000000-0000-0000-0000-000000000000', '123e4567-e89b-12d3-a456-426614174000'),
  json: () => pick([` {"a":\t${JSON.stringify(text())},\r\n"a": 1.10} `, '-1', '""', 'null']),
  jsonb: () => pick([JSON.stringify({ [text()]: [text()] }), '-9007199254740993.10', JSON.stringify(text()), 'null']),
  xml: oneOf('', ' <a b="1,2"/> ', '=1'),
  bytea: oneOf('\\x', '\\x00ff0d0a'),
  inet: oneOf('192.168.100.101', '::1', '10.0.0.0/8'),
  'bit varying': oneOf('', '0010'),
  point: oneOf('(-1.5,2)'),
  int4range: oneOf('empty', '[1,200)', '(,)'),
  tsvector: oneOf('', "'a b':1 -c"),
  'integer[]': oneOf('{}', '{101,102,103}', '[0:1]={NULL,-1}'),
  'text[]': () => `{"${text().replace(/["\\]/g, '\\$&')}",NULL}`,
  mood: oneOf('', ' calm ', '=wild', '1,5'),
  amount: oneOf('1.234', '-5'),
  pair: oneOf('(,)', '(-1,"a,b")'),
};

const NAMES = ['id', 'ID', ' id', 'a b', 'a_b', '2025', '2026', '1', '1,5', '2026-01-02', '=sum', "'=sum", '-', ' ', 'a|b', 'a;b', 'a"b', 'a\\', 'a\r\nb', 'имя'];

const run = (...queries) => transact(DATABASE, queries.map((query) => (query.query ? query : { query })));
const described = (name) => describeTable(DATABASE, 'public', name);
const rowsOf = async (name) => (await run(`TABLE ${quoted(name)}`)).map((row) => JSON.stringify(row)).sort();

async function exported(name, query = '?exact=false') {
  const statement = allRows(await described(name), { filters: [] });
  return new Response(await postForStream(`${DATABASE}/export${query}`, statement)).blob();
}

/** Accepts all that the dialog proposes, and answers its questions as they are right for an export. A table that does not exist is created. */
async function load(name, content, { signal, headerLine } = {}) {
  const job = new ImportJob(DATABASE, await described(name));
  job.tableName = name;
  job.open(new File([content], 'file.csv'));
  await job.reading;
  if (headerLine) {
    job.setHeaderLine(headerLine);
    await job.reading;
  }
  if (job.found && job.question(job.found)) {
    // Only a new table needs to be told that 1.234 is a fraction.
    for (const i of job.table ? [] : job.found.columns.keys()) {
      job.conventions.set(`${i}N`, 'point');
    }
    job.choose({ blank: job.options(job.found).blank || 'keep' });
    await job.reading;
  }
  assert.equal(job.problem, '');
  return { prepared: job.prepared, ...(await job.send('public', signal)) };
}

/** @returns {Promise<string[]>} the names of its columns */
async function fill(name, types, names = NAMES) {
  const free = [...names];
  const columns = types.map(() => free.splice(below(free.length), 1)[0]);
  const rows = times(types.length > 2 ? 70 : 1 + below(70), () => (below(8) ? types.map((type) => (below(6) ? TYPES[type]() : null)) : types.map(() => null)));
  const values = rows.map((row, i) => `(${row.map((_, j) => `$${i * row.length + j + 1}`)})`);
  await run(`CREATE TABLE ${quoted(name)} (${columns.map((column, i) => `${quoted(column)} ${types[i]}`)})`, {
    query: `INSERT INTO ${quoted(name)} VALUES ${values}`,
    params: rows.flat(),
  });
  return columns;
}

await run(`CREATE TYPE mood AS ENUM ('', ' calm ', '=wild', '1,5')`, 'CREATE DOMAIN amount AS numeric', 'CREATE TYPE pair AS (n int, note text)');

test(`an export and an import into a table of the same shape give the same rows, with seed ${SEED}`, async () => {
  // Wide tables cover all types with few requests. In narrow ones, the delimiter, the header and empty rows are hardest to tell.
  const all = Object.keys(TYPES);
  const narrow = times(4, (i) => times(1 + (i % 2), () => pick(all)));
  for (const [round, types] of [all.slice(0, 17), all.slice(17), ['text'], ['text', 'text'], ...narrow].entries()) {
    const [source, copy, exact] = ['source', 'copy', 'exact'].map((name) => `${name} "${round}`);
    await fill(source, types);
    await run(...[copy, exact].map((name) => `CREATE TABLE ${quoted(name)} (LIKE ${quoted(source)})`));
    const [file, rows] = [await exported(source), await rowsOf(source)];
    const written = Buffer.from(await file.arrayBuffer()).toString();
    const why = `${types}: ${JSON.stringify(written)}`;
    const job = await load(copy, file).catch((error) => assert.fail(`${error.message} ${why}`));
    assert.deepEqual(await rowsOf(copy), rows, why);
    for (const [cell, { value }] of job.prepared.changes.flatMap((changes) => [...changes.first])) {
      assert.equal(cell, `'${value}`, `only apostrophes are removed: ${why}`);
    }
    const { results } = await post(`${DATABASE}/sql`, { script: `TABLE ${quoted(source)}` });
    assert.equal(csv(results[0]), written, 'the browser and the server write the same file');
    if (round < 3) {
      await post(`${DATABASE}/import?${new URLSearchParams({ table: exact })}`, await exported(source, ''));
      assert.deepEqual(await rowsOf(exact), rows, why);
    }
  }
});

test(`an export and a new table from it give the same values, with seed ${SEED}`, async () => {
  const usual = ['text', 'varchar(30)', 'smallint', 'bigint', 'numeric', 'numeric(12,3)', 'boolean', 'date', 'timestamptz', 'uuid', 'jsonb', 'inet', 'integer[]'];
  for (const [round, types] of [usual.slice(0, 7), usual.slice(6)].entries()) {
    const columns = await fill(`old_${round}`, types, ['id', 'a b', '=sum', "'=sum", 'a;b', 'a"b', 'имя']);
    // In a column with few texts, all can be numbers or dates. This row is neither.
    await run(`ALTER TABLE old_${round} ADD n int`, `INSERT INTO old_${round} (n) VALUES (1)`);
    const table = await described(`old_${round}`);
    await run('SELECT', ...table.columns.filter(({ category }) => category === 'S').map(({ name }) => `UPDATE old_${round} SET ${quoted(name)} = 'x' WHERE n = 1`));
    await load(`new_${round}`, await exported(`old_${round}`));
    assert.deepEqual((await described(`new_${round}`)).columns.map(({ name }) => name), [...columns, 'n']);
    assert.deepEqual(await rowsOf(`new_${round}`), await rowsOf(`old_${round}`));
  }
});

test('a new table from an export of whole amounts keeps a later fraction, and an import rounds no ID', async () => {
  await run('CREATE TABLE bill (id int, amount numeric)', 'INSERT INTO bill VALUES (1, 10), (2, 20)');
  await load('new_bill', await exported('bill'));
  assert.deepEqual(await run('INSERT INTO new_bill VALUES (3, 1.5) RETURNING amount, pg_typeof(id)'), [['1.5', 'bigint']]);
  await assert.rejects(load('new_bill', 'id,amount\n4,1\n1.5,1\n'), /Nothing was imported. Line 3, column “id”/);
});

test('sequences continue after the imported IDs, and never move back', async () => {
  await run(
    'CREATE SEQUENCE shared',
    `CREATE TABLE item ("a""\\" serial, b bigint GENERATED ALWAYS AS IDENTITY, down int GENERATED BY DEFAULT AS IDENTITY (INCREMENT -1),
      ahead int GENERATED BY DEFAULT AS IDENTITY (START 100), small int GENERATED BY DEFAULT AS IDENTITY (MAXVALUE 10),
      other numeric DEFAULT nextval('shared'), first serial, absent serial)`,
  );
  await load('item', '"a""\\",b,down,ahead,small,other,first\n7,9007199254740993,-5,1,3,20,1\n2,1,-1,2,99,4,0\n');
  assert.deepEqual(await run('INSERT INTO item DEFAULT VALUES RETURNING *'), [['8', '9007199254740994', '-6', '100', '4', '21', '2', '3']]);
});

test('a row that the table had before does not move a sequence', async () => {
  await run('CREATE TABLE person (id serial PRIMARY KEY) PARTITION BY LIST (id)', 'CREATE TABLE anyone PARTITION OF person DEFAULT', 'INSERT INTO person VALUES (2147483647)');
  await load('person', 'id\n5\n');
  assert.deepEqual(await run('INSERT INTO person DEFAULT VALUES RETURNING *'), [['6']]);
});

test('a column stores each value as the dialog shows it, although its type would round or cut it', async () => {
  await run('CREATE DOMAIN cents AS numeric(8,2)', 'CREATE DOMAIN price AS cents');
  const moments = ['2026-12-31 23:59:59.9996', '1999-01-02 03:04:05.5', '2026-01-02 03:04:05.1234567', '2026-01-02 03:04:05.120'];
  const exactTypes = {
    numeric: {
      real: ['16777217', '0.123456789', '0.1', '-1.00000001e10'],
      'double precision': ['9007199254740993', '0.12345678901234567890', '0.1', '1e300'],
      'numeric(8,2)': ['1.2345e1', '5e-3', '-1e-400', '1.5e2'],
      'numeric(8,-2)': ['1250', '-49.5', '1200', '0'],
      price: ['1.005', '2.5', '3', '-0.999'],
      money: ['1.005', '2.5', '3', '-0.999'],
    },
    timestamptz: { 'timestamp(0)': moments, timestamp: moments, 'timestamptz(3)': moments.map((moment) => `${moment}+05:45`) },
    interval: { 'time(0)': ['23:59:59.9', '9:15:01.4', '10:00', '10:59:59.5'], time: ['10:00:00+03', '2026-01-02 10:00', '1:02:03.1234567', '24:00'] },
    text: { 'varchar(2)': ['ab  ', 'a   ', '😀😀 ', 'a'] },
  };
  const columns = Object.entries(exactTypes).flatMap(([exact, types]) => Object.entries(types).map(([type, cells]) => ({ exact, type, cells })));
  await run(`CREATE TABLE narrow (n int, ${columns.map(({ type }, i) => `c${i} ${type}`)})`);
  const job = await load('narrow', `n,${columns.map((_, i) => `c${i}`)}\n${times(4, (n) => `${n},${columns.map(({ cells }) => cells[n])}\n`).join('')}`);
  const shown = columns.map(({ cells }, i) => cells.map((cell) => job.prepared.changes[i + 1].first.get(cell)?.value ?? cell));
  const differing = columns.map(({ exact, type }, i) => {
    const stored = `c${i}::${type === 'money' ? 'numeric' : 'text'}`;
    return `SELECT '${type}', shown, ${stored}::text FROM narrow, LATERAL (SELECT ($${i + 1}::json ->> n) AS shown) s
      WHERE CASE WHEN pg_input_is_valid(shown, '${exact}') THEN ${stored}::${exact} <> shown::${exact} ELSE true END`;
  });
  assert.deepEqual(await run({ query: differing.join(' UNION ALL '), params: shown.map((values) => JSON.stringify(values)) }), []);
  assert.deepEqual([shown[0][2], shown[1][2], shown[2][3]], ['0.1', '0.1', '1.5e2'], 'what is not rounded is not listed');
});

test('an import that commits just before Cancel is reported as imported', async () => {
  await run('CREATE TABLE late (id int)');
  const [usual, cancel] = [fetch, new AbortController()];
  globalThis.fetch = async (path, options) => {
    const response = await usual(path, options);
    if (path.includes('/import?')) {
      assert.deepEqual([...new URLSearchParams(path.split('?')[1]).keys()], ['schema', 'table'], 'a node of 0.5.0 refuses other parameters');
      cancel.abort();
      cancel.signal.throwIfAborted();
    }
    return response;
  };
  const job = await load('late', 'id\n1\n', { signal: cancel.signal }).finally(() => (globalThis.fetch = usual));
  assert.match(job.summary, /too late/);
  assert.deepEqual(await run('TABLE late'), [['1']]);
});

test('a label cannot end its comment, and names only one import', async () => {
  await run('CREATE TABLE labelled (id int)');
  const send = (label) => post(`${DATABASE}/import?table=labelled`, new Blob(['id\n1\n']), { 'Spg99-Label': label });
  await assert.rejects(send('*/'), { status: 400 });
  const label = `once-${Date.now()}`;
  await send(label);
  await assert.rejects(send(label), { status: 409 });
  assert.deepEqual(await run('TABLE labelled'), [['1']]);
});

test('headers that PostgreSQL would refuse give a table', async () => {
  const long = 'я'.repeat(40);
  await load('survey', `${long},${long}!,xmin,,"a\nb"\n1,2,3,4,5\n`, { headerLine: 1 });
  assert.deepEqual((await described('survey')).columns.map(({ name }) => name), ['я'.repeat(31), `${'я'.repeat(30)}_2`, 'xmin_2', 'column_4', 'a b']);
});

test("PostgreSQL's refusal names the line of the file", async () => {
  await run('CREATE TABLE checked (note text, n int CHECK (n > 0))');
  await assert.rejects(load('checked', 'Title\n\nnote,n,\n"x\ny",1,\n\n"z\n",0,\nlast,1,\n', { headerLine: 3 }), /Nothing was imported. Line 7:/);
});
