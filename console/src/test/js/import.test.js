// Files as spreadsheets save them, from their bytes to what COPY gets. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { contentOf } from './csv/cells.js';
import { readDate } from './csv/dates.js';
import { isTaken, proposeNames } from './csv/names.js';
import { unchangedValues } from './csv/rounding.js';
import { readRecords } from './csv/spreadsheet.js';
import { listChanges, MAX_CHANGES } from './csv/upload.js';
import { valueFor } from './csv/values.js';
import { read, tableOf } from './import-dialog.js';

const { SEED, SAMPLES } = process.env;
let state = Number(BigInt.asUintN(30, BigInt(SEED))) + 1;
function below(limit) {
  state = (state * 48271) % 2147483647;
  return state % limit;
}
const pick = (choices) => choices[below(choices.length)];
const many = (most, make) => Array.from({ length: below(most) }, make);

const rowsOf = async (content, user) => (await read(content, user)).rows;
const messageOf = async (content, user) => (await read(content, user)).message;
const windows1251 = (text) => Buffer.from([...text].map((letter) => (letter < '\x80' ? letter.charCodeAt(0) : letter.charCodeAt(0) - 0x350)));

const RUSSIAN = 'имя;сумма;день\r\n"Анна; ""А""\nБ";1 234,5;31.01.2026\r\nИван;;01.02.2026\r\n';
const TABS = 'имя\tсумма\tдень\n"Анна; ""А""\nБ"\t1234.5\t2026-01-31\nИван\t\t2026-02-01';
const ROWS = '"Анна; ""А""\nБ",1234.5,2026-01-31\nИван,,2026-02-01\n';

test('every way to save a sheet gives the same rows', async () => {
  for (const file of [
    RUSSIAN,
    `\ufeff${RUSSIAN};;\r\n\r\n`,
    `sep=;\r\n${RUSSIAN}\x1a`,
    `;;\r\n\r\n${RUSSIAN}`,
    RUSSIAN.replaceAll('\r\n', ';\r'),
    RUSSIAN.replace('\r\n', '\n'),
    TABS,
    'имя,сумма,день\n"Анна; ""А""\nБ","1,234.5",1/31/2026\nИван,,2/1/26\n',
    'имя, сумма, день\n"Анна; ""А""\nБ", "1,234.5", 1/31/2026\nИван, , 2/1/26\n',
  ]) {
    const { names, rows, message } = await read(file);
    assert.deepEqual([message, names, rows], ['', ['имя', 'сумма', 'день'], ROWS], file);
  }
});

test('a space after each delimiter is no part of a value, with or without quotes', async () => {
  assert.equal(await rowsOf('a, b, c\nx, "y, "" z", 1\nx,"y,  z", 2\n5" disk, y,3\n, ", y", 4\n'), 'x,"y, "" z",1\nx,"y,  z",2\n"5"" disk",y,3\n,", y",4\n');
});

test('a file in another encoding is read once the user has chosen that', async () => {
  for (const [encoding, file, rows = ROWS] of [
    ['windows-1251', windows1251(RUSSIAN)],
    ['utf-16le', Buffer.from(`\ufeff${TABS}`, 'utf16le')],
    ['utf-16be', Buffer.from(`\ufeff${TABS}`, 'utf16le').swap16()],
    ['utf-16le', Buffer.from('a;b\nx;y\n', 'utf16le'), 'x,y\n'],
    ['windows-1252', Buffer.from('name;city\nJosé \x80;Köln\n', 'latin1'), 'José €,Köln\n'],
  ]) {
    assert.match(await messageOf(file), /another encoding|choose the encoding UTF-16/, encoding);
    assert.equal(await rowsOf(file, { encoding }), rows, encoding);
  }
});

// LibreOffice 7.4 has saved the sheet in expected.csv as shown, once for each locale setting. Its cells had formats of numbers and dates.
test('a sheet that LibreOffice has saved with German, French and American settings gives one table', async () => {
  const expected = readFileSync(`${SAMPLES}/libreoffice/expected.csv`, 'utf8');
  for (const [name, forms, encoding] of [
    ['de-DE', { 3: 'comma', 4: 'comma' }, 'windows-1252'],
    ['fr-FR', { 3: 'comma', 6: 'dmy' }],
    ['en-US', { 3: 'point', 4: 'point', 6: 'mdy' }],
  ]) {
    const file = readFileSync(`${SAMPLES}/libreoffice/${name}.csv`);
    assert.match(await messageOf(file, { encoding }), /column “weight”/, name);
    const { types, rows } = await read(file, { encoding, forms });
    assert.equal(types, 'text text numeric numeric numeric numeric date date date timestamp boolean', name);
    assert.equal(rows.toLowerCase(), expected.toLowerCase(), name);
  }
});

test('each column has its own conventions, and none decides for another', async () => {
  assert.equal(
    await rowsOf('a;b;c;d\n1,250;1,250;01/02/2026;01/02/2026\n1.5;1,5;13/02/2026;02/13/2026\n'),
    '1250,1.250,2026-02-01,2026-01-02\n1.5,1.5,2026-02-13,2026-02-13\n',
  );
  const file = 'part;kg;sent;due\n1.1;1,250;13/02/2026;01/02/2026\n';
  assert.match(await messageOf(file), /^Line 2, column “kg”: “1,250” can be/);
  assert.match(await messageOf(file, { forms: { 1: 'comma' } }), /^Line 2, column “due”/);
  assert.equal(await rowsOf(file, { forms: { 1: 'comma', 3: 'mdy' } }), '1.1,1.250,2026-02-13,2026-01-02\n');
  await assert.rejects((await read(file)).job.send('public'), /column “kg”/);
  assert.match(await messageOf('a;b\nx;1,250\ny;1,5\nz;2.5\n', { forms: { 1: 'comma' } }), /^Line 4, column “b”: “2.5” does not have the form/);
});

test('1.234 is a fraction without a question only in an export of the same table', async () => {
  const file = 'a,b\r\nx,1.234\r\n';
  assert.equal(await rowsOf(file, { table: tableOf({ a: 'text', b: 'numeric' }) }), 'x,1.234\n');
  for (const table of [undefined, tableOf({ a: 'text', b: 'bigint' })]) {
    assert.match(await messageOf(file, { table }), /“1.234” can be/);
  }
});

test("a spreadsheet's file with CRLF is not taken for an export", async () => {
  const file = "a ,b\r\n'+1, 5\r\n+2, \r\n,\r\n";
  assert.match(await messageOf(file), /empty rows/);
  const { names, types, rows } = await read(file, { blank: 'leave' });
  assert.deepEqual([names, types, rows], [['a', 'b'], 'text numeric', "'+1,5\n+2,\n"]);
  const table = tableOf({ a: 'mood', b: 'uuid' });
  table.columns[0].choices = ['calm'];
  assert.equal(await rowsOf('a,b\r\ncalm , 1\r\n', { table }), 'calm,1\n');
});

test('a new table from an export has its types', async () => {
  const id = '123e4567-e89b-12d3-a456-426614174000';
  assert.equal((await read(`a,b,c,d\r\nf,t,${id},-$5.00\r\n`)).types, 'boolean boolean uuid numeric');
});

test('whole numbers get a type that would not round a later fraction, unless they are IDs', async () => {
  const names = ['id', 'order_id', 'Order ID', 'orderId', 'price', 'paid', 'PAID', 'idle'];
  const { types } = await read(`${names}\r\n${names.map((_, i) => i)}\r\n`);
  assert.equal(types, 'bigint bigint bigint bigint numeric numeric numeric numeric');
  assert.equal((await read(`id\n${'1\n'.repeat(200_000)}1.5\n`)).types, 'numeric', 'the last row counts too');
});

test('amounts are numbers only if they have one currency', async () => {
  const { types, rows } = await read('a;b\n1.234,50 €;5 €\n-2,00 €;$5\n');
  assert.deepEqual([types, rows], ['numeric text', '1234.50,5 €\n-2.00,$5\n']);
});

test('dates with the name of the month make columns of dates', async () => {
  const { rows, types } = await read('a;b;c\n14 Mar 2026;14-Mar-26 2:05 PM;Sat, 14 Mar 2026 14:05:00 GMT\n1 мая 2026 г.;Mar 15, 2026;1 May 2026 9:00 UTC+3\n');
  assert.equal(types, 'date timestamp timestamptz');
  assert.equal(rows, '2026-03-14,2026-03-14 14:05,2026-03-14 14:05:00+00:00\n2026-05-01,2026-03-15,2026-05-01 09:00+03:00\n');
  assert.equal(await rowsOf('a\n14-Mar-65\n', { firstYear: 1927 }), '1965-03-14\n');
  assert.equal(await rowsOf('a\n26-Mar-14\n', { forms: ['ymd'] }), '2026-03-14\n');
  // A name says nothing about the order of another cell's numbers.
  assert.match(await messageOf('a\n14 Mar 2026\n01/02/2026\n'), /^Line 3, column “a”: “01\/02\/2026”/);
});

test('digits and empty texts are kept', async () => {
  const { rows, types } = await read('zip,big,phone,note,ok\n01234,123456789012345678901.10,+4912,"",ЛОЖЬ\n99999,1,+1,,TRUE\n');
  assert.equal(types, 'text numeric text text boolean');
  assert.equal(rows, '01234,123456789012345678901.10,+4912,"",false\n99999,1,+1,,TRUE\n');
});

test('a column that may hold codes is text, unless one of its values can only be a number or a date', async () => {
  const typeOf = async (...cells) => (await read(`a;b\n${cells.map((cell) => `x;${cell}\n`).join('')}`)).types.split(' ')[1];
  for (const cells of [['192.168.100.101', '10.100.200.250'], ['101,102,103', '104', '105,106'], ['555 123 456'], ['12.345.678'], ['1.2.10'], ['f', 'm']]) {
    assert.equal(await typeOf(...cells), 'text', String(cells));
  }
  for (const cells of [['101,102,103', '1,500'], ['123.456.789', '100.000,50'], ['1 234 567'], ['123 456 789', '-100 200']]) {
    assert.equal(await typeOf(...cells), 'numeric', String(cells));
  }
  assert.deepEqual([await typeOf('1.2.10', '01.03.10'), await typeOf('f', 't')], ['date', 'boolean']);
});

test('each value that differs from its cell is counted and listed', async () => {
  const { job } = await read(`n;day;note\n1,5;2026-01-02; a\n2;3 Jan 2026;b\n${Array.from({ length: 200 }, (_, i) => `${i},25;;\n`).join('')}`);
  const { changes } = job.prepared;
  assert.equal(changes.map(({ count, first }) => `${count}:${first.size}`).join(), `201:${MAX_CHANGES},1:1,0:0`);
  assert.deepEqual([...changes[1].first], [['3 Jan 2026', { line: 3, value: '2026-01-03' }]]);
  const list = (await (await listChanges(job.decisions(job.found), ['a', 'b', 'c', 'd'])).text()).split('\r\n');
  assert.deepEqual([list.length, list[1], list.at(-2)], [204, '2,n,"1,5",1.5', '203,n,"199,25",199.25']);
});

test('what the type of a column would cut or round is done before, so that it is listed', () => {
  const stored = (cell, category, type) => valueFor(cell, { name: 'a', category, type, convention: category === 'N' ? 'point' : 'dmy' }, {}, 1);
  assert.equal(['1.005', '-9.999', '.004', '1.500', '007'].map((cell) => stored(cell, 'N', 'numeric(10,2)')).join(), '1.01,-10.00,0.00,1.500,7');
  assert.equal(stored('2.1.2026 10:00', 'D', 'date'), '2026-01-02');
  assert.equal(stored('2026-01-02 10:00:00+03', 'D', 'timestamp without time zone'), '2026-01-02 10:00:00');
  assert.equal(stored('2026-01-02 10:00:00+03', 'D', 'timestamp with time zone'), '2026-01-02 10:00:00+03');
});

test(`the short ways for usual cells agree with the long ones, with seed ${SEED}`, () => {
  const digits = (most) => many(most, () => below(10)).join('');
  const two = (limit) => String(below(limit)).padStart(2, '0');
  const time = () => ` ${two(25)}:${two(61)}:${two(61)}${pick(['', `.${digits(9)}`])}${pick(['', `+${two(17)}`, '-05:30'])}`;
  const kinds = [
    [
      'N',
      () => `${pick(['', '-'])}${digits(12)}${pick(['', `.${digits(9)}`])}`,
      'bigint,real,double precision,money,numeric'.split(',').concat('numeric(9,2)', 'numeric(9,-2)'),
    ],
    [
      'D',
      () => `202${below(5)}-${two(14)}-${two(33)}${pick(['', time()])}`,
      ['date', 'timestamp', 'timestamptz', 'timestamp(0) with time zone', 'time(3) without time zone'],
    ],
  ];
  for (let round = 0; round < 10_000; round++) {
    const [category, make, types] = pick(kinds);
    const [cell, target] = [make(), { category, type: pick(types), convention: pick(category === 'N' ? ['point', 'comma'] : ['dmy']) }];
    if (new RegExp(`^${unchangedValues(target)}$`).test(cell)) {
      assert.equal(valueFor(cell, target, {}, 1), cell, target.type);
    }
    if (category === 'D' && readDate(cell, 'dmy')) {
      assert.deepEqual(contentOf(cell).types, contentOf(cell.replace('-', '/')).types, cell);
    } else if (category === 'D') {
      assert.equal(contentOf(cell).kind, 'text', cell);
    }
  }
});

test(`rows that are passed on as they are written give the same values as converted ones, with seed ${SEED}`, async () => {
  const table = tableOf({ id: 'bigint', note: 'text', code: 'character varying(2)', amount: 'numeric(6,1)', seen: 'timestamp', paid: 'boolean' });
  Object.assign(table.columns[2], { category: 'S' });
  Object.assign(table.columns[3], { category: 'N' });
  const usual = [['1'], ['"a, ""b"" c"', '""', ''], ['ab', ''], ['1.5', '-2', ''], ['2026-01-02 03:04:05', ''], ['t', 'FALSE', '']];
  const odd = [['007', ' 1'], ["'=1", '"\'=1"', '"a\r\nb"', '5" disk'], ['ab ', '"ab "'], ['1.25'], ['2026-01-02T03:04:05'], ['wahr', '""']];
  const oddRows = [',,,,,', ',"",,,,', '', '1,short', ...odd.flatMap((cells, i) => cells.map((cell) => usual.map(pick).with(i, cell).join()))];
  const outcome = async (content, delimiter) => {
    const { job, rows } = await read(content, { table, delimiter, blank: 'leave', apostrophes: 'remove' });
    return { rows: rows.replace(/x+/, 'x'), changes: job.prepared.changes };
  };
  for (const row of oddRows) {
    // The long row ends the first piece of the file. A conversion puts its semicolon in quotes.
    const rows = [`1,${'x'.repeat(2 ** 18)};,,,,`, ...many(20, () => usual.map(pick).join()), row, usual.map(pick).join()];
    const file = `id,note,code,amount,seen,paid\n${rows.map((one) => one + pick(['\n', '\r\n'])).join('')}`;
    const converted = await outcome(file.replace(/,(?! "")/g, '|'), '|');
    assert.deepEqual(await outcome(file, ','), { ...converted, rows: converted.rows.replace('"x;"', 'x;') }, row);
  }
});

test('a large file can have as many columns as a table', async () => {
  for (const width of [100, 1600]) {
    const rows = `${Array(width).fill('x'.repeat(50_000 / width))}\n`.repeat(6);
    assert.ok((await rowsOf(`${Array(width).fill('a')}\n${rows}`)) === rows, `${width} columns`);
  }
});

test('the first row is the header if it has only names, and otherwise the user is asked', async () => {
  const line = async (content, table) => {
    const { headerLine, doubt } = (await read(content, { table })).job.sheet;
    return doubt ?? headerLine;
  };
  for (const content of ['region;2025\nnorth;10\n', 'x,14 Mar 2026\r\ny,late\r\n', 'x;true\ny;false\n', 'Sales;;\na;b;c\n', ';Sizes;Weights\na;b;c\n']) {
    assert.equal(await line(content), 'header', content);
  }
  assert.equal(await line('a;b;\nx;1;\n'), 1);
  assert.equal(await line('Region;1;note\nnorth;10;x\n', tableOf({ region: 'text', 1: 'bigint' })), 1);
  assert.equal(await line('north,x\r\nsouth,y\r\n', tableOf({ name: 'text', note: 'text' })), 'header');
  const titled = '# Sales\n# March\na, b\nx, "y, z"\nv, w\n';
  assert.match(await messageOf(titled), /Choose the header/);
  assert.equal(await rowsOf(titled, { header: 3 }), 'x,"y, z"\nv,w\n');
  assert.equal(await rowsOf(`Отчёт;;\r\n;;\r\n${RUSSIAN}`, { header: 3 }), ROWS);
  assert.equal(await rowsOf('north,1\nsouth,2\n', { header: 0 }), 'north,1\nsouth,2\n');
  assert.equal(await rowsOf("region,10,20\r\n'=north,5,6\r\n,,\r\n", { header: 1, blank: 'keep' }), '=north,5,6\n,,\n');
});

test('the user is asked for a delimiter that the library does not find', async () => {
  assert.match(await messageOf('Title\n\na;b\nx;1\n'), /delimiter is unclear/);
  assert.equal(await rowsOf('Title\n\na;b\nx;1\n', { delimiter: ';', header: 3 }), 'x,1\n');
  assert.match(await messageOf('amount\n1,5\n2,25\n'), /delimiter/);
  assert.equal(await rowsOf('amount\n1,5\n2,25\n', { delimiter: ';' }), '1.5\n2.25\n');
  assert.equal(await rowsOf('amount\n"1,5"\n'), '1.5\n');
});

test('a delimiter inside the values is not taken for that of the file', async () => {
  assert.match(await messageOf('id,tags\n1,a|b|c\n2,d|e|f\n3,g|h|i\n'), /delimiter is unclear/);
  assert.equal(await rowsOf('a;b;c\n1,5;2,5;3,5\n1,5;2,5;3,5\n'), '1.5,2.5,3.5\n1.5,2.5,3.5\n');
});

test(`the proposed names always work, with seed ${SEED}`, async () => {
  assert.deepEqual(proposeNames(['a', 'a', 'a_2', '', 'xmin', ' b\r\nc ', 'XMIN']), ['a', 'a_3', 'a_2', 'column_4', 'xmin_2', 'b c', 'XMIN']);
  for (let round = 0; round < 300; round++) {
    const names = proposeNames(many(30, () => many(4, () => pick(['ctid', '_2', ' ', '\n', 'column_1', '😀'.repeat(15), 'я'.repeat(31)])).join('')));
    const works = (name, i) => name !== '' && name.isWellFormed() && Buffer.byteLength(name) <= 63 && !isTaken(names, i);
    assert.ok(names.every(works), JSON.stringify(names));
  }
  assert.equal((await read('a,a\n1,2\n', { table: tableOf({ a: 'text' }) })).types, '0 ', 'the user chooses where a repeated header goes');
});

test('what is broken or too large is refused with its place', async () => {
  assert.match(await messageOf('a,b\n"x\ny",1\nz,"2\n'), /^Line 4: the quotes/);
  assert.match(await messageOf('a,b\nx,1\nx,1\ny,2,3\n'), /^Line 4 has 3 cells, but the first row has 2/);
  assert.match(await messageOf('a,b\nx,1\ny,\0\n'), /^Line 3 has a NUL/);
  assert.match(await messageOf('PK\x03\x04\x14\0'), /workbook/);
  assert.match(await messageOf('a,b\n\n'), /no rows/);
  assert.match(await messageOf(''), /no rows/);
  assert.match(await messageOf(`${'a,'.repeat(1601)}\n`), /more than 1600 columns/);
  assert.match(await messageOf(`a,b\nx,1\nx${','.repeat(20_000)}\n`, { delimiter: ',' }), /^Line 3 has more than 16384 columns/);
  assert.match(await messageOf(`a,b\nx,"${'y'.repeat(40_000_000)}`), /line 2 has more than/);
});

test(`random cells come back as they were written, also across the pieces of a file, with seed ${SEED}`, async () => {
  for (let round = 0; round < 300; round++) {
    const [delimiter, newline] = [pick(',;\t|'), pick('\n\n\r')];
    const cell = () => (below(5) ? many(6, () => pick([...'a я",;\t|\r\n😀\ufeff'])).join('') : null);
    const written = (value) => (value === null ? '' : /^$|["\r\n]/.test(value) || value.includes(delimiter) ? `"${value.replaceAll('"', '""')}"` : value);
    const expected = [];
    let [text, line] = ['', 1];
    for (let rows = round < 2 ? 40_000 : below(5); rows > 0; rows--) {
      const cells = ['x', ...many(5, cell)];
      const row = cells.map(written).join(delimiter) + (rows === 1 && below(2) ? '' : pick([newline, newline.replace('\n', '\r\n')]));
      expected.push({ line, cells });
      text += row;
      line += row.split(/\r\n?|\n/).length - 1;
    }
    const found = [];
    await readRecords({ file: new Blob([text]), encoding: 'utf-8', delimiter, newline }, (record) => found.push(record));
    assert.deepEqual(found, expected, JSON.stringify(text.slice(0, 200)));
  }
});

test('an import whose answer a proxy has replaced may have committed, so the user is told to check', async (context) => {
  const { job } = await read('id\n1\n', { table: tableOf({ id: 'bigint' }) });
  const answer = (status, body) => context.mock.method(globalThis, 'fetch', async () => new Response(body, { status }));
  answer(504, '<h1>Gateway Timeout</h1>');
  await assert.rejects(job.send(''), /check/i);
  answer(413, '{"error": "too_large", "message": "the file is too large"}');
  await assert.rejects(job.send(''), { message: 'the file is too large' });
});
