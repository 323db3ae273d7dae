// Files as spreadsheets save them, from their bytes to what COPY gets. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findSheet } from './csv/sheet.js';
import { decode, findEncoding, records } from './csv/spreadsheet.js';
import { findConventions, listChanges, MAX_CHANGES, prepare, survey } from './csv/upload.js';
import { valueFor } from './csv/values.js';

const CATEGORIES = { text: 'S', bigint: 'N', numeric: 'N', boolean: 'B', date: 'D', timestamp: 'D', timestamptz: 'D' };

/** As the dialog does it for a new table. */
async function read(file, chosen = {}) {
  const bytes = Buffer.from(file);
  const text = decode(bytes, findEncoding(bytes));
  const sheet = findSheet(text, [], true);
  const found = await survey(sheet);
  const types = found.columns.map(({ type }) => type);
  const targets = found.names.map((name, i) => ({ name, category: CATEGORIES[types[i]], type: types[i] }));
  const reading = [sheet, targets, { ...findConventions(found, targets, sheet.delimiter), ...chosen }];
  const { body, lines, changes } = await prepare(...reading);
  return { csv: await body.text(), lines, types, changes, reading };
}

const windows1251 = (text) => Buffer.from([...text].map((letter) => (letter < '\x80' ? letter.charCodeAt(0) : letter.charCodeAt(0) - 0x350)));

test('every way to save a sheet gives the same rows', async () => {
  const expected = '"имя","сумма","день"\n"Анна; ""А""\nБ","1234.5","2026-01-31"\n"Иван",,"2026-02-01"\n';
  const russian = 'имя;сумма;день\r\n"Анна; ""А""\nБ";1 234,5;31.01.2026\r\nИван;;01.02.2026\r\n';
  const tabs = 'имя\tсумма\tдень\n"Анна; ""А""\nБ"\t1234.5\t2026-01-31\nИван\t\t2026-02-01';
  for (const file of [
    russian,
    `\ufeff${russian};;\r\n\r\n`,
    windows1251(russian),
    `sep=;\r\n${russian}`,
    `Отчёт;;\r\n;;\r\n${russian}`,
    russian.replaceAll('\r\n', ';\r'),
    tabs,
    Buffer.from(`\ufeff${tabs}`, 'utf16le'),
    Buffer.from(`\ufeff${tabs}`, 'utf16le').swap16(),
    Buffer.from(tabs, 'utf16le'),
    'имя,сумма,день\n"Анна; ""А""\nБ","1,234.5",1/31/2026\nИван,,2/1/26\n',
  ]) {
    assert.equal((await read(file)).csv, expected, String(file));
  }
  assert.equal((await read(Buffer.from('name;city\nJosé;Köln\nà;Größe\n', 'latin1'))).csv, '"name","city"\n"José","Köln"\n"à","Größe"\n');
  assert.equal((await read('amount\n1,5\n2,25\n')).csv, '"amount"\n"1.5"\n"2.25"\n');
});

test('dates with the name of the month make columns of dates', async () => {
  const { csv, types } = await read('a;b;c\n14 Mar 2026;14-Mar-26 2:05 PM;Sat, 14 Mar 2026 14:05:00 GMT\n1 мая 2026 г.;Mar 15, 2026;1 May 2026 9:00 UTC+3\n');
  assert.deepEqual(types, ['date', 'timestamp', 'timestamptz']);
  assert.equal(csv, '"a","b","c"\n"2026-03-14","2026-03-14 14:05","2026-03-14 14:05:00+00:00"\n"2026-05-01","2026-03-15","2026-05-01 09:00+03:00"\n');
  assert.equal((await read('x,14 Mar 2026\ny,15 Mar 2026\n')).csv.split('\n').length, 4, 'a first row with a date is no header');
  assert.match((await read('a\n14-Mar-65\n', { firstYear: 1927 })).csv, /"1965-03-14"/);
  assert.match((await read('a\n26-Mar-14\n', { date: 'ymd' })).csv, /"2026-03-14"/);
  // A name says nothing about the order of another cell's numbers.
  await assert.rejects(read('a\n14 Mar 2026\n01/02/2026\n'), { word: 'csv_which_date', parts: { line: 3, column: 'a', value: '01/02/2026' } });
});

test('digits and empty texts are kept', async () => {
  const { csv, types } = await read('zip,big,phone,note,ok\n01234,123456789012345678901.10,+4912,"",ЛОЖЬ\n99999,1,+1,,TRUE\n');
  assert.deepEqual(types, ['text', 'numeric', 'text', 'text', 'boolean']);
  assert.equal(csv.split('\n').slice(1).join('|'), '"01234","123456789012345678901.10","+4912","","false"|"99999","1","+1",,"TRUE"|');
});

test('a column that may hold codes is text, unless one of its values can only be a number or a date', async () => {
  const typeOf = async (...cells) => (await read(`a;b\n${cells.map((cell) => `x;${cell}\n`).join('')}`)).types[1];
  for (const cells of [['192.168.100.101', '10.100.200.250'], ['101,102,103', '104', '105,106'], ['555 123 456'], ['12.345.678'], ['1.2.10'], ['f']]) {
    assert.equal(await typeOf(...cells), 'text', String(cells));
  }
  for (const cells of [['101,102,103', '1,500'], ['123.456.789', '100.000,50'], ['1 234 567'], ['123 456 789', '-100 200']]) {
    assert.equal(await typeOf(...cells), 'numeric', String(cells));
  }
  assert.deepEqual([await typeOf('1.2.10', '01.03.10'), await typeOf('f', 't')], ['date', 'boolean']);
});

test('each value that differs from its cell is counted and listed', async () => {
  const { changes, reading } = await read(`n;day;note\n1,5;2026-01-02; a\n2;3 Jan 2026;b\n${Array.from({ length: 200 }, (_, i) => `${i},25;;\n`).join('')}`);
  assert.deepEqual(changes.map(({ count, first }) => [count, first.size]), [[201, MAX_CHANGES], [1, 1], [0, 0]]);
  assert.deepEqual([...changes[1].first], [['3 Jan 2026', { line: 3, value: '2026-01-03' }]]);
  const list = (await (await listChanges(reading, ['a', 'b', 'c', 'd'])).text()).split('\r\n');
  assert.deepEqual([list.length, list[1], list.at(-2)], [204, '2,n,"1,5",1.5', '203,n,"199,25",199.25']);
});

test('what the type of a column would cut or round is done before, so that it is listed', () => {
  const stored = (cell, category, type) => valueFor(cell, { name: 'a', category, type }, { number: 'point', date: 'dmy' }, 1);
  assert.deepEqual(['1.005', '-9.999', '.004', '1.500', '007'].map((cell) => stored(cell, 'N', 'numeric(10,2)')), ['1.01', '-10.00', '0.00', '1.500', '7']);
  assert.equal(stored('2.1.2026 10:00', 'D', 'date'), '2026-01-02');
  assert.equal(stored('2026-01-02 10:00:00+03', 'D', 'timestamp without time zone'), '2026-01-02 10:00:00');
  assert.equal(stored('2026-01-02 10:00:00+03', 'D', 'timestamp with time zone'), '2026-01-02 10:00:00+03');
});

test('a header can have numbers, if they are years or the names of the columns', () => {
  const line = (text, names = []) => findSheet(text, names, true).headerLine;
  assert.deepEqual([line('region;2025;2026\nnorth;10;11\n'), line('Sales\nRegion;1;2\nnorth;10;11\n', ['region', '1', '2'])], [1, 2]);
  assert.deepEqual([line('north;2025;7\nsouth;10;11\n'), line('north,2025\r\nsouth,2026\r\n'), line('id,1\r\n5,6\r\n')], [0, 0, 1]);
});

test('the numbered columns of an export are its header, also for a new table', () => {
  const sheet = (text, names = []) => findSheet(text, names, true);
  for (const text of ['region,1,2\r\nnorth,10,11\r\n', '0,1,2\r\n5,6,7\r\n']) {
    assert.deepEqual([sheet(text).headerLine, sheet(text).isExport], [1, true], text);
  }
  const data = [sheet('north,1,2\r\nsouth,1,2\r\n'), sheet('north,1\r\nsouth,2\r\n'), sheet('north,1,2\r\nsouth,5,6\r\n', ['name', 'a', 'b'])];
  assert.deepEqual(data.map(({ headerLine }) => headerLine), [0, 0, 0]);
});

test('what is ambiguous or broken is refused with its place', async () => {
  await assert.rejects(read('a;b\nx;1,234\n'), { word: 'csv_which_number', parts: { line: 2, column: 'b', value: '1,234' } });
  assert.match((await read('a;b\nx;1,234\n', { number: 'comma' })).csv, /"1\.234"/);
  await assert.rejects(read('a,b\nx,01/02/2026\n'), { word: 'csv_which_date' });
  await assert.rejects(read('a,b\n"x\ny",1\nz,"2\n'), { word: 'csv_bad_quote', parts: { line: 4, column: 2 } });
  await assert.rejects(read('a,b\nx,1\nx,1\ny,2,3\n'), { word: 'csv_too_wide', parts: { line: 4, column: 3, count: 2 } });
  await assert.rejects(read(Buffer.concat([Buffer.from('имя\nАнна\n'), Buffer.from([0xff])])), { word: 'csv_bad_encoding' });
  await assert.rejects(read('PK\x03\x04'), { word: 'csv_workbook' });
  await assert.rejects(read('a,b\n\n'), { word: 'csv_empty' });
});

test('each line that COPY counts leads to a line of the file', async () => {
  assert.deepEqual((await read('Title\n\na,b\n"x\ny",1\n\nz,2\n')).lines, [0, 3, 4, 4, 7]);
});

test(`random cells come back as they were written, with seed ${process.env.SEED}`, () => {
  let state = Number(BigInt.asUintN(31, BigInt(process.env.SEED)));
  const below = (limit) => ((state = (Math.imul(state, 1103515245) + 12345) >>> 0) >>> 8) % limit;
  const pick = (choices) => choices[below(choices.length)];
  const many = (most, make) => Array.from({ length: below(most) }, make);
  for (let round = 0; round < 2000; round++) {
    const [delimiter, end] = [pick(',;\t|'), pick(['\n', '\r\n', '\r'])];
    const cell = () => (below(5) ? many(6, () => pick([...'a я",;\t|\r\n😀'])).join('') : null);
    const rows = many(5, () => ['x', ...many(5, cell)]);
    const written = (value) => (value === null ? '' : /^$|["\r\n]/.test(value) || value.includes(delimiter) ? `"${value.replaceAll('"', '""')}"` : value);
    const text = rows.map((row) => row.map(written).join(delimiter)).join(end) + pick(['', end, end + end]);
    assert.deepEqual([...records(text, delimiter)].map(({ cells }) => cells), rows, JSON.stringify(text));
  }
});
