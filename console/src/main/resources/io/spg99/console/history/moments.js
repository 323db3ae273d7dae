// Reads moments as people type them, and writes them in UTC.

import { DAY, HOUR, localOffset, MINUTE } from '../api/local-time.js';

/**
 * A point in a database's history.
 *
 * @typedef {object} Moment
 * @property {string} at as the API takes it: `now`, a time in UTC, an LSN, or the name of a restore point
 * @property {number} [time] in milliseconds since 1970; an LSN has one only if it belongs to a known event
 */

/** @type {Moment} */
export const NOW = { at: 'now' };

/** @type {[RegExp, number][]} */
const UNITS = [
  [/^(s|secs?|seconds?|с|сек|секунд[аыу]?)$/, 1000],
  [/^(m|mins?|minutes?|м|мин|минут[аыу]?)$/, MINUTE],
  [/^(h|hrs?|hours?|ч|час|часа|часов)$/, HOUR],
  [/^(d|days?|д|дн|день|дня|дней)$/, DAY],
  [/^(w|weeks?|нед|недел[иьюя])$/, 7 * DAY],
];

/** A period may have these too. A moment may not, because their length varies. @type {[RegExp, number][]} */
const PERIOD_UNITS = [...UNITS, [/^(mos?|mons?|months?|мес|месяц(а|ев)?)$/, 30 * DAY], [/^(y|yrs?|years?|года?|лет)$/, 365 * DAY]];

/** @type {Record<string, number>} */
const DAYS = { yesterday: -1, today: 0, tomorrow: 1, вчера: -1, сегодня: 0, завтра: 1 };

const LSN = /^[\da-f]{1,8}\/[\da-f]{1,8}$/i;
const AMOUNT = /(\d{1,6}(?:[.,]\d+)?) ?(\p{L}+) ?/guy;
const DATE = String.raw`(?<year>\d{4})-(?<month>\d\d?)-(?<day>\d\d?)|(?<dotted>\d\d?\.\d\d?\.\d{4})|(?<word>${Object.keys(DAYS).join('|')})`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?(?: ?(?<half>[ap])m\b)?`;
const TIME = new RegExp(`^(?:${DATE})?(?:(?:^|,? |t)${CLOCK})? ?(?<zone>[a-z+-].*)?$`);

/** @param {string} text */
export function isLsn(text) {
  return LSN.test(text);
}

/** @param {number} time @returns {Required<Moment>} */
export function momentAt(time) {
  return { at: new Date(time).toISOString(), time };
}

/**
 * Reads `now`, an LSN, `2h ago` or a time. A time without a zone is local, and one without a date is the latest such time.
 *
 * @param {string} typed
 * @param {number} now
 * @returns {Moment | undefined} undefined if the text is none of these
 */
export function parseMoment(typed, now) {
  const text = normalized(typed);
  if (['', 'now', 'сейчас'].includes(text)) {
    return NOW;
  }
  if (isLsn(text)) {
    return { at: text.toUpperCase().replace(/\b0+\B/g, '') };
  }
  const span = parseSpan(/^(.+) (?:ago|назад)$/.exec(text)?.[1] ?? '', UNITS);
  return span === undefined ? parseTime(text, now, -1) : momentAt(Math.floor((now - span) / 1000) * 1000);
}

/**
 * Reads `7d`, `in 2 hours` or a time. A time without a date is the next such time.
 *
 * @param {string} typed
 * @param {number} now
 * @returns {Required<Moment> | null | undefined} null for never; undefined if the text names no time in the future
 */
export function parseExpiry(typed, now) {
  const text = normalized(typed);
  if (['', 'never', 'никогда'].includes(text)) {
    return null;
  }
  const span = parseSpan(text.replace(/^(in|через) /, ''));
  const expiry = span === undefined ? parseTime(text, now, 1) : momentAt(now + span);
  return expiry && !isAmbiguous(typed) && expiry.time > now ? expiry : undefined;
}

/** `1M` is a month in some tools and a minute in others. @param {string} typed */
export function isAmbiguous(typed) {
  return /^\D*\d+ *[MМ]\s*$/.test(typed);
}

/** @param {string} text */
function normalized(text) {
  return text.trim().replace(/\s+/g, ' ').toLowerCase();
}

/** @param {string} text like `1h30m` or `10 minutes` @returns {number | undefined} milliseconds */
export function parseSpan(text, units = PERIOD_UNITS) {
  const parts = [...text.matchAll(AMOUNT)];
  const span = parts.reduce((sum, [, amount, unit]) => sum + Number(amount.replace(',', '.')) * (units.find(([names]) => names.test(unit))?.[1] ?? NaN), 0);
  return text && parts.map(([whole]) => whole).join('') === text && span < 36_500 * DAY ? Math.round(span) : undefined;
}

/**
 * @param {string} text
 * @param {number} now
 * @param {number} direction -1 if a time without a date lies in the past, 1 if it lies in the future
 * @returns {Required<Moment> | undefined}
 */
function parseTime(text, now, direction) {
  const found = TIME.exec(text)?.groups;
  const offsetAt = found && zoneOffset(found.zone);
  if (!found || !offsetAt || !(found.hour || found.year || found.dotted || found.word)) {
    return undefined;
  }
  const { hour = '0', minute = '0', second = '0', fraction = '', half } = found;
  if (Number(hour) > (half ? 12 : 23) || Number(minute) > 59 || Number(second) > 59) {
    return undefined;
  }
  const hours = half ? (Number(hour) % 12) + (half === 'p' ? 12 : 0) : Number(hour);
  const clock = hours * HOUR + Number(minute) * MINUTE + Number(second) * 1000;
  const today = Math.floor((now + offsetAt(now)) / DAY) * DAY;
  const date = found.dotted?.split('.').reverse() ?? (found.year && [found.year, found.month, found.day]);
  const isOtherDay = (today + clock - now - offsetAt(now)) * direction < 0;
  const wall = clock + (date ? startOfDay(date.map(Number)) : today + DAY * (found.word ? DAYS[found.word] : isOtherDay ? direction : 0));
  // Where the clocks change, a time can occur twice or never. This finds the first occurrence.
  const time = Number.isNaN(wall) ? undefined : [wall - DAY, wall + DAY].map((near) => wall - offsetAt(near)).find((one) => one + offsetAt(one) === wall);
  if (time === undefined) {
    return undefined;
  }
  // A Date has milliseconds, but PostgreSQL's commit times have microseconds.
  const at = new Date(time).toISOString().replace('.000', `.${fraction.slice(0, 6).padEnd(3, '0')}`);
  return { at, time: Date.parse(at) };
}

/** @param {number[]} date @returns {number} NaN if there is no such day */
function startOfDay([year, month, day]) {
  const start = new Date(Date.UTC(year, month - 1, day));
  return start.getUTCFullYear() === year && start.getUTCMonth() === month - 1 ? start.getTime() : NaN;
}

/**
 * Abbreviations such as CST are refused, because they name several zones.
 *
 * @param {string | undefined} zone `utc`, an offset, or a name like `europe/berlin`
 * @returns {((time: number) => number) | undefined} like {@link localOffset}
 */
function zoneOffset(zone) {
  if (!zone) {
    return localOffset;
  }
  const fixed = fixedOffset(zone);
  if (fixed !== undefined) {
    return () => fixed;
  }
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone: zone, timeZoneName: 'longOffset' });
    return zone.includes('/') ? (time) => fixedOffset(format.format(time).replace(/.*GMT/, 'gmt')) ?? 0 : undefined;
  } catch {
    return undefined;
  }
}

/** @param {string} zone */
function fixedOffset(zone) {
  const found = /^(?:z|utc|gmt)?(?:([+-])(0?\d|1[0-4])(?::?([0-5]\d))?)?$/.exec(zone);
  return found ? (found[1] === '-' ? -1 : 1) * (Number(found[2] ?? 0) * HOUR + Number(found[3] ?? 0) * MINUTE) : undefined;
}

/** @param {Required<Moment>} moment @returns {string} like `2026-12-26 11:05:00 UTC`, with the fraction of a second that is sent */
export function utcText({ at, time }) {
  return (isLsn(at) ? momentAt(time).at : at).replace('T', ' ').replace(/(\.000)?Z$/, ' UTC');
}
