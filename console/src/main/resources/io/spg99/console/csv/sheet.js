// Finds out how a CSV file is laid out: whether it has the form of an export, and what the user must say about it.

import { contentOf } from './cells.js';
import { withoutApostrophe, withQuotes } from './csv.js';
import { DELIMITERS, findFormat, readRecords } from './spreadsheet.js';

/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */
/** @typedef {import('./spreadsheet.js').Format} Format */

/**
 * @typedef {object} Layout
 * @property {CsvRecord[]} first the first records, among which the user can choose the header
 * @property {number} headerLine 0 if the file begins with data
 * @property {boolean} [mayBeExport] whether it is written as an export is, which some spreadsheets also do
 * @property {'delimiter' | 'header'} [doubt] what the user has to say
 */

/** @typedef {Format & Layout} Sheet */

/** The layout is found in this many records. */
const SAMPLE = 100;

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
  const asExport = { file, encoding, delimiter: ',', newline: '\n', mayBeExport: true };
  const exported = await sample(asExport);
  const first = exported[0]?.cells ?? [null];
  const written = exported.map(({ cells }) => `${cells.map(withQuotes).join(',')}\r\n`).join('');
  const isEven = first.every(Boolean) && exported.every(({ cells }) => cells.length === first.length);
  if (encoding === 'utf-8' && (chosen || ',') === ',' && isEven && head.startsWith(written.slice(0, head.length))) {
    if (first.every((cell) => names.includes(withoutApostrophe(cell ?? '')))) {
      return { ...asExport, first: exported, headerLine: 1 };
    }
    // An export leaves bars and spaces without quotes, so a|b and "a, b" look like one.
    if (!(first.length === 1 ? first[0]?.includes('|') : isPadded(first))) {
      return withFirstRow(asExport, exported, names);
    }
  }
  const format = { ...guessed, delimiter: chosen || guessed.delimiter || ',' };
  const found = await sample(format);
  const sheet = withFirstRow(format, found, names);
  // The library finds no delimiter in a short file with a title, and prefers one that is frequent inside the values.
  if (!chosen && (!guessed.delimiter || found[0]?.cells.length === 1)) {
    const splits = await Promise.all(DELIMITERS.map((delimiter) => sample({ ...format, delimiter })));
    if (splits.some((records) => records.slice(0, guessed.delimiter ? 1 : SAMPLE).some(({ cells }) => cells.length > 1))) {
      return { ...sheet, doubt: 'delimiter' };
    }
  }
  return sheet;
}

/**
 * Takes the first row as the header. The user is asked if that row can be a title or data.
 *
 * @param {Format} format
 * @param {CsvRecord[]} records
 * @param {string[]} names of the table's columns
 */
function withFirstRow(format, records, names) {
  const first = records.filter(({ cells }) => cells.some((cell) => cell?.trim()));
  const header = first[0]?.cells.map((cell) => cell?.trim() ?? '') ?? [];
  const isKnown = (/** @type {string} */ cell) => names.some((name) => loosely(name) === loosely(cell));
  /** @param {string} cell @param {number} i */
  const isName = (cell, i) => (cell ? isKnown(cell) || contentOf(cell).kind === 'text' : !first.some(({ cells }) => cells[i]?.trim()));
  const isTitle = header.length === 1 && first.some(({ cells }) => cells.length > 1);
  const isHeader = !isTitle && header.every(isName) && (names.length === 0 || header.some(isKnown));
  const sheet = withHeader({ ...format, first, headerLine: 0 }, first[0]?.line ?? 0);
  return isHeader || first.length === 0 ? sheet : { ...sheet, doubt: /** @type {const} */ ('header') };
}

/** @param {Sheet} sheet @param {number} headerLine @returns {Sheet} */
export function withHeader(sheet, headerLine) {
  const header = sheet.first.find(({ line }) => line === headerLine)?.cells ?? [];
  const doubt = sheet.doubt === 'header' ? undefined : sheet.doubt;
  return { ...sheet, headerLine, doubt, isPadded: !sheet.mayBeExport && DELIMITERS.includes(sheet.delimiter) && isPadded(header) };
}
