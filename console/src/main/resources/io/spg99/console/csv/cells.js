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
 * @property {Readings} readings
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
  return cell === 't' || cell === 'f' ? cell : TRUTH.get(cell.toLowerCase());
}

/** @param {Readings} readings @returns {string[]} the different values among them */
export function valuesOf(readings) {
  const [one, other] = Object.values(readings);
  return /** @type {string[]} */ ((one === other ? [one] : [one, other]).filter(Boolean));
}

/** Whether it is a number or a date, which a column name rarely is. @param {string | null} cell */
export function looksLikeData(cell) {
  return [numberReadings, dateReadings].some((read) => valuesOf(read(cell?.trim() ?? '')).length > 0);
}

/** @param {string} cell not empty @returns {Content} */
export function contentOf(cell) {
  if (/^-?(0|[1-9]\d{0,17})$/.test(cell)) {
    return { kind: 'number', types: ['bigint', 'numeric'], readings: {} };
  }
  const number = numberReadings(cell);
  if (number.point || number.comma) {
    const sign = NUMBER_OR_CODE.test(cell) ? 'doubt' : GROUPED_NUMBER.test(cell) ? 'proof' : undefined;
    // A leading zero or plus belongs to a postal code or a phone number, and a number would lose it.
    return { kind: 'number', types: /^(\+|-?0\d|\d+e\d)/i.test(cell) ? [] : ['numeric'], readings: number, sign };
  }
  const date = dateReadings(cell);
  const moment = date.dmy ?? date.mdy;
  const types = moment ? typesOfDate(moment) : [];
  if (types.length > 0) {
    return { kind: 'date', types, readings: date, sign: DATE_OR_VERSION.test(cell) ? 'doubt' : 'proof' };
  }
  // A date with a time that only PostgreSQL can read still shows the order of day and month.
  return truthOf(cell) ? { kind: 'truth', types: ['boolean'], readings: {}, sign: cell === 'f' ? 'doubt' : 'proof' } : { kind: 'text', types, readings: date };
}
