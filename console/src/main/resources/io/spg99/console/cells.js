// Turns numbers, dates and truth values, as spreadsheets write them, into text that PostgreSQL reads.

import { dateReadings, typesOfDate } from './dates.js';

/**
 * The ways to read a cell, by convention: "point" and "comma" for a number, "dmy" and "mdy" for a date.
 *
 * @typedef {Record<string, string | undefined>} Readings
 */

/** @typedef {'number' | 'date' | 'truth'} Kind */

/** @typedef {{kind: Kind | 'text', types: string[], readings: Readings}} Content  types are those that hold all of the cell, the narrowest first */

/** @param {string} decimal @param {string} group */
function numberPattern(decimal, group) {
  return new RegExp(`^([+-]?)(\\d*|[1-9]\\d{0,2}(?:[${group}\\s'’]\\d{3})+)(?:[${decimal}](\\d+))?(e[+-]?\\d+)?$`, 'i');
}

const POINT = numberPattern('.', ',');
const COMMA = numberPattern(',', '.');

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
  return TRUTH.get(cell.toLowerCase());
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
    // A leading zero or plus belongs to a postal code or a phone number, and a number would lose it.
    return { kind: 'number', types: /^(\+|-?0\d|\d+e\d)/i.test(cell) ? [] : ['numeric'], readings: number };
  }
  const date = dateReadings(cell);
  const moment = date.dmy ?? date.mdy;
  const types = moment ? typesOfDate(moment) : [];
  if (types.length > 0) {
    return { kind: 'date', types, readings: date };
  }
  // A date with a time that only PostgreSQL can read still shows the order of day and month.
  return truthOf(cell) ? { kind: 'truth', types: ['boolean'], readings: {} } : { kind: 'text', types, readings: date };
}
