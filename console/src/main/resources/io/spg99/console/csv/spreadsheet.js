// Reads CSV as spreadsheets save it: finds the encoding and the delimiter, and splits the records.

import { looksLikeData } from './cells.js';

/** @typedef {{line: number, cells: (string | null)[]}} CsvRecord  a cell is null if it is empty and has no quotes */

export const ENCODINGS = ['utf-8', 'windows-1251', 'windows-1252', 'utf-16le', 'utf-16be'];

/** If several fit equally well, the first wins: a comma is more often a part of a value than the others. */
export const DELIMITERS = ['\t', ';', ',', '|'];

/** The delimiter and the header are found in this many records. */
const SAMPLE = 50;

/** Excel reads such a first line as the name of the delimiter. */
const SEP_LINE = /^"?sep=(.)"?[^\S\r\n]*(?:\r\n?|\n)/i;

/** What is wrong with a file, as the name of a text and its parts. */
export class FileProblem extends Error {
  /** @param {string} word @param {Record<string, unknown>} [parts] */
  constructor(word, parts = {}) {
    super(`${word} ${JSON.stringify(parts)}`);
    this.word = word;
    this.parts = parts;
  }
}

/** @param {Uint8Array} bytes @returns {string} one of {@link ENCODINGS} */
export function findEncoding(bytes) {
  const start = String.fromCharCode(...bytes.subarray(0, 4));
  if (start === 'PK\x03\x04' || start === '\xd0\xcf\x11\xe0') {
    throw new FileProblem('csv_workbook');
  }
  const zeros = [0, 0];
  bytes.subarray(0, 4096).forEach((byte, i) => (zeros[i % 2] += Number(byte === 0)));
  if (start.startsWith('\xff\xfe') || start.startsWith('\xfe\xff')) {
    return start[0] === '\xff' ? 'utf-16le' : 'utf-16be';
  }
  if (Math.max(...zeros) > Math.min(bytes.length, 4096) / 32) {
    return zeros[1] > zeros[0] ? 'utf-16le' : 'utf-16be';
  }
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return 'utf-8';
  } catch {
    return isMostlyUtf8(bytes) ? 'utf-8' : codePage(bytes);
  }
}

/** A damaged UTF-8 file is reported as such, instead of being read as something else. @param {Uint8Array} bytes */
function isMostlyUtf8(bytes) {
  const letters = new TextDecoder().decode(bytes.subarray(0, 1 << 20)).replace(/[\0-\x7f]+/g, '');
  return letters.replaceAll('\ufffd', '').length > letters.length / 2;
}

/** Cyrillic words consist of bytes above 127. Western words have such bytes among ASCII letters. @param {Uint8Array} bytes */
function codePage(bytes) {
  const isAsciiLetter = (/** @type {number} */ byte) => (byte | 32) >= 97 && (byte | 32) <= 122;
  let cyrillic = 0;
  for (let i = 0; i < bytes.length; i++) {
    if (bytes[i] >= 0xc0) {
      cyrillic += isAsciiLetter(bytes[i - 1]) || isAsciiLetter(bytes[i + 1]) ? -1 : Number(bytes[i + 1] >= 0xc0);
    }
  }
  return cyrillic > 0 ? 'windows-1251' : 'windows-1252';
}

/** @param {Uint8Array} bytes @param {string} encoding @returns {string} without a byte order mark */
export function decode(bytes, encoding) {
  try {
    // DOS programs end a file with Ctrl-Z.
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.endsWith('\x1a') ? text.slice(0, -1) : text;
  } catch {
    const text = new TextDecoder(encoding).decode(bytes);
    throw new FileProblem('csv_bad_encoding', { encoding, line: 1 + lineBreaks(text.slice(0, text.indexOf('\ufffd'))) });
  }
}

/** @param {string} text */
function lineBreaks(text) {
  return text.match(/\r\n?|\n/g)?.length ?? 0;
}

/** @param {CsvRecord} record */
export const isBlank = ({ cells }) => !cells.some((cell) => cell?.trim());

/**
 * The records, each with the line in which it begins.
 *
 * @param {string} text
 * @param {string} delimiter
 * @param {boolean} [withBlank] also those without content
 * @returns {Generator<CsvRecord>}
 */
export function* records(text, delimiter, withBlank = false) {
  let at = SEP_LINE.exec(text)?.[0].length ?? 0;
  let line = at > 0 ? 2 : 1;
  const endsCell = () => at >= text.length || text[at] === delimiter || text[at] === '\n' || text[at] === '\r';

  /** @param {number} open where its quote is @param {number} column */
  const quotedCell = (open, column) => {
    let close = text.indexOf('"', open + 1);
    while (close >= 0 && text[close + 1] === '"') {
      close = text.indexOf('"', close + 2);
    }
    for (at = close + 1; text[at] === ' '; ) {
      at++;
    }
    if (close < 0 || !endsCell()) {
      throw new FileProblem('csv_bad_quote', { line, column });
    }
    const cell = text.slice(open + 1, close).replaceAll('""', '"');
    line += lineBreaks(cell);
    return cell;
  };

  /** @param {number} column */
  const cell = (column) => {
    const start = at;
    while (text[at] === ' ') {
      at++;
    }
    if (text[at] === '"') {
      return quotedCell(at, column);
    }
    while (!endsCell()) {
      at++;
    }
    return text.slice(start, at) || null;
  };

  while (at < text.length) {
    /** @type {CsvRecord} */
    const record = { line, cells: [] };
    do {
      record.cells.push(cell(record.cells.length + 1));
    } while (text[at++] === delimiter);
    at += Number(text[at - 1] === '\r' && text[at] === '\n');
    line++;
    if (withBlank || !isBlank(record)) {
      yield record;
    }
  }
}

/** The first records, up to one that cannot be read. @param {string} text @param {string} delimiter @param {boolean} [withBlank] */
export function sample(text, delimiter, withBlank = false) {
  /** @type {CsvRecord[]} */
  const found = [];
  try {
    for (const record of records(text, delimiter, withBlank)) {
      if (found.push(record) === SAMPLE) {
        break;
      }
    }
  } catch {
    // Another delimiter may fit. If none does, reading the whole file reports the problem.
  }
  return found;
}

/** The delimiter with which the most records have the same number of cells. @param {string} text */
export function findDelimiter(text) {
  const named = SEP_LINE.exec(text)?.[1];
  if (named) {
    return named;
  }
  const scores = DELIMITERS.map((delimiter) => {
    const found = sample(text, delimiter);
    const wide = found.filter(({ cells }) => cells.length > 1);
    // One name above rows of data is the header of one column, whose values contain this character.
    if (wide.length === 0 || (wide[0] !== found[0] && (wide.length === 1 || wide[0].cells.some(looksLikeData)))) {
      return 0;
    }
    return Math.max(...wide.map(({ cells }) => wide.filter((other) => other.cells.length === cells.length).length));
  });
  return DELIMITERS[scores.indexOf(Math.max(...scores))];
}
