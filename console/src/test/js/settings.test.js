// The fields of the settings, and the units of all pages. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT, defaultLimits, fieldValue, grouped } from './settings/setting-values.js';

const saved = new Map([['spg99.language', 'en']]);
Object.defineProperty(globalThis, 'localStorage', { value: { getItem: (name) => saved.get(name), setItem: (name, value) => saved.set(name, value) } });
const { duration, milliseconds, size } = await import('./ui/format.js');
const { switchLanguage } = await import('./ui/words.js');

let state = Number(BigInt.asUintN(30, BigInt(process.env.SEED))) + 1;
function random(below) {
  state = (state * 48271) % 2147483647;
  return state % below;
}

test('a setting of another release is shown apart from the known groups', () => {
  const groups = Object.fromEntries(grouped([{ name: 'older' }, { name: 'newer', group: 'later' }, { name: 'protected', group: 'deletion' }]));
  const names = (group) => groups[group].map(({ name }) => name);
  assert.deepEqual([names('other'), names('deletion')], [['older', 'newer'], ['protected']]);
  assert.equal(Object.keys(groups).at(-1), 'deletion');
});

test('a limit is shown exactly', () => {
  const text = (bytes, form = 'SIZE') => fieldValue({ limit: bytes }, { name: 'limit', form });
  assert.deepEqual([text(2 ** 29), text(1e10), text(2e7, 'RATE'), text(null)], ['512 MiB', '10 GB', '20 MB/s', '']);
  for (let i = 0; i < 1000; i++) {
    const bytes = (1 + random(5000)) * (random(2) ? 1000 : 1024) ** random(5);
    const [, amount, prefix, binary] = /^(\d+) ([kKMGT]?)(i?)B$/.exec(text(bytes));
    assert.equal(amount * (binary ? 1024 : 1000) ** (prefix ? 'KMGT'.indexOf(prefix.toUpperCase()) + 1 : 0), bytes);
  }
});

test('a limit of autoscaling that nobody has chosen is shown as it will be saved', () => {
  const fixed = { autoscale: false, size: 'L2', target_profile: 'L2', max_profile: 'L2', max_profile_chosen: false };
  const limits = (database, changes) => Object.values(defaultLimits(database, new Map(Object.entries(changes)), 'L5'));
  assert.equal(fieldValue(fixed, { name: 'max_profile' }), DEFAULT);
  assert.deepEqual(limits(fixed, { autoscale: true }), ['L2', 'L5']);
  assert.equal(limits(fixed, { autoscale: true, size: 'L3' })[0], 'L3');
  assert.equal(limits(fixed, { autoscale: true, max_profile: 'L1' })[0], 'L1');
  assert.equal(limits({ ...fixed, autoscale: true, target_profile: 'L4' }, {})[0], 'L2');
});

test('sizes and durations have the same units in both languages', async () => {
  assert.deepEqual([0, 999, 1000, 2 ** 20 - 1, 2 ** 29, 5 * 2 ** 30].map(size), ['0 B', '999 B', '0.977 KiB', '1 MiB', '512 MiB', '5 GiB']);
  assert.deepEqual(['1h30m', 'never'].map(duration), ['1 hour 30 minutes', '']);
  assert.deepEqual([0.5, 999, 2000, 12_340].map(milliseconds), ['0.5 ms', '999 ms', '2 s', '12.3 s']);
  await switchLanguage();
  assert.deepEqual([size(1.5 * 2 ** 30), duration('7d'), milliseconds(1500)], ['1,5 ГиБ', '7 дней', '1,5 с']);
});
