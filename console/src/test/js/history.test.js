// Moments, the time line's arithmetic and the tree of branches. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPreview, nested } from './api/lineage.js';
import { DAY, HOUR, localText } from './api/local-time.js';
import { previewName } from './api/names.js';
import { familyOf, shortened } from './history/family.js';
import { lsnDistance } from './history/lsn.js';
import { clusters, commitsAfter, rangeAround, ticks, withOlderCommits } from './history/marks.js';
import { NOW, parseExpiry, parseMoment, utcText } from './history/moments.js';

process.env.TZ = 'Europe/Berlin';

const now = Date.parse('2026-12-26T14:00:00Z');

let state = Number(BigInt.asUintN(30, BigInt(process.env.SEED))) + 1;
function random(below) {
  state = (state * 48271) % 2147483647;
  return state % below;
}

test('moments are read as people type them', () => {
  for (const [at, ...texts] of [
    ['now', '', ' Now ', 'сейчас'],
    ['0/16B3748', '0/16b3748', '00/016B3748'],
    ['2026-12-26T12:00:00.000Z', '2h ago', '2 hours ago', '1h 60m ago', '120 minutes ago', '2 часа назад'],
    ['2026-12-26T12:30:00.000Z', '1h30m ago', '1.5h ago', '1,5 ч назад'],
    ['2026-12-26T13:05:00.000Z', '14:05', '2:05 pm', 'today 14:05', '2026-12-26 14:05', '26.12.2026, 14:05', '13:05 UTC'],
    ['2026-12-26T14:05:00.000Z', '2026-12-26T14:05Z', '2026-12-26 14:05:00 utc', '2026-12-26 17:05+03', '2026-12-26 19:35 +05:30'],
    ['2026-12-26T14:05:00.000Z', '2026-12-26 09:05 UTC-5', '2026-12-26 09:05 -0500', '2026-12-26 09:05 America/New_York'],
    ['2026-12-25T22:50:00.000Z', '23:50', 'yesterday 23:50', 'вчера 23:50'],
    ['2026-12-25T23:00:00.000Z', '2026-12-26', 'today', '12:00 am'],
    ['2026-12-26T13:05:07.123456Z', '2026-12-26 13:05:07.123456+00'],
    ['2026-07-01T10:00:00.000Z', '2026-07-01 12:00'],
    ['2026-10-25T00:30:00.000Z', '2026-10-25 02:30'],
  ]) {
    for (const text of texts) {
      assert.equal(parseMoment(text, now)?.at, at, text);
    }
  }
});

test('a text that names no single moment is refused', () => {
  const impossible = ['2026-02-30 10:00', '2026-13-01', '24:00', '14:60', '13:00 pm', '2026-03-29 02:30', '999999w ago'];
  for (const text of [...impossible, '2h', 'ago', '2 months ago', '14:05 CST', '14:05 Mars/Base', 'utc', '0/', '123456789/0', '<b>']) {
    assert.equal(parseMoment(text, now), undefined, text);
  }
});

test('what is shown is read as the same moment, and no text makes the parser fail', () => {
  const pieces = ['2026', '-', '12', ':', '05', ' ', 'T', 'Z', '+', '.', 'h', 'ago', '/', '0', '99', 'yesterday', 'utc', 'Europe/Berlin'];
  for (let round = 0; round < 2000; round++) {
    const time = now - random(35 * 86_400) * 1000;
    assert.equal(parseMoment(localText(time), now).time, time);
    assert.equal(parseMoment(utcText({ at: '0/1', time: time + round }), now).time, time + round);
    const text = Array.from({ length: random(12) }, () => pieces[random(pieces.length)]).join('');
    const found = parseMoment(text, now);
    assert.ok(!found || found === NOW || found.at.includes('/') || Date.parse(found.at) === found.time, text);
  }
});

// MomentTest has these forms too, because the command line must read them as the same moment.
test('a time is shown with its zone', () => {
  const time = Date.parse('2026-12-26T14:05:00Z');
  for (const [zone, text] of [
    ['UTC', '2026-12-26 14:05:00 UTC'],
    ['Asia/Kolkata', '2026-12-26 19:35:00 UTC+05:30'],
    ['America/Los_Angeles', '2026-12-26 06:05:00 UTC-8'],
    ['Australia/Brisbane', '2026-12-27 00:05:00 UTC+10'],
  ]) {
    process.env.TZ = zone;
    const shown = localText(time);
    process.env.TZ = 'Europe/Berlin';
    assert.equal(shown, text);
    assert.equal(parseMoment(shown, now).time, time);
  }
});

test('an expiry is in the future, or never', () => {
  assert.equal(parseExpiry(' ', now), null);
  assert.equal(parseExpiry('7d', now).time, now + 7 * DAY);
  assert.equal(parseExpiry('1 month', now).time, now + 30 * DAY);
  assert.equal(parseExpiry('in 3M', now), undefined);
  assert.equal(parseExpiry('in 2 hours', now).time, now + 2 * HOUR);
  assert.equal(parseExpiry('09:00', now).at, '2026-12-27T08:00:00.000Z');
  for (const text of ['2026-01-01', '2h ago', '0s', '7']) {
    assert.equal(parseExpiry(text, now), undefined, text);
  }
});

test('LSNs are compared as numbers', () => {
  assert.equal(lsnDistance('0/FFFFFFFF', '1/1'), 2);
  assert.equal(lsnDistance('FFFFFFFF/10', 'FFFFFFFF/F'), -1);
});

test('the time line loses no mark, and stays inside the window', () => {
  for (let round = 0; round < 200; round++) {
    const window = { from: now - 1 - random(35 * 86_400) * 1000, to: now };
    const range = rangeAround(window, now - random(40 * 86_400) * 1000, 2 ** random(32)) ?? window;
    const isInside = (time) => time >= range.from && time <= range.to;
    assert.ok(range.from >= window.from && range.to <= window.to);
    const marks = Array.from({ length: 300 }, () => ({ time: range.from - 50 + random(Math.ceil(range.to - range.from) + 100) }));
    const groups = clusters(
      marks.sort((one, other) => one.time - other.time),
      range,
      20,
    );
    assert.ok(groups.length <= 21);
    assert.deepEqual(
      groups.flat(),
      marks.filter(({ time }) => isInside(time)),
    );
    const { times } = ticks(range, 6);
    assert.ok(times.length <= 7 && times.every(isInside), JSON.stringify(range));
  }
  assert.deepEqual(ticks({ from: now - DAY, to: now }, 3).times.map(localText), ['2026-12-26 00:00:00 UTC+1', '2026-12-26 12:00:00 UTC+1']);
});

test('a refresh keeps the older commits only if none is missing in between', () => {
  const page = (more_commits, ...lsns) => ({ earliest_lsn: '0/2', more_commits, notable_commits: lsns.map((lsn) => ({ before_lsn: `0/${lsn}` })) });
  assert.deepEqual(withOlderCommits(page(true, 5, 4), page(false, 4, 3, 2, 1)), page(false, 5, 4, 3, 2));
  assert.deepEqual(withOlderCommits(page(true, 9, 8), page(false, 4, 3)), page(true, 9, 8));
});

const database = (id, parent_id = null, name = id) => ({ id, name, parent_id, parent: parent_id });
const outline = (rows) => rows.map(({ name, depth }) => '-'.repeat(depth) + name).join(' ');

test('branches stand below their parents', () => {
  const all = [database('a', 'z'), database('b'), database('c', 'a'), database('d', 'elsewhere'), database('z')];
  assert.equal(outline(nested(all)), 'b d z -a --c');
  assert.equal(outline(familyOf(all, all[2])), 'z -a --c');
  assert.equal(outline(familyOf([], all[1])), 'b');
});

test('a new database with the name of a deleted parent does not get its branches', () => {
  const all = [database('new', null, 'app'), database('one', 'app'), database('two', 'app')];
  assert.equal(outline(familyOf(all, all[0])), 'app');
  assert.equal(outline(familyOf(all, all[1])), 'app -one -two');
  assert.equal(familyOf(all, all[1])[0].database, undefined);
});

test('a large tree is shortened, but keeps the path to the open database and to each match', () => {
  const all = [database('app'), ...Array.from({ length: 500 }, (_, i) => database(`pr${i}`, 'app')), database('fix', 'pr400')];
  const family = familyOf(all, all[0]);
  const { shown, hidden } = shortened(family, { search: '', limit: 3, always: 'fix' });
  assert.deepEqual([outline(shown), hidden], ['app -pr0 -pr1 -pr400 --fix', 497]);
  assert.equal(outline(shortened(family, { search: 'FIX', limit: 3, always: 'app' }).shown), 'app -pr400 --fix');
});

test('a preview is a branch with a generated name and a short life', () => {
  const preview = { name: previewName('x'.repeat(63)), parent: 'app', created_at: '2026-12-26T14:00:00Z', expires_at: '2026-12-26T15:00:00Z' };
  assert.equal(preview.name.length, 63);
  assert.ok(isPreview(preview));
  for (const change of [{ expires_at: null }, { expires_at: '2026-12-27T14:00:00Z' }, { name: 'preview' }, { parent: null }]) {
    assert.ok(!isPreview({ ...preview, ...change }));
  }
});

test('a restore undoes the commits after its moment, except those that are undone already', () => {
  const commit = (lsn, time, undone = false) => ({ before_lsn: lsn, at: new Date(time).toISOString(), undone });
  const commits = [commit('1/10', 4000), commit('0/F0', 3000, true), commit('0/A0', 2000), commit('0/90', 1000)];
  const undone = (moment) => commitsAfter(commits, moment).map((one) => one.before_lsn);
  assert.deepEqual(undone({ at: '0/A0', time: 2000 }), ['1/10', '0/A0']);
  assert.deepEqual(undone({ at: 'release', time: 2000 }), ['1/10']);
  assert.deepEqual(undone(NOW), []);
});
