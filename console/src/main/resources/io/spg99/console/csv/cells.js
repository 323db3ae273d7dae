// Turns numbers, dates and truth values, as spreadsheets write them, into text that PostgreSQL reads.

import { dateReadings, typesOfDate } from './dates.js';

/**
 * The ways to read a cell, by convention: "point" and "comma" for a number, "dmy" and "mdy" for a date.
 *
 * @typedef {Record<string, string | undefined>} Readings
 */

/** @typedef {'number' | 'date' | 'truth'} Kind */

/**
 * @typedef {object} Content
 * @property {Kind | 'text'} kind
 * @property {string[]} types that hold all of the cell, the narrowest first
 * @property {string} [shows] the only convention in which it can be read; "number" or "date" if it has two readings
 * @property {string} [currency]
 * @property {RegExp} [form] matches cells with the same content
 * @property {'doubt' | 'proof'} [sign] a doubt keeps the column text, unless another cell is a proof of its kind
 */

/** @param {string} decimal @param {string} group */
function numberPattern(decimal, group) {
  return new RegExp(`^([+-]?)(\\d*|[1-9]\\d{0,2}(?:[${group}\\s'’]\\d{3})+)(?:[${decimal}](\\d+))?(e[+-]?\\d+)?$`, 'i');
}

const POINT = numberPattern('.', ',');
const COMMA = numberPattern(',', '.');

/** Also an address, a version, a phone number or a list: 10.100.200.250, 1.100.200, 555 123 456, 101,102,103. */
const NUMBER_OR_CODE = /^(?:\d{1,3}(?:\.\d{3}){2,}|\d{3}(?:\D\d{3}){2,})$/;

/** Only a number has a minus, a fraction after groups of thousands, or a short first group. */
const GROUPED_NUMBER = /^(?:-|\d\d?\D\d{3}(?!\d)|\d+(\D)\d{3}.*(?!\1)[.,]\d)/;

/** Also a version: 1.2.10. */
const DATE_OR_VERSION = /^[1-9]\d?[-.][1-9]\d?[-.][1-9]\d$/;

const TRUTH = new Map([
  ...['true', 'истина', 'да', 'wahr', 'vrai', 'verdadero'].map((word) => /** @type {const} */ ([word, 'true'])),
  ...['false', 'ложь', 'нет', 'falsch', 'faux', 'falso'].map((word) => /** @type {const} */ ([word, 'false'])),
]);

/** The digits stay text, so that no precision is lost. @param {string} cell @returns {Readings} */
export function numberReadings(cell) {
  const [point, comma] = [POINT, COMMA].map((pattern) => {
    const [, sign, whole, fraction, exponent = ''] = pattern.exec(cell.replace('\u2212', '-')) ?? [];
    return whole || fraction ? `${sign}${whole.replace(/\D/g, '')}${fraction ? `.${fraction}` : ''}${exponent}` : undefined;
  });
  return { point, comma };
}

/** @param {string} cell @returns {string | undefined} */
export function truthOf(cell) {
  // PostgreSQL writes t and f. As capital letters they are more often codes.
  return cell === 't' || cell === 'f' ? cell : cell.length < 10 ? TRUTH.get(cell.toLowerCase()) : undefined;
}

/** @param {string} cell such as -$5 or 5,00 € */
export const withoutCurrency = (cell) => cell.replace(/^(-?)\p{Sc}\s?|\s?\p{Sc}$/u, '$1');

/** @param {Readings} readings @param {Kind} kind */
function shownBy(readings, kind) {
  const [one, other] = Object.keys(readings);
  return readings[one] === readings[other] ? undefined : !readings[other] ? one : !readings[one] ? other : kind;
}

/** The 29th of February needs a closer look. */
const ISO_DAY = '^[1-9]\\d{3}-(?!02-29|02-3|(?:0[469]|11)-31)(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\\d|3[01])';
const ISO_TIME = '[ T](?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d+)?';

/** Most cells of a large file have one of these forms, which need no closer look. @type {Content[]} */
const USUAL = [
  { form: /^-?(?:0|[1-9]\d{0,17})$/, kind: 'number', types: ['bigint', 'numeric'] },
  { form: /^-?(?![1-9]\d{0,2}\.\d{3}$)(?:0|[1-9]\d*)\.\d+$/, kind: 'number', types: ['numeric'], shows: 'point' },
  { form: new RegExp(`${ISO_DAY}$`), kind: 'date', types: ['date', 'timestamp'], sign: 'proof' },
  { form: new RegExp(`${ISO_DAY}${ISO_TIME}$`), kind: 'date', types: ['timestamp'], sign: 'proof' },
  { form: new RegExp(`${ISO_DAY}${ISO_TIME}(?:Z|[+-](?:0\\d|1[0-5])(?::[0-5]\\d)?)$`), kind: 'date', types: ['timestamptz'], sign: 'proof' },
  { form: /^(?:t|true|false|TRUE|FALSE)$/, kind: 'truth', types: ['boolean'], sign: 'proof' },
];

/** @param {string} cell not empty @returns {Content} */
export function contentOf(cell) {
  return USUAL.find(({ form }) => form?.test(cell)) ?? (/^[-+\u2212.,\d\p{Sc}]/u.test(cell) ? asNumber(cell) : undefined) ?? asOther(cell);
}

/** @param {string} cell @returns {Content | undefined} */
function asNumber(cell) {
  const digits = withoutCurrency(cell);
  const number = numberReadings(digits);
  const sign = NUMBER_OR_CODE.test(cell) ? 'doubt' : GROUPED_NUMBER.test(cell) ? 'proof' : undefined;
  // A leading zero or plus belongs to a postal code or a phone number, and a number would lose it.
  const types = /^(\+|-?0\d|\d+e\d)/i.test(digits) ? [] : ['numeric'];
  return number.point || number.comma ? { kind: 'number', types, sign, shows: shownBy(number, 'number'), currency: /\p{Sc}/u.exec(cell)?.[0] } : undefined;
}

/** @param {string} cell @returns {Content} */
function asOther(cell) {
  const date = dateReadings(cell);
  const moment = date.dmy ?? date.mdy;
  if (moment) {
    // A date with a time that only PostgreSQL can read still shows the order of day and month.
    const types = typesOfDate(moment);
    return { kind: types.length > 0 ? 'date' : 'text', types, sign: DATE_OR_VERSION.test(cell) ? 'doubt' : 'proof', shows: shownBy(date, 'date') };
  }
  return truthOf(cell) ? { kind: 'truth', types: ['boolean'], sign: cell === 'f' ? 'doubt' : 'proof' } : { kind: 'text', types: [] };
}
