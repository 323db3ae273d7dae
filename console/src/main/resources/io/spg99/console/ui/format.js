// Numbers and times as people read them, in their language.

import { serverTime } from '../api/api.js';
import { localText } from '../api/local-time.js';
import { language, t } from './words.js';

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [
  ['year', 31536000],
  ['month', 2592000],
  ['day', 86400],
  ['hour', 3600],
  ['minute', 60],
];

/**
 * @param {string | null | undefined} time
 * @returns {string} like "5 minutes ago"
 */
export function ago(time) {
  if (!time) {
    return t('not_yet');
  }
  const seconds = (Date.parse(time) - serverTime()) / 1000;
  const words = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
  for (const [unit, size] of UNITS) {
    if (Math.abs(seconds) >= size) {
      // An expiry that was just set to 7 days must not be shown as 6 days.
      return words.format(seconds > 0 ? Math.round(seconds / size) : Math.trunc(seconds / size), unit);
    }
  }
  // A time that is a few seconds ahead comes from a difference of the clocks.
  return words.format(seconds > 5 ? Math.trunc(seconds) : Math.min(0, Math.trunc(seconds)), 'second');
}

/**
 * @param {string | null | undefined} time
 * @returns {string} date and time of day
 */
export function moment(time) {
  return time ? localText(Date.parse(time)) : '';
}

/**
 * @param {number | null | undefined} bytes
 * @returns {string} like "1.2 GiB". The units are binary, as those of the sizes L1 to L5 are.
 */
export function size(bytes) {
  if (bytes === null || bytes === undefined) {
    return '–';
  }
  const units = t('size_units').split(' ');
  // The next unit begins at 1000, so that three digits are enough.
  const power = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log2(Math.max(1, bytes) / 999.5) / 10) + 1));
  return `${new Intl.NumberFormat(language, { maximumSignificantDigits: 3 }).format(bytes / 1024 ** power)} ${units[power]}`;
}

/** @param {number} value */
export function count(value) {
  return new Intl.NumberFormat(language).format(value);
}

/**
 * @param {number} value
 * @returns {string} like "12.5 ms"; long ones in seconds
 */
export function milliseconds(value) {
  // The browser's own short name of a second is "sec", but all other texts have "s".
  const [short, long] = t('time_units').split(' ');
  const digits = new Intl.NumberFormat(language, { maximumSignificantDigits: 3 });
  return value < 999.5 ? `${digits.format(value)} ${short}` : `${digits.format(value / 1000)} ${long}`;
}

/** @type {Record<string, string>} */
const DURATION_UNITS = { d: 'day', h: 'hour', m: 'minute', s: 'second' };

/** @param {string} setting like `7d` or `1h30m` @returns {string} like "7 days"; empty if it has no unit */
export function duration(setting) {
  return [...setting.matchAll(/(\d+)([dhms])/g)]
    .map(([, amount, unit]) => Number(amount).toLocaleString(language, { style: 'unit', unit: DURATION_UNITS[unit], unitDisplay: 'long' }))
    .join(' ');
}
