// Finds out how a CSV file is laid out: whether it has the form of an export, and which line has the column names.

import { contentOf, looksLikeData } from './cells.js';
import { withoutApostrophe, withQuotes } from './csv.js';
import { DELIMITERS, findDelimiter, sample } from './spreadsheet.js';

/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */

/**
 * @typedef {object} Sheet
 * @property {string} text
 * @property {string} delimiter
 * @property {number} headerLine 0 if the file begins with data
 * @property {boolean} [isExport] whether it is written exactly as an export is, so that each space and each empty row counts
 * @property {boolean} [mayBeExport] whether it is one if its first line is the header
 */

/** @param {string} name */
export const loosely = (name) => name.toLowerCase().replace(/[\s_-]+/g, '');

/**
 * @param {string} text
 * @param {string[]} names of the columns of the table that the file goes to
 * @param {boolean} isPlainUtf8 whether the file has no other encoding and no byte order mark
 * @returns {Sheet}
 */
export function findSheet(text, names, isPlainUtf8) {
  const found = sample(text, ',', true);
  const header = found[0]?.cells ?? [];
  const isWrittenAlike =
    isPlainUtf8 &&
    header.length > 0 &&
    header.every(Boolean) &&
    found.every(({ cells }) => cells.length === header.length) &&
    text.startsWith(found.map(({ cells }) => `${cells.map(withQuotes).join(',')}\r\n`).join(''));
  if (isWrittenAlike && header.every((cell) => names.includes(withoutApostrophe(cell ?? '')))) {
    return { text, delimiter: ',', headerLine: 1, isExport: true, mayBeExport: true };
  }
  // An export leaves bars and spaces without quotes, so a|b and "a, b" look like one.
  if (isWrittenAlike && !(header.length === 1 ? header[0]?.includes('|') : isPadded(header))) {
    const hasNames = findHeader(text, ',', names) === 1 || differsFromData(found, () => true) || (names.length === 0 && numbersColumns(found));
    return { text, delimiter: ',', headerLine: hasNames ? 1 : 0, isExport: hasNames, mayBeExport: true };
  }
  const splitsNames = (/** @type {string} */ one) =>
    sample(text, one).some(({ cells }) => cells.length > 1 && cells.every((cell) => names.some((name) => loosely(name) === loosely(cell ?? ''))));
  const delimiter = DELIMITERS.find(splitsNames) ?? findDelimiter(text);
  return { text, delimiter, headerLine: findHeader(text, delimiter, names) };
}

/** In a file that was typed as "a, b", the space belongs to the delimiter. @param {(string | null)[]} header */
export function isPadded(header) {
  return header.length > 1 && header.slice(1).every((cell) => cell?.startsWith(' '));
}

/** @param {string} cell */
const kindOf = (cell) => (/^(19|20)\d\d$/.test(cell) ? 'year' : contentOf(cell).kind);

/**
 * Whether the first record has a cell of another kind than all values below it, as a year above amounts.
 *
 * @param {CsvRecord[]} found
 * @param {(kind: string) => boolean} counts whether a cell of this kind is looked at
 */
function differsFromData([first, ...below], counts) {
  return first.cells.some((cell, i) => {
    const kind = cell?.trim() && kindOf(cell.trim());
    const kinds = below.flatMap(({ cells }) => cells[i]?.trim() || []).map(kindOf);
    return kind && counts(kind) && kinds.length > 0 && !kinds.includes(kind);
  });
}

/** Whether the numbers of the first record count from 0 or 1, as in region,1,2, and no other record repeats them. @param {CsvRecord[]} found */
function numbersColumns(found) {
  const [first, ...below] = found.map(({ cells }) => cells.filter(looksLikeData));
  const start = first[0] === '0' ? 0 : 1;
  return first.length > 1 && first.every((cell, i) => cell === String(start + i)) && !below.some((numbers) => String(numbers) === String(first));
}

/**
 * Finds the column names, which can be below a title.
 *
 * @param {string} text
 * @param {string} delimiter
 * @param {string[]} [names] of the table's columns
 * @returns {number} their line; 0 if the file begins with data
 */
export function findHeader(text, delimiter, names = []) {
  const found = sample(text, delimiter);
  const filled = found.map(({ cells }) => cells.flatMap((cell) => cell?.trim() || []));
  const half = Math.max(...filled.map(({ length }) => length)) / 2;
  const known = new Set(names.map(loosely));
  const full = filled.findIndex(({ length }) => length > half);
  /** @param {number} i */
  const isHeader = (i) => {
    const data = filled[i].filter(looksLikeData);
    return (
      data.length === 0 ||
      filled[i].filter((cell) => known.has(loosely(cell))).length > half ||
      (data.every((cell) => kindOf(cell) === 'year') && differsFromData(found.slice(i), (kind) => kind === 'year'))
    );
  };
  return full < 0 ? 0 : (found[[full, 0].find(isHeader) ?? -1]?.line ?? 0);
}
