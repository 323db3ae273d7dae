// Surveys a spreadsheet's CSV, and prepares it for the API's import, which takes only the format of COPY.

import { ColumnSurvey } from './column-survey.js';
import { field, withoutApostrophe, withQuotes } from './csv.js';
import { isTotal, NO_REPAIRS } from './misfits.js';
import { unchangedValues } from './rounding.js';
import { FileProblem, readRecords } from './spreadsheet.js';
import { valueFor } from './values.js';

/** @typedef {import('./sheet.js').Sheet} Sheet */
/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */
/** @typedef {import('./spreadsheet.js').Shortcut} Shortcut */
/** @typedef {import('./misfits.js').Repairs} Repairs */

/**
 * @typedef {object} Survey
 * @property {string[]} names has an empty one for a column that has data but no name
 * @property {ColumnSurvey[]} columns
 * @property {number} rows how many with content are imported
 * @property {{count: number, firstLine: number, hasText: boolean}} blank the rows without content
 * @property {boolean} hasApostrophes such as an export puts before a text that looks like a formula
 * @property {boolean} hasFormulas without such an apostrophe
 * @property {boolean} isExport whether it has the form of one
 * @property {number} leftOut how many rows the repairs leave out
 * @property {CsvRecord} [total] a row at the end that is labelled as a total
 */

/**
 * What the user has decided about a file. It has a target for each column that is imported.
 *
 * @typedef {{sheet: Sheet, targets: (import('./values.js').Target | undefined)[], options: import('./values.js').Options, repairs: Repairs}} Reading
 */

/** @typedef {{count: number, first: Map<string, {line: number, value: string | null}>}} Changes  a column's values that differ from their cells */

/** The dialog lists this many different changed values of a column. */
export const MAX_CHANGES = 100;

/** These are the limits of PostgreSQL and of the API. */
const [MAX_COLUMNS, MAX_BODY_LENGTH] = [1600, 2 ** 30];

/** A total can have this many rows of notes below it. */
const NOTES = 3;

/** @param {CsvRecord} record */
const isBlank = ({ cells }) => !cells.some((cell) => cell?.trim());

/**
 * Reads the header and the rows. A line with nothing in it is a row only in a file of one column, where it means NULL.
 *
 * @param {Sheet} sheet
 * @param {(record: CsvRecord, width: number) => void} take
 * @param {AbortSignal} [signal]
 * @param {Shortcut} [shortcut]
 */
function readSheet(sheet, take, signal, shortcut) {
  let width = 0;
  /** @param {CsvRecord} record */
  const takeRow = (record) => {
    const { line, cells } = record;
    if (line >= sheet.headerLine && (cells.length > 1 || width === 1 || cells[0] === '' || (line === sheet.headerLine ? cells[0] : cells[0]?.trim()))) {
      width ||= cells.length;
      take(record, width);
    }
  };
  return readRecords(sheet, takeRow, signal, shortcut);
}

/** Reads the whole file once. @param {Sheet} sheet @param {Repairs} [repairs] @param {AbortSignal} [signal] @returns {Promise<Survey>} */
export async function survey(sheet, repairs = NO_REPAIRS, signal = undefined) {
  const isExport = !!sheet.mayBeExport && sheet.headerLine === 1;
  const blank = { count: 0, firstLine: 0, hasText: false };
  /** @type {Survey} */
  const found = { names: [], columns: [], rows: 0, leftOut: 0, blank, hasApostrophes: false, hasFormulas: false, isExport, total: undefined };
  let belowTotal = 0;
  /** @param {CsvRecord} record @param {number} width */
  const take = (record, width) => {
    const { line, cells } = record;
    const filled = cells.findLastIndex((cell) => (isExport ? cell !== null : cell?.trim())) + 1;
    if (filled > width) {
      throw new FileProblem('csv_other_width', { line, cells: cells.length, count: width });
    }
    if (filled > MAX_COLUMNS) {
      throw new FileProblem('csv_too_wide', { line, count: MAX_COLUMNS });
    }
    while (found.columns.length < filled) {
      found.columns.push(new ColumnSurvey());
    }
    const isHeader = line === sheet.headerLine;
    const kept = isHeader ? cells : repairs.apply(record);
    for (let i = 0; kept && i < filled; i++) {
      const cell = kept[i];
      if (cell) {
        found.hasApostrophes ||= withoutApostrophe(cell) !== cell;
        found.hasFormulas ||= cell[0] === '=' || cell[0] === '+' || cell[0] === '@';
      }
      found.columns[i].hasEmptyText ||= isExport && cell === '';
      found.columns[i].add((!isHeader && cell?.trim()) || '', record);
    }
    if (isHeader) {
      found.names = cells.map((cell) => cell ?? '');
    } else if (isBlank(record)) {
      blank.count++;
      blank.firstLine ||= line;
      blank.hasText ||= filled > 0 || cells.includes('');
    } else {
      found[kept ? 'rows' : 'leftOut']++;
      belowTotal = isTotal(record) ? 0 : belowTotal + 1;
      found.total = belowTotal === 0 ? record : belowTotal > NOTES ? undefined : found.total;
    }
  };
  await readSheet(sheet, take, signal);
  if (found.rows + found.leftOut + blank.count === 0) {
    throw new FileProblem('csv_empty');
  }
  return { ...found, names: found.columns.map((_, i) => found.names[i] ?? '') };
}

/**
 * @param {Reading} reading
 * @param {(row: string, line: number) => void} take is given each row in the format of COPY
 * @param {(column: number, line: number, cell: string, value: string | null) => void} onChange is told each value that differs from its cell
 * @param {AbortSignal} [signal]
 * @param {Shortcut} [shortcut]
 */
function convert({ sheet, targets, options, repairs }, take, onChange, signal, shortcut) {
  const used = targets.flatMap((target, i) => (target ? [{ target, i, unchanged: new RegExp(`^${unchangedValues(target)}$`) }] : []));
  /** @param {CsvRecord} record */
  const takeRow = (record) => {
    const { line, cells } = record;
    const kept = line !== sheet.headerLine && (options.blank === 'keep' || !isBlank(record)) && repairs.apply(record);
    if (!kept) {
      return;
    }
    const fields = used.map(({ target, i, unchanged }) => {
      const [written, cell] = [cells[i] ?? null, kept[i] ?? null];
      if (cell !== null && unchanged.test(cell)) {
        return cell;
      }
      const value = cell === null ? null : valueFor(cell, target, options, line);
      if (written !== null && written !== value) {
        onChange(i, line, written, value);
      }
      return withQuotes(value);
    });
    take(`${fields.join(',')}\n`, line);
  };
  return readSheet(sheet, takeRow, signal, shortcut);
}

/** A text on one line. An apostrophe in front or a space at its end might be removed, and a backslash might end the COPY. */
const PLAIN_TEXT = /(?!"?['\\])(?:"[^"\r\n]*(?:""[^"\r\n]*){0,100}"|[^",\r\n]*)(?<! "?)/.source;

/** A browser cannot compile the pattern of a very wide row. */
const MAX_PLAIN_COLUMNS = 100;

/**
 * Passes on the rows that COPY can read as they are written, which is much faster than converting them.
 *
 * @param {Reading} reading
 * @param {(rows: string) => void} take
 * @returns {Shortcut | undefined}
 */
function passPlainRows({ sheet, targets, repairs }, take) {
  const cells = targets.flatMap((target) => (!target ? [] : target.category === 'S' ? PLAIN_TEXT : `(?:${unchangedValues(target)})?`));
  const isSplitAlike = sheet.delimiter === ',' && sheet.newline === '\n' && !sheet.isPadded;
  if (!isSplitAlike || !repairs.isEmpty || cells.length < targets.length || cells.length > MAX_PLAIN_COLUMNS) {
    return undefined;
  }
  // The user decides about a row without content.
  const row = new RegExp(`(?=.*?[^\\s,"])${cells.join(',')}\\r?\\n`, 'y');
  return (text, line) => {
    let end = 0;
    while (line > Math.max(1, sheet.headerLine) && row.test(text)) {
      end = row.lastIndex;
    }
    take(text.slice(0, end).replaceAll('\r', ''));
    return text.slice(0, end);
  };
}

/** The browser keeps large blobs on disk, so the page holds only a piece of the text. @param {(add: (text: string) => void) => Promise<void>} write */
async function blobOf(write) {
  /** @type {Blob[]} */
  const parts = [];
  let [piece, length] = ['', 0];
  await write((text) => {
    piece += text;
    length += text.length;
    if (length > MAX_BODY_LENGTH) {
      throw new FileProblem('csv_too_large');
    }
    if (piece.length > 2 ** 18) {
      parts.push(new Blob([piece]));
      piece = '';
    }
  });
  return new Blob([...parts, piece], { type: 'text/csv' });
}

/** @param {Reading} reading @param {AbortSignal} [signal] @returns {Promise<{rows: Blob, changes: Changes[]}>} without the header, whose names can still change */
export async function prepare(reading, signal) {
  /** @type {Changes[]} */
  const changes = reading.targets.map(() => ({ count: 0, first: new Map() }));
  /** @type {Parameters<typeof convert>[2]} */
  const onChange = (column, line, cell, value) => {
    const { first } = changes[column];
    changes[column].count++;
    if (first.size < MAX_CHANGES && !first.has(cell)) {
      first.set(cell, { line, value });
    }
  };
  return { rows: await blobOf((add) => convert(reading, add, onChange, signal, passPlainRows(reading, add))), changes };
}

/** Reads the file again to find the line that COPY has named. COPY also counts the header. @param {Reading} reading @param {number} named */
export async function lineInFile(reading, named) {
  let [counted, found] = [1, 0];
  const done = new AbortController();
  /** @param {string} row @param {number} line */
  const take = (row, line) => {
    found = counted < named ? line : found;
    counted += row.split('\n').length - 1;
    return counted >= named && done.abort();
  };
  await convert(reading, take, () => {}, done.signal).catch(() => {});
  return counted >= named ? found : 0;
}

/** Lists every value that differs from its cell, as a CSV file. @param {Reading} reading @param {string[]} headings of the line, column, cell and value */
export function listChanges(reading, headings) {
  return blobOf((add) => {
    const addLine = (/** @type {(string | null)[]} */ values) => add(`${values.map((value) => field(value, false)).join(',')}\r\n`);
    /** @type {Parameters<typeof convert>[2]} */
    const onChange = (column, line, cell, value) => addLine([String(line), reading.targets[column]?.name ?? '', cell, value]);
    addLine(headings);
    return convert(reading, () => {}, onChange);
  });
}
