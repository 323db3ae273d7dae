// Reads dates and times as spreadsheets and people write them, in English, German, French and Russian.

/** @typedef {[year: string, month: string, day: string]} Day */

/**
 * A date as it is written, before the order of its numbers and the century are known.
 *
 * @typedef {object} WrittenDate
 * @property {Record<string, Day | undefined>} days what it means in each order: "dmy", "mdy" and "ymd"
 * @property {string} time the rest of the cell
 */

/** A year of two digits is one of the hundred years from this one on, as in PostgreSQL. */
export const FIRST_YEAR = 1970;

/** No date is longer, so a long text need not be searched. */
const MAX_LENGTH = 100;

const MONTH_NAMES = [
  'january januar janvier январь января',
  'february februar février февраль февраля',
  'march märz mrz mars март марта',
  'april avril апрель апреля',
  'may mai май мая',
  'june juni juin июнь июня',
  'july juli juillet июль июля',
  'august août август августа',
  'september septembre сентябрь сентября',
  'october oktober octobre октябрь октября',
  'november novembre ноябрь ноября',
  'december dezember décembre декабрь декабря',
];

/** The month of each name, and of each abbreviation of at least three letters. */
const MONTHS = new Map(
  MONTH_NAMES.flatMap((names, i) =>
    names.split(' ').flatMap((name) => Array.from(name.slice(2), (_, more) => /** @type {const} */ ([name.slice(0, 3 + more), String(i + 1)]))),
  ),
);
MONTHS.delete('jui'); // juin or juillet

const WEEKDAY =
  /^(?:(?:mon|tues?|wed(?:nes)?|thu(?:rs?)?|fri|sat(?:ur)?|sun)(?:day)?|(?:mon|diens|donners|frei|sams|sonn)tag|mittwoch|(?:lun|mar|mercre|jeu|vendre|same)di|dimanche|понедельник|вторник|среда|четверг|пятница|суббота|воскресенье|пн|вт|ср|чт|пт|сб|вс)\.?,?\s+/i;

/** Most texts do not begin like a date. */
const START = new RegExp(`${WEEKDAY.source}|^(?:«?\\d\\d?\\D|\\d{4}\\D|${[...MONTHS.keys()].join('|')})`, 'i');

const DAY = '«?(?<day>\\d\\d?)»?(?:st|nd|rd|th|er|-?го|-?е)?';
const MONTH = '(?<month>\\p{L}{3,9})\\.?';
const YEAR = '(?<year>\\d{4}|\\d\\d)(?: ?(?:года|г\\.?))?';
const GAP = '(?:[-/]|[.,]? ?)';

/** Logs put a colon between the year and the time. After two digits it would turn the hour of "14 Mar 10:05:00" into a year. */
const REST = '(?:(?:T|,? (?:at |um |à |в |- )?|(?<=\\d{4}):)(?<time>\\d\\d?(?::\\d\\d|\\.\\d\\d\\.\\d\\d| ?[ap]\\.?m).*))?';

/** @param {string} date */
const form = (date) => new RegExp(`^${date}${REST}$`, 'iu');

const YEAR_LAST = form(`(?<first>\\d\\d?)(?<gap>[-/.])(?<second>\\d\\d?)\\k<gap>${YEAR}`);
const YEAR_FIRST = form('(?<year>\\d{4})[-/.](?<month>\\d\\d?)[-/.](?<day>\\d\\d?)');
const DAY_AND_NAME = form(`${DAY}(?: of)?${GAP}${MONTH}${GAP}${YEAR}`);

const OTHER_NAMED_FORMS = [
  form(`${MONTH}${GAP}${DAY}(?:[-/., ]|, )${YEAR}`),
  form(`(?<year>\\d{4})${GAP}${MONTH}${GAP}${DAY}`),
  // The form of the program "date": Sat Mar 14 10:05:00 UTC 2026.
  new RegExp(`^${MONTH} ${DAY} (?<time>\\d\\d:\\d\\d:\\d\\d(?: \\S+)?) (?<year>\\d{4})$`, 'iu'),
];

const TIME = /^(\d\d?)(?:[:.](\d\d)(?:[:.](\d\d)(?:[.,](\d+))?)?)?(?: ?([ap])\.?m\b\.?)? ?(.*)$/i;

/** JavaScript writes the name of the zone in parentheses after the offset. */
const OFFSET = /^(?:Z|UTC|GMT|(?:UTC|GMT)? ?([+-])(\d\d?)(?::?(\d\d))?)(?: \(.*\))?$/i;

const VALID_TIME = /^ (?:(?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d+)?)?|24:00(?::00)?)([+-](?:0\d|1[0-5]):[0-5]\d)?$/;

/** @param {Day} day @param {string} [time] @returns {WrittenDate} */
const inAnyOrder = (day, time = '') => ({ days: { dmy: day, mdy: day, ymd: day }, time });

/** @param {string} cell @returns {WrittenDate | undefined} */
function parse(cell) {
  if (cell.length > MAX_LENGTH || !START.test(cell) || !/\d\d/.test(cell)) {
    return undefined;
  }
  const text = cell.replace(/\s+/g, ' ').replace(WEEKDAY, '');
  const iso = YEAR_FIRST.exec(text)?.groups;
  return iso ? inAnyOrder([iso.year, iso.month, iso.day], iso.time) : (parseNumbers(text) ?? parseNamed(text));
}

/** @param {string} text @returns {WrittenDate | undefined} */
function parseNumbers(text) {
  const { first, gap, second, year, time = '' } = YEAR_LAST.exec(text)?.groups ?? {};
  if (!year) {
    return undefined;
  }
  // No country writes the month first with dots.
  return { days: { dmy: [year, second, first], mdy: gap === '.' ? undefined : [year, first, second], ymd: [first, second, year] }, time };
}

/** @param {string} text @returns {WrittenDate | undefined} */
function parseNamed(text) {
  for (const pattern of [DAY_AND_NAME, ...OTHER_NAMED_FORMS]) {
    const { year, month: name = '', day, time } = pattern.exec(text)?.groups ?? {};
    const month = MONTHS.get(name.toLowerCase());
    if (month) {
      const date = inAnyOrder([year, month, day], time);
      if (pattern === DAY_AND_NAME && year.length === 2) {
        date.days.ymd = [day, month, year];
      }
      return date;
    }
  }
  return undefined;
}

/** @param {string} number */
const twoDigits = (number) => number.padStart(2, '0');

/** @param {Day} day @param {number} firstYear @returns {string | undefined} undefined if the calendar has no such day */
function isoDay([yearText, month, day], firstYear) {
  const year = yearText.length === 2 ? firstYear + ((Number(yearText) + 100 - (firstYear % 100)) % 100) : Number(yearText);
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  const days = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][Number(month) - 1];
  const exists = yearText.length > 1 && year > 0 && day.length <= 2 && Number(day) >= 1 && Number(day) <= days;
  return exists ? `${String(year).padStart(4, '0')}-${twoDigits(month)}-${twoDigits(day)}` : undefined;
}

/**
 * An offset is rewritten, because PostgreSQL reads UTC+3 as three hours west. The name of a zone stays as it is.
 *
 * @param {string} zone
 */
function isoZone(zone) {
  const offset = OFFSET.exec(zone);
  const [, sign = '+', hours = '0', minutes = '00'] = offset ?? [];
  return offset ? `${sign}${twoDigits(hours)}:${minutes}` : zone && ` ${zone}`;
}

/** @param {string} time @returns {string} empty, or a space and the time; one that is not understood stays as it is */
function isoTime(time) {
  const [, hour, minute = '00', second, fraction, half, zone] = TIME.exec(time) ?? [];
  if (!hour || (half && Number(hour) > 12)) {
    return time && ` ${time}`;
  }
  const hours = half ? String((Number(hour) % 12) + (/p/i.test(half) ? 12 : 0)) : hour;
  return ` ${twoDigits(hours)}:${minute}${second ? `:${second}` : ''}${fraction ? `.${fraction}` : ''}${isoZone(zone)}`;
}

/** @param {WrittenDate | undefined} date @param {string} order @param {number} firstYear */
function isoDate(date, order, firstYear) {
  const day = date?.days[order] && isoDay(date.days[order], firstYear);
  return day && day + isoTime(date.time);
}

/**
 * @param {string} cell
 * @param {string} order "dmy", "mdy" or "ymd"; it matters only if the cell does not show its order
 * @param {number} [firstYear] see {@link FIRST_YEAR}
 * @returns {string | undefined} the date in the form of ISO 8601, which PostgreSQL reads under any setting
 */
export function readDate(cell, order, firstYear = FIRST_YEAR) {
  return isoDate(parse(cell), order, firstYear);
}

/**
 * The readings with the day first and with the month first. A year of two digits comes first only if the user says so.
 *
 * @param {string} cell
 * @param {number} [firstYear]
 * @returns {import('./cells.js').Readings}
 */
export function dateReadings(cell, firstYear = FIRST_YEAR) {
  const date = parse(cell);
  const dmy = isoDate(date, 'dmy', firstYear);
  return { dmy, mdy: date?.days.mdy === date?.days.dmy ? dmy : isoDate(date, 'mdy', firstYear) };
}

/** @param {string} cell */
export function hasShortYear(cell) {
  return parse(cell)?.days.dmy?.[0].length === 2;
}

/**
 * @param {string} date a result of {@link readDate}
 * @returns {string[]} the types that hold all of it; none if its time is wrong, or if its zone has a name, which can be ambiguous
 */
export function typesOfDate(date) {
  if (date.length === 10) {
    return ['date', 'timestamp'];
  }
  const time = VALID_TIME.exec(date.slice(10));
  return time ? [time[1] ? 'timestamptz' : 'timestamp'] : [];
}
