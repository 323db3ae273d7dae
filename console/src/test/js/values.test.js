// How the grid and the SQL tab show and edit values. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indented } from './data/json.js';
import { edited, withLineFeeds } from './tables/line-ends.js';
import { queryFor, selectionIn } from './tables/table-address.js';

const SEED = process.env.SEED;
let state = Number(BigInt.asUintN(31, BigInt(SEED)));

function below(limit) {
  state = (Math.imul(state, 1103515245) + 12345) >>> 0;
  return (state >>> 8) % limit;
}

const pick = (choices) => choices[below(choices.length)];
const many = (most, make) => Array.from({ length: below(most) }, make);

test('an edit keeps the carriage returns around it', () => {
  assert.equal(edited('a\r\nb\nc\rd', 'a\nbx\nc\nd'), 'a\r\nbx\nc\rd');
  assert.equal(edited('a\r\nb', 'a\nb\n'), 'a\r\nb\r\n');
  assert.equal(edited('a\rb\nc', 'a\n\nc'), 'a\r\n\nc');
});

test(`an edited value is shown as it was typed, with seed ${SEED}`, () => {
  for (let round = 0; round < 3000; round++) {
    const value = many(8, () => pick(['a', '😀', '😁', '\r', '\n', '\r\n'])).join('');
    const letters = Array.from(withLineFeeds(value));
    const typed = letters.toSpliced(below(letters.length + 1), below(3), ...many(3, () => pick(['b', '😁', '\n']))).join('');
    assert.equal(withLineFeeds(edited(value, typed)), typed, JSON.stringify([value, typed]));
    assert.equal(edited(value, letters.join('')), value);
  }
});

test(`JSON is indented as JavaScript would do it, but keeps its digits and repeated keys, with seed ${SEED}`, () => {
  assert.equal(indented('{"a":9007199254740993.10,"a":[]}'), '{\n  "a": 9007199254740993.10,\n  "a": []\n}');
  assert.equal(indented('["cut, h'), '[\n  "cut, h');
  assert.ok(indented('['.repeat(10_000)).length < 500_000);
  const text = () => many(5, () => pick([...'a "\\{}[],:\n'])).join('');
  const value = (depth) =>
    pick([
      text,
      () => pick([null, true, -1.5e30]),
      () => many(depth, () => value(depth - 1)),
      () => Object.fromEntries(many(depth, () => [text(), value(depth - 1)])),
    ])();
  for (let round = 0; round < 2000; round++) {
    const one = value(4);
    assert.equal(indented(JSON.stringify(one)), JSON.stringify(one, null, 2));
  }
});

test('an address has the filters and the order, but none of a column that has gone', () => {
  const filters = [
    { column: 'a&b', operator: '≠', value: '#1 + 2' },
    { column: 'c', operator: 'IS NULL', value: '' },
  ];
  const selection = { filters, sort: { column: 'c', descending: true } };
  const query = new URLSearchParams(`${queryFor({ schema: 's', name: 't' }, selection)}&column=c&operator=constructor`);
  assert.deepEqual(selectionIn(query, { columns: [{ name: 'a&b' }, { name: 'c' }] }), selection);
  assert.deepEqual(selectionIn(query, { columns: [{ name: 'a&b' }] }), { filters: [filters[0]], sort: undefined });
});
