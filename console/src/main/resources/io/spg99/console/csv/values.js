// Decides which value an import stores for a cell.

import { numberReadings, truthOf, valuesOf } from './cells.js';
import { withoutApostrophe } from './csv.js';
import { dateReadings, readDate } from './dates.js';
import { ISO, storedDate, storedNumber, storedText } from './rounding.js';
import { FileProblem } from './spreadsheet.js';

/**
 * The column of the table that a column of the file goes to.
 *
 * @typedef {{name: string, category: string, type: string}} Target  category is pg_type.typcategory, and type is no domain
 */

/**
 * @typedef {object} Conventions
 * @property {string} number empty if it is not known
 * @property {string} date empty if it is not known
 * @property {number} [firstYear]
 * @property {boolean} [removesApostrophes] that an export has added
 * @property {boolean} [keepsBlankRows]
 */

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
    return storedText(cell, type);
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
  return kind === 'date' ? storedDate(value ?? text, type) : value === undefined ? text : storedNumber(value, type, isExport);
}
