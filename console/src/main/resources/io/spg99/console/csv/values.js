// Decides which value an import stores for a cell.

import { numberReadings, truthOf, withoutCurrency } from './cells.js';
import { withoutApostrophe } from './csv.js';
import { dateReadings, readDate } from './dates.js';
import { ISO, storedDate, storedNumber, storedText } from './rounding.js';
import { FileProblem } from './spreadsheet.js';

/**
 * The column of the table that a column of the file goes to, and how that is read.
 *
 * @typedef {object} Target
 * @property {string} name
 * @property {string} category pg_type.typcategory
 * @property {string} type no domain
 * @property {string} convention "point" or "comma" for numbers, "dmy", "mdy" or "ymd" for dates; empty if it is not known
 * @property {boolean} [hasOneCurrency]
 * @property {string[] | null} [choices] of an enum
 */

/** @typedef {{firstYear?: number, apostrophes?: string, blank?: string, isExport?: boolean}} Options  apply to the whole file */

/** @param {string} written @param {Target} target @param {Options} options @param {number} line @returns {string | null} what is not understood is left to PostgreSQL */
export function valueFor(written, { name, category, type, convention, hasOneCurrency, choices }, { firstYear, apostrophes, isExport = false }, line) {
  const cell = apostrophes === 'remove' ? withoutApostrophe(written) : written;
  if (category === 'S') {
    return storedText(cell, type);
  }
  const text = cell.trim();
  if (category !== 'N' && category !== 'D') {
    // An export has these spaces and empty texts because they are values, as in an enum or XML.
    const isExact = category === 'E' ? choices?.includes(cell) !== false : !cell || /^(json|xml|"char")$/.test(type);
    return isExport && isExact ? cell : (category === 'B' && !/^(true|false)$/i.test(text) && truthOf(text)) || text || null;
  }
  if (!text || (category === 'D' && ISO.test(text))) {
    return text ? storedDate(text, type) : null;
  }
  const readings = category === 'D' ? dateReadings(text, firstYear) : numberReadings(hasOneCurrency && type !== 'money' ? withoutCurrency(text) : text);
  const [one, other] = Object.values(readings);
  const only = one && other && one !== other ? undefined : (one ?? other);
  const value = convention === 'ymd' ? readDate(text, convention, firstYear) : convention ? readings[convention] : only;
  if (value === undefined && (one || other)) {
    throw new FileProblem('csv_other_form', { line, column: name, value: text });
  }
  return category === 'D' ? storedDate(value ?? text, type) : value === undefined ? text : storedNumber(value, type, isExport);
}
