// The dates of a spreadsheet's cells. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contentOf } from './csv/cells.js';
import { dateReadings, hasShortYear, readDate } from './csv/dates.js';

let state = Number(BigInt.asUintN(30, BigInt(process.env.SEED))) + 1;
function random(below) {
  state = (state * 48271) % 2147483647;
  return state % below;
}
const pick = (choices) => choices[random(choices.length)];

test('a date with the name of its month has one reading', () => {
  for (const [date, ...cells] of [
    ['2026-03-14', '14 Mar 2026', '14-Mar-26', '14-MAR-2026', '14/Mar/26', '14MAR2026', '14 March 2026', '14 March, 2026', '14th of March 2026'],
    ['2026-03-14', 'Mar 14, 2026', 'Mar. 14 2026', 'March 14th, 2026', 'Mar-14-26', 'Saturday, March 14, 2026', '2026-Mar-14', '2026 March 14'],
    ['2026-03-14', '14 марта 2026', '14 марта 2026 г.', '14 мар. 2026\u202fг.', '14.мар.26', '«14» Марта 2026 года', 'суббота, 14 марта 2026 г.'],
    ['2026-03-14', '14. März 2026', '14. Mrz. 26', 'Samstag, 14. März 2026', '14 mars 2026', 'samedi 14 mars 2026'],
    ['2026-09-01', '1 Sept 2026', '1st Sep. 2026', '01\u00a0сент.\u00a02026', '1-го сентября 2026г', '1  СЕН  26'],
    ['2026-03-14 14:05', '14 Mar 2026 14:05', 'Mar 14, 2026, 2:05 PM', 'March 14, 2026 at 2:05\u202fp.m.', '14 марта 2026 г. в 14:05'],
    ['2026-03-14 00:00', '14 Mar 2026 12 AM', '14-Mar-26 0:00'],
    ['2026-03-14 12:05:07.5', '14-MAR-26 12.05.07.5 PM', '14MAR2026:12:05:07,5'],
    ['2026-03-14 14:05:07+03:00', '14/Mar/2026:14:05:07 +0300', '14 Mar 2026 14:05:07 UTC+3', 'Sat Mar 14 2026 14:05:07 GMT+0300 (Moscow Standard Time)'],
    ['2026-03-14 14:05:07+00:00', 'Sat, 14 Mar 2026 14:05:07 GMT', 'Sat Mar 14 14:05:07 UTC 2026', '2026-03-14T14:05:07Z'],
  ]) {
    for (const cell of cells) {
      assert.deepEqual(dateReadings(cell), { dmy: date, mdy: date }, cell);
      assert.equal(contentOf(cell).kind, 'date', cell);
    }
  }
});

test('what lacks a part, or is not in the calendar, is no date', () => {
  const incomplete = ['Mar-26', '14-Mar', 'March 2026', 'Mar 2026', 'май 2026', '14 Mar 10:05', '14 Mar 10:05:00', 'Mar 14 10:05:00', '14 Mar 202'];
  const impossible = ['31 Apr 2026', '29 Feb 2026', '29-Feb-1900', '0 Mar 2026', '2026-02-30', '31/06/2026', '1 Jan 0000'];
  const words = ['14 jui 2026', '14 Ma 2026', '14 ма 2026', '14 Marks 2026', '3 mayors 20', '12 Main 14', '14 Mar 2026 or later', '1 Mar 2026 - 2 Mar 2026'];
  for (const cell of [...incomplete, ...impossible, ...words]) {
    assert.deepEqual(dateReadings(cell), { dmy: undefined, mdy: undefined }, cell);
  }
});

test('a wrong time or the name of a zone is left to PostgreSQL, but the order of day and month is not', () => {
  for (const time of ['25:00', '10:61', '13:00 PM', '10:00 IST', '10:00 Europe/Berlin', '10:00 - 11:00']) {
    assert.equal(readDate(`01/02/2026 ${time}`, 'dmy'), `2026-02-01 ${time}`);
    assert.equal(contentOf(`1 Feb 2026 ${time}`).kind, 'text', time);
  }
});

test('the user decides what the cell leaves open', () => {
  assert.deepEqual(dateReadings('01/02/26 3:04 pm'), { dmy: '2026-02-01 15:04', mdy: '2026-01-02 15:04' });
  assert.deepEqual(dateReadings('01.02.2026 г.'), { dmy: '2026-02-01', mdy: undefined });
  const yearFirst = ['26-Mar-14', '26/03/14', 'Mar 14, 26', '14 Mar 2026', '14/03/2026'].map((cell) => readDate(cell, 'ymd'));
  assert.deepEqual(yearFirst, ['2026-03-14', '2026-03-14', '2026-03-14', '2026-03-14', undefined]);
  const years = (firstYear) => ['26', '27', '69', '70'].map((year) => readDate(`1-Jan-${year}`, 'dmy', firstYear).slice(0, 4)).join(' ');
  assert.deepEqual([undefined, 1927, 2000].map(years), ['2026 2027 2069 1970', '2026 1927 1969 1970', '2026 2027 2069 2070']);
  assert.deepEqual(['14-Mar-26', '1/2/26', '14 Mar 2026', '2026-03-14', 'text'].map(hasShortYear), [true, true, false, false, false]);
});

test(`random moments come back as Intl has written them, with seed ${process.env.SEED}`, () => {
  const formats = ['en-US', 'en-GB', 'en-AU', 'en-IN', 'ru-RU', 'fr-FR'].flatMap((locale) =>
    ['medium', 'long', 'full'].flatMap((dateStyle) =>
      [undefined, 'short', 'medium'].map((timeStyle) => ({
        format: new Intl.DateTimeFormat(locale, { dateStyle, timeStyle, timeZone: 'UTC' }),
        length: { short: 16, medium: 19 }[timeStyle] ?? 10,
      })),
    ),
  );
  for (let round = 0; round < 5000; round++) {
    const moment = new Date(Date.UTC(1900, 0, 1 + random(200 * 365), 0, 0, random(86_400)));
    const { format, length } = pick(formats);
    const written = format.format(moment);
    const cell = pick([written, written.toUpperCase(), written.toLowerCase(), written.replaceAll(' ', '\u00a0')]);
    const date = moment.toISOString().replace('T', ' ').slice(0, length);
    assert.deepEqual(dateReadings(cell), { dmy: date, mdy: date }, cell);
  }
});

test(`a random day is read only if the calendar has it, with seed ${process.env.SEED}`, () => {
  const names = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
  for (let round = 0; round < 5000; round++) {
    const [year, month, day] = [pick([1900, 2000, 1600 + random(800)]), random(12), pick([random(40), 28 + random(4)])];
    const moment = new Date(Date.UTC(year, month, day));
    const cell = pick([`${day}-${names[month]}-${year}`, `${names[month]} ${day}, ${year}`, `${day}.${month + 1}.${year}`, `${year}/${month + 1}/${day}`]);
    assert.equal(readDate(cell, 'dmy'), moment.getUTCMonth() === month ? moment.toISOString().slice(0, 10) : undefined, cell);
  }
});
