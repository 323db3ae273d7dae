// Finds out how a CSV file is laid out: whether it has the form of an export, and which line has the column names.

import { contentOf } from './cells.js';
import { withoutApostrophe, withQuotes } from './csv.js';
import { DELIMITERS, findFormat, readRecords } from './spreadsheet.js';

/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */
/** @typedef {import('./spreadsheet.js').Format} Format */

/**
 * @typedef {object} Layout
 * @property {number} headerLine 0 if the file begins with data
 * @property {boolean} [mayBeExport] whether it is written as an export is, which some spreadsheets also do
 * @property {'delimiter' | 'header'} [doubt] what the user has to say
 */

/** @typedef {Format & Layout} Sheet */

/** The layout is found in this many records. */
const SAMPLE = 50;

/** @param {string} name */
export const loosely = (name) => name.toLowerCase().replace(/[\s_-]+/g, '');

/** In a file that was typed as "a, b", the space belongs to the delimiter. @param {(string | null)[]} header */
const isPadded = (header) => header.length > 1 && header.slice(1).every((cell) => cell?.startsWith(' '));

/** The first records, up to one that cannot be read. The reading of the whole file reports that one. @param {Format} format */
async function sample(format) {
  /** @type {CsvRecord[]} */
  const found = [];
  const enough = new AbortController();
  await readRecords(format, (record) => (found.length < SAMPLE ? found.push(record) : enough.abort()), enough.signal).catch(() => {});
  return found;
}

/**
 * @param {Blob} file
 * @param {string} encoding
 * @param {string[]} names of the columns of the table that the file goes to
 * @param {string} [chosen] the user's delimiter
 * @returns {Promise<Sheet>}
 */
export async function findSheet(file, encoding, names, chosen = '') {
  const { head, ...guessed } = await findFormat(file, encoding);
  const asExport = { file, encoding, delimiter: ',', newline: '\n' };
  const exported = await sample(asExport);
  const first = exported[0]?.cells ?? [null];
  const written = exported.map(({ cells }) => `${cells.map(withQuotes).join(',')}\r\n`).join('');
  const isEven = first.every(Boolean) && exported.every(({ cells }) => cells.length === first.length);
  if (encoding === 'utf-8' && (chosen || ',') === ',' && isEven && head.startsWith(written.slice(0, head.length))) {
    if (first.every((cell) => names.includes(withoutApostrophe(cell ?? '')))) {
      return { ...asExport, headerLine: 1, mayBeExport: true };
    }
    // An export leaves bars and spaces without quotes, so a|b and "a, b" look like one.
    if (!(first.length === 1 ? first[0]?.includes('|') : isPadded(first))) {
      return { ...asExport, ...findHeader(exported, names), mayBeExport: true };
    }
  }
  const format = { ...guessed, delimiter: chosen || guessed.delimiter || ',' };
  const found = await sample(format);
  const sheet = { ...format, ...findHeader(found, names) };
  // The library finds no delimiter in a short file with a title, and prefers one that is frequent inside the values.
  if (!chosen && (!guessed.delimiter || found[0]?.cells.length === 1)) {
    const splits = await Promise.all(DELIMITERS.map((delimiter) => sample({ ...format, delimiter })));
    if (splits.some((records) => records.slice(0, guessed.delimiter ? 1 : SAMPLE).some(({ cells }) => cells.length > 1))) {
      return { ...sheet, doubt: 'delimiter' };
    }
  }
  const header = found.find(({ line }) => line === sheet.headerLine);
  return { ...sheet, isPadded: DELIMITERS.includes(sheet.delimiter) && isPadded(header?.cells ?? []) };
}

/** @param {string} cell */
const kindOf = (cell) => (/^(19|20)\d\d$/.test(cell) ? 'year' : contentOf(cell).kind);

/**
 * The column names can be below a title. They can be numbers or dates if the values below them are not.
 *
 * @param {CsvRecord[]} records
 * @param {string[]} names of the table's columns
 * @returns {Layout}
 */
function findHeader(records, names) {
  const rows = records.map(({ line, cells }) => ({ line, cells: cells.map((cell) => cell?.trim() ?? '') })).filter(({ cells }) => cells.some(Boolean));
  const filled = rows.map(({ cells }) => cells.filter(Boolean));
  const half = Math.max(...filled.map(({ length }) => length)) / 2;
  const known = new Set(names.map(loosely));
  /** @param {number} i */
  const isHeader = (i) =>
    filled[i].filter((cell) => known.has(loosely(cell))).length > half ||
    rows[i].cells.every((cell, column) => {
      const below = rows.slice(i + 1).flatMap(({ cells }) => (cells[column] ? kindOf(cells[column]) : []));
      return !cell || ['text', 'truth'].includes(kindOf(cell)) || (below.length > 0 && !below.includes(kindOf(cell)));
    });
  const header = rows.length > 0 ? [filled.findIndex(({ length }) => length > half), 0].find(isHeader) : undefined;
  // A table's own names would have been recognized. For a new one, region,1,2 can be names or data.
  return header === undefined ? { headerLine: 0, doubt: names.length === 0 && rows.length > 0 ? 'header' : undefined } : { headerLine: rows[header].line };
}
