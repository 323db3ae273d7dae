// Decides which value an import stores for a cell. It does itself what PostgreSQL would cut or round in silence, so that the dialog can show it.

import { numberReadings, truthOf, valuesOf } from './cells.js';
import { withoutApostrophe } from './csv.js';
import { dateReadings, readDate } from './dates.js';
import { FileProblem } from './spreadsheet.js';

/**
 * The column of the table that a column of the file goes to.
 *
 * @typedef {{name: string, category: string, type: string}} Target  category is pg_type.typcategory
 */

/**
 * @typedef {object} Conventions
 * @property {string} number empty if it is not known
 * @property {string} date empty if it is not known
 * @property {number} [firstYear]
 * @property {boolean} [removesApostrophes] that an export has added
 * @property {boolean} [keepsBlankRows]
 */

/** A date or a time as PostgreSQL writes it. */
const ISO = /^\d{4,}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:[+-]\d\d(?::\d\d){0,2})?)?(?: BC)?$/;

/** Rounds half away from zero, as PostgreSQL does. @param {string} number @param {number} scale */
function rounded(number, scale) {
  const [, sign, whole, fraction = ''] = /^(-?)(\d*)\.(\d+)$/.exec(number) ?? [];
  if (!/[1-9]/.test(fraction.slice(scale))) {
    return number;
  }
  const digits = String(BigInt(`0${whole}${fraction.slice(0, scale)}`) + BigInt(fraction[scale] >= '5')).padStart(scale + 1, '0');
  return scale === 0 ? sign + digits : `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** @param {string} number @param {string} type */
function storedNumber(number, type) {
  const plain = number.replace(/^\+/, '').replace(/^(-?)0+(?=\d)/, '$1');
  const scale = /^numeric\(\d+,(\d+)\)$/.exec(type)?.[1];
  return /^(smallint|integer|bigint)$/.test(type) ? plain.replace(/\.0+$/, '') : scale ? rounded(plain, Number(scale)) : plain;
}

/** A date has no time, and a timestamp has no offset. @param {string} date @param {string} type */
function storedDate(date, type) {
  if (type === 'date') {
    return ISO.test(date) ? date.replace(/ \d\S*/, '') : date;
  }
  return /^timestamp$|^timestamp.* without/.test(type) && ISO.test(date) ? date.replace(/( [\d:.]+)[+-][\d:]+/, '$1') : date;
}

/**
 * @param {string} written
 * @param {Target} target
 * @param {Conventions} conventions
 * @param {number} line
 * @param {boolean} [isExport] then spaces and empty texts are values, as in an enum, JSON or XML
 * @returns {string | null} what is not understood stays as it is, and PostgreSQL decides about it
 */
export function valueFor(written, { name, category, type }, conventions, line, isExport = false) {
  const cell = conventions.removesApostrophes ? withoutApostrophe(written) : written;
  if (category === 'S' || (isExport && !['N', 'D', 'B'].includes(category))) {
    return cell;
  }
  const text = cell.trim();
  if (!text) {
    return null;
  }
  if (category !== 'N' && category !== 'D') {
    return (category === 'B' && !/^(true|false)$/i.test(text) && truthOf(text)) || text;
  }
  if (category === 'D' && ISO.test(text)) {
    return storedDate(text, type);
  }
  const kind = category === 'N' ? 'number' : 'date';
  const readings = kind === 'number' ? numberReadings(text) : dateReadings(text, conventions.firstYear);
  const values = valuesOf(readings);
  const convention = conventions[kind];
  const chosen = convention === 'ymd' ? readDate(text, convention, conventions.firstYear) : readings[convention];
  const value = !convention && values.length === 1 ? values[0] : chosen;
  if (value === undefined && values.length > 0) {
    throw new FileProblem(kind === 'number' ? 'csv_which_number' : 'csv_which_date', { line, column: name, value: text });
  }
  return value === undefined ? text : kind === 'number' ? storedNumber(value, type) : storedDate(value, type);
}
