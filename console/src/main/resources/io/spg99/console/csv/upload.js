// Prepares a spreadsheet's CSV for the API's import, which takes only the format of COPY.

import { ColumnSurvey } from './column-survey.js';
import { csv, withoutApostrophe } from './csv.js';
import { isTotal, NO_REPAIRS } from './misfits.js';
import { isPadded } from './sheet.js';
import { FileProblem, isBlank, records } from './spreadsheet.js';
import { valueFor } from './values.js';

/** @typedef {import('./sheet.js').Sheet} Sheet */
/** @typedef {import('./values.js').Target} Target */
/** @typedef {import('./values.js').Conventions} Conventions */
/** @typedef {import('./misfits.js').Repairs} Repairs */

/**
 * @typedef {object} Survey
 * @property {string[]} names has an empty one for a column that has data but no name
 * @property {ColumnSurvey[]} columns
 * @property {number} rows how many with content are imported
 * @property {{count: number, firstLine: number, hasEmptyText: boolean}} blank the rows without content
 * @property {boolean} hasApostrophes such as an export puts before a text that looks like a formula
 * @property {boolean} isExport
 * @property {number} leftOut how many rows the repairs leave out
 * @property {import('./spreadsheet.js').CsvRecord} [total] a row at the end that is labelled as a total
 */

/**
 * The values of a column that are stored differently from how they are written.
 *
 * @typedef {object} Changes
 * @property {number} count
 * @property {Map<string, {line: number, value: string | null}>} first the first different ones, by how they are written
 */

/** The dialog lists this many different changed values of a column. */
export const MAX_CHANGES = 100;

/** The page can draw itself after this many records. */
const BATCH = 20_000;

/** A total can have this many rows of notes below it. */
const NOTES = 3;

/** @param {AbortSignal | undefined} signal */
async function pause(signal) {
  await new Promise((resolve) => setTimeout(resolve));
  signal?.throwIfAborted();
}

/**
 * The header and the rows. A line with nothing in it is a row only in a file of one column, where it means NULL.
 *
 * @param {Sheet} sheet
 */
function* headerAndRows({ text, delimiter, headerLine }) {
  let width = 0;
  for (const record of records(text, delimiter, true)) {
    const { line, cells } = record;
    if (line >= headerLine && (!isBlank(record) || (line === headerLine && cells[0]) || cells.length > 1 || cells[0] === '' || width === 1)) {
      width ||= cells.length;
      yield record;
    }
  }
}

/**
 * Reads the whole file once.
 *
 * @param {Sheet} sheet
 * @param {Repairs} [repairs]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Survey>}
 */
export async function survey(sheet, repairs = NO_REPAIRS, signal = undefined) {
  const { headerLine, isExport = false } = sheet;
  const blank = { count: 0, firstLine: 0, hasEmptyText: false };
  /** @type {Survey} */
  const found = { names: [], columns: [], rows: 0, leftOut: 0, blank, hasApostrophes: false, isExport };
  let width = 0;
  let belowTotal = 0;
  let read = 0;
  for (const record of headerAndRows(sheet)) {
    if (++read % BATCH === 0) {
      await pause(signal);
    }
    const { line, cells } = record;
    const filled = cells.findLastIndex((cell) => (isExport ? cell !== null : cell?.trim())) + 1;
    if (line === headerLine) {
      found.names = cells.slice(0, filled).map((cell) => (isExport ? withoutApostrophe(cell ?? '') : (cell?.trim() ?? '')));
    }
    width ||= cells.length;
    if (filled > width) {
      throw new FileProblem('csv_too_wide', { line, column: filled, count: width });
    }
    while (found.columns.length < filled) {
      found.columns.push(new ColumnSurvey());
    }
    if (line === headerLine) {
      continue;
    }
    const kept = repairs.apply(record);
    for (let i = 0; kept && i < filled; i++) {
      const cell = kept[i];
      found.columns[i].add(cell?.trim() ?? '', record);
      found.columns[i].hasEmptyText ||= isExport && cell?.trim() === '';
      found.hasApostrophes ||= !!cell && withoutApostrophe(cell) !== cell;
    }
    if (isBlank(record)) {
      blank.count++;
      blank.firstLine ||= line;
      blank.hasEmptyText ||= cells.includes('');
      continue;
    }
    found[kept ? 'rows' : 'leftOut']++;
    if (isTotal(record)) {
      found.total = record;
      belowTotal = 0;
    } else if (++belowTotal > NOTES) {
      found.total = undefined;
    }
  }
  if (found.rows + found.leftOut + blank.count === 0) {
    throw new FileProblem('csv_empty');
  }
  return { ...found, names: found.columns.map((_, i) => found.names[i] ?? '') };
}

/**
 * The conventions that the file shows without doubt.
 *
 * @param {Survey} found
 * @param {(Target | undefined)[]} targets
 * @param {string} delimiter
 * @returns {Conventions}
 */
export function findConventions({ columns }, targets, delimiter) {
  /** @param {string} category @param {string[]} both */
  const shown = (category, both) => both.filter((one) => columns.some((column, i) => targets[i]?.category === category && column.conventions.has(one)));
  const [numbers, dates] = [shown('N', ['point', 'comma']), shown('D', ['dmy', 'mdy'])];
  // A spreadsheet that writes decimal commas does not separate cells with commas, so 1.234 is a fraction there.
  const onlyPoints = delimiter === ',' && numbers.length === 0 && !columns.some((column, i) => targets[i]?.category === 'N' && column.hasComma);
  return { number: numbers.length === 1 ? numbers[0] : onlyPoints ? 'point' : '', date: dates.length === 1 ? dates[0] : '' };
}

/** @param {(string | null)[]} values */
function copyLine(values) {
  return `${values.map((value) => (value === null ? '' : `"${value.replaceAll('"', '""')}"`)).join(',')}\n`;
}

/**
 * What the user has decided about a file.
 *
 * @typedef {[sheet: Sheet, targets: (Target | undefined)[], conventions: Conventions, repairs?: Repairs]} Reading
 *   targets has one for each column of the file; undefined leaves the column out
 */

/**
 * The rows as they are imported.
 *
 * @param {Reading} reading
 * @param {(column: number, line: number, cell: string, value: string | null) => void} onChange is told each value that differs from its cell
 */
function* importedRows([sheet, targets, conventions, repairs = NO_REPAIRS], onChange) {
  const used = targets.flatMap((target, i) => (target ? [{ target, i }] : []));
  let trims = false;
  for (const record of headerAndRows(sheet)) {
    const { line, cells } = record;
    if (line === sheet.headerLine) {
      trims = !sheet.isExport && isPadded(cells);
      continue;
    }
    const kept = (conventions.keepsBlankRows || !isBlank(record)) && repairs.apply(record);
    if (!kept) {
      continue;
    }
    const values = used.map(({ target, i }) => {
      const cell = trims && kept[i] ? kept[i].trim() || null : (kept[i] ?? null);
      const value = cell === null ? null : valueFor(cell, target, conventions, line, sheet.isExport);
      const written = trims && cells[i] ? cells[i].replace(/^ /, '') || null : (cells[i] ?? null);
      if (written !== null && written !== value) {
        onChange(i, line, written, value);
      }
      return value;
    });
    yield { line, values };
  }
}

/**
 * @param {Sheet} sheet
 * @param {(Target | undefined)[]} targets
 * @param {Conventions} conventions
 * @param {Repairs} [repairs]
 * @param {AbortSignal} [signal]
 * @returns {Promise<{body: Blob, lines: number[], changes: Changes[]}>} lines has the file's line for each line that COPY counts
 */
export async function prepare(sheet, targets, conventions, repairs = NO_REPAIRS, signal = undefined) {
  /** @type {Changes[]} */
  const changes = targets.map(() => ({ count: 0, first: new Map() }));
  const rows = importedRows([sheet, targets, conventions, repairs], (column, line, cell, value) => {
    const { first } = changes[column];
    changes[column].count++;
    if (first.size < MAX_CHANGES && !first.has(cell)) {
      first.set(cell, { line, value });
    }
  });
  /** @type {Blob[]} */
  const parts = [];
  let batch = [copyLine(targets.flatMap((target) => target?.name ?? []))];
  const lines = [0, sheet.headerLine];
  for (const { line, values } of rows) {
    const row = copyLine(values);
    for (let at = row.indexOf('\n'); at >= 0; at = row.indexOf('\n', at + 1)) {
      lines.push(line);
    }
    if (batch.push(row) === BATCH) {
      parts.push(new Blob(batch));
      batch = [];
      await pause(signal);
    }
  }
  return { body: new Blob([...parts, ...batch], { type: 'text/csv' }), lines, changes };
}

/**
 * Lists every value that differs from its cell, as a CSV file.
 *
 * @param {Reading} reading
 * @param {string[]} headings of the line, the column, the cell and the value
 */
export async function listChanges(reading, headings) {
  const fields = headings.map((name) => ({ name, dataTypeID: 0 }));
  const header = csv({ fields, rows: [] });
  const parts = [new Blob([header])];
  /** @type {(string | null)[][]} */
  const rows = [];
  const flush = () => parts.push(new Blob([csv({ fields, rows: rows.splice(0) }).slice(header.length)]));
  let read = 0;
  for (const _ of importedRows(reading, (column, line, cell, value) => rows.push([String(line), reading[1][column]?.name ?? '', cell, value]))) {
    if (++read % BATCH === 0) {
      flush();
      await pause(undefined);
    }
  }
  flush();
  return new Blob(parts, { type: 'text/csv' });
}
