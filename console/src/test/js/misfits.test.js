// The lines that spoil a column, and what the user can do about them. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_VALUES } from './csv/column-survey.js';
import { kindOfType } from './csv/misfits.js';
import { lineInFile, survey } from './csv/upload.js';
import { read as readFile, tableOf } from './import-dialog.js';

/**
 * Does what the dialog does.
 *
 * @param {string[]} rows of the file
 * @param {string[]} actions for the misfits, in their order
 * @param {string[]} [tableTypes] of a table that exists
 */
async function read(rows, actions = [], tableTypes = undefined) {
  const table = tableTypes && tableOf(Object.fromEntries(rows[0].split(',').map((name, i) => [name, tableTypes[i]])));
  const { job, types, message, rows: text } = await readFile(rows.join('\n'), { table, actions, delimiter: ',' });
  if (message) {
    throw new Error(message);
  }
  const [{ found, whole }, misfits, sent] = [job, job.misfits(), text.split('\n').slice(0, -1)];
  assert.equal(sent.length, found.rows, 'the dialog shows the number of rows that are sent');
  const named = misfits.map(({ lines, count, cells }) => `${lines} of ${count}: ${cells.map(({ column, value }) => `${found.names[column]}=${value}`)}`);
  return { named, misfits, types, sent, reading: job.decisions(found), leftOut: found.leftOut, whole };
}

const SALES = ['id,item,day,amount,kg,paid', ',,dd mmm yyyy,EUR,kg,y/n', '1,tea,14 Mar 2026,11.74,2,true', '2,n/a,15 Mar 2026,1500,n/a,false'];
const TOTAL = 'Total,,,1511.74,,';

test('a row of units, a placeholder and a total are named, and nothing changes without a choice', async () => {
  const { named, misfits, types, sent } = await read([...SALES, TOTAL]);
  assert.deepEqual(named, ['2 of 1: day=dd mmm yyyy,amount=EUR,kg=kg,paid=y/n', '4 of 1: kg=n/a', '5 of 1: id=Total']);
  assert.equal(misfits.map(({ isTotal }) => isTotal).join(), 'false,false,true');
  assert.equal(types, 'text text text text text text');
  assert.deepEqual(sent, [...SALES.slice(1), TOTAL]);
});

test('the choices give the columns their types, and touch no other cell', async () => {
  const { types, sent, reading, leftOut } = await read([...SALES, TOTAL], ['leave', 'null', 'leave']);
  assert.equal(types, 'bigint text date numeric numeric boolean');
  assert.deepEqual(sent, ['1,tea,2026-03-14,11.74,2,true', '2,n/a,2026-03-15,1500,,false']);
  assert.deepEqual([await lineInFile(reading, 2), await lineInFile(reading, 3), leftOut], [3, 4, 2]);
  assert.equal((await read([...SALES, TOTAL], ['leave', 'keep', 'null'])).types, 'bigint text date numeric text boolean');
});

test('a line that is left out decides neither a type nor a convention', async () => {
  assert.equal((await read(['id,n', '1,1', '2,2', 'Mean,1.5'], ['leave'])).types, 'bigint numeric');
  await assert.rejects(read(['id,day', '1,01/02/2026', 'Printed,28/12/2026'], ['leave']), /can begin with the day/);
});

test('a total at the end is named even if it spoils no column', async () => {
  for (const label of ['Total', 'TOTAL:', 'Grand total', 'Итого', 'Всего за март']) {
    const rows = ['item,n', 'tea,1', 'milk,2', `${label},3`, 'Printed by the shop,'];
    assert.deepEqual((await read(rows)).named, ['4 of 1: '], label);
    assert.deepEqual((await read(rows, ['leave'])).sent, ['tea,1', 'milk,2', 'Printed by the shop,']);
  }
  assert.deepEqual((await read(['firm,n', 'Total,1', 'a,2', 'b,3', 'c,4', 'd,5', 'Totally,6'])).named, []);
});

test('placeholders are named however many there are', async () => {
  for (const value of ['n/a', 'N/A', 'NA', '#N/A', '#DIV/0!', '#NAME?', '#Н/Д', '#ЗНАЧ!', 'н/д', '-', '—', '?', 'NULL', '(null)', 'NaN', '\\N', '####']) {
    const rows = ['n,day', '1,1 May 2026', ...Array(5).fill(` ${value} ,${value}`)];
    const { named, types, sent } = await read(rows, ['null']);
    assert.deepEqual([named, types, sent.at(-1)], [[`3,4,5 of 5: n=${value},day=${value}`], 'numeric date', ','], value);
  }
});

test('a repeated header and a day that does not exist are named', async () => {
  const rows = ['n,day', '1,1 May 2026', 'n,day', '2,31 Apr 2026', '3,2 May 2026', 'n,day', '4,3 May 2026'];
  assert.deepEqual((await read(rows)).named, ['3,6 of 2: n=n,day=day', '4 of 1: day=31 Apr 2026']);
});

test('a column of text is not questioned', async () => {
  const { named, types } = await read(['name,zip,note', 'Ann,12345,n/a', '007,01234,-', 'Bob,n/a,n/a', 'Eve,54321,']);
  assert.deepEqual([named, types], [[], 'text text text']);
});

test("a table's own types decide what does not fit", async () => {
  const rows = ['a,b,c', '1,1,n/a', 'n/a,n/a,n/a', '2,2,n/a'];
  const { named, sent } = await read(rows, ['null', 'leave'], ['text', 'bigint', 'date']);
  assert.deepEqual(named, ['2,3,4 of 3: c=n/a', '3 of 1: b=n/a']);
  assert.deepEqual(sent, ['1,1,', '2,2,']);
  const compact = ['day', ...Array.from({ length: 20 }, (_, i) => String(20260301 + i))];
  assert.deepEqual((await read(compact, [], ['date'])).named, [], 'PostgreSQL reads this form itself');
  const types = ['numeric(10,2)', 'timestamp(3) with time zone', 'money', 'time without time zone', 'integer[]', 'timestamp without time zone[]'];
  assert.deepEqual(types.map(kindOfType), ['number', 'date', undefined, undefined, undefined, undefined]);
});

test('in a large file, the last line is found and what is remembered stays small', async () => {
  const rows = Array.from({ length: 30_000 }, (_, i) => `${i},${i % 10 === 5 ? `lost ${i}` : i}`);
  const actions = [...Array(MAX_VALUES).fill('keep'), 'null', 'leave'];
  const { named, sent, whole } = await read(['id,n', ...rows, 'end,1'], actions);
  assert.deepEqual(named.slice(MAX_VALUES), [`107,117,127 of ${3000 - MAX_VALUES}: n=lost 105`, '30002 of 1: id=end']);
  assert.deepEqual([sent[95], sent[105], sent[106], sent[29_995], sent.length], ['95,lost 95', '105,', '106,106', '29995,', 30_000]);
  const remembered = JSON.stringify(whole, (_, value) => (value instanceof Map ? [...value] : value));
  assert.ok(remembered.length < 20_000, `${remembered.length} characters`);
});

test('a reading that is no longer wanted ends early', async () => {
  const sheet = { file: new Blob(['n\n1\n']), encoding: 'utf-8', newline: '\n', delimiter: ',', headerLine: 1 };
  await assert.rejects(survey(sheet, undefined, AbortSignal.abort()), { name: 'AbortError' });
});

test('infinity and a date before Christ fit a table that exists, whoever has written the file', async () => {
  const rows = ['amount,day', '1,2026-01-02', '2,2026-01-03', '3,2026-01-04', '-Infinity,infinity', 'NaN,0044-03-15 BC'];
  assert.deepEqual((await read(rows, [], ['numeric', 'date'])).named, ['6 of 1: amount=NaN'], 'many programs write NaN for a missing value');
});
