// Prepares a spreadsheet's CSV for the API's import, which takes only the format of COPY.

import { numberReadings, truthOf, valuesOf } from './cells.js';
import { ColumnSurvey } from './column-survey.js';
import { dateReadings, readDate } from './dates.js';
import { isTotal, NO_REPAIRS } from './misfits.js';
import { FileProblem, records } from './spreadsheet.js';

/** @typedef {{text: string, delimiter: string, headerLine: number}} Sheet */
/** @typedef {import('./misfits.js').Repairs} Repairs */

/**
 * @typedef {object} Survey
 * @property {string[]} names has an empty one for a column that has data but no name
 * @property {ColumnSurvey[]} columns
 * @property {number} rows how many are imported
 * @property {number} leftOut how many rows the repairs leave out
 * @property {import('./spreadsheet.js').CsvRecord} [total] a row at the end that is labelled as a total
 */

/**
 * The column of the table that a column of the file goes to.
 *
 * @typedef {{name: string, category: string, isInteger: boolean}} Target  category is pg_type.typcategory
 */

/** @typedef {{number: string, date: string, firstYear?: number}} Conventions  number and date are empty if they are not known */

/** The page can draw itself after this many records. */
const BATCH = 20_000;

/** A total can have this many rows of notes below it. */
const NOTES = 3;

const pause = () => new Promise((resolve) => setTimeout(resolve));

/**
 * Reads the whole file once.
 *
 * @param {Sheet} sheet
 * @param {Repairs} [repairs]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Survey>}
 */
export async function survey({ text, delimiter, headerLine }, repairs = NO_REPAIRS, signal = undefined) {
  /** @type {Survey} */
  const found = { names: [], columns: [], rows: 0, leftOut: 0 };
  let width = 0;
  let belowTotal = 0;
  for (const record of records(text, delimiter)) {
    const { line, cells } = record;
    const filled = cells.findLastIndex((cell) => cell?.trim()) + 1;
    if (line === headerLine) {
      found.names = cells.slice(0, filled).map((cell) => cell?.trim() ?? '');
    }
    if (line < headerLine) {
      continue;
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
      found.columns[i].add(kept[i]?.trim() ?? '', record);
    }
    found[kept ? 'rows' : 'leftOut']++;
    if (isTotal(record)) {
      found.total = record;
      belowTotal = 0;
    } else if (++belowTotal > NOTES) {
      found.total = undefined;
    }
    if ((found.rows + found.leftOut) % BATCH === 0) {
      await pause();
      signal?.throwIfAborted();
    }
  }
  if (found.rows + found.leftOut === 0) {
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

/**
 * @param {string | null} cell
 * @param {Target} target
 * @param {Conventions} conventions
 * @param {number} line
 * @returns {string | null} what is not understood stays as it is, and PostgreSQL decides about it
 */
function valueFor(cell, target, conventions, line) {
  const text = cell?.trim();
  if (target.category === 'S' || !text) {
    return target.category === 'S' ? cell : null;
  }
  if (target.category !== 'N' && target.category !== 'D') {
    return (target.category === 'B' && truthOf(text)) || text;
  }
  const kind = target.category === 'N' ? 'number' : 'date';
  const readings = kind === 'number' ? numberReadings(text) : dateReadings(text, conventions.firstYear);
  const values = valuesOf(readings);
  const convention = conventions[kind];
  const chosen = convention === 'ymd' ? readDate(text, convention, conventions.firstYear) : readings[convention];
  const value = !convention && values.length === 1 ? values[0] : chosen;
  if (value === undefined && values.length > 0) {
    throw new FileProblem(kind === 'number' ? 'csv_which_number' : 'csv_which_date', { line, column: target.name, value: text });
  }
  return (target.isInteger ? value?.replace(/\.0+$/, '') : value) ?? text;
}

/** @param {(string | null)[]} values */
function copyLine(values) {
  return `${values.map((value) => (value === null ? '' : `"${value.replaceAll('"', '""')}"`)).join(',')}\n`;
}

/**
 * @param {Sheet} sheet
 * @param {(Target | undefined)[]} targets for each column of the file; undefined leaves it out
 * @param {Conventions} conventions
 * @param {Repairs} [repairs]
 * @returns {Promise<{body: Blob, lines: number[]}>} lines has the file's line for each line that COPY counts
 */
export async function prepare({ text, delimiter, headerLine }, targets, conventions, repairs = NO_REPAIRS) {
  const used = targets.flatMap((target, i) => (target ? [{ target, i }] : []));
  /** @type {Blob[]} */
  const parts = [];
  let batch = [copyLine(used.map(({ target }) => target.name))];
  const lines = [0, headerLine];
  let isPadded = false;
  for (const { line, cells } of records(text, delimiter)) {
    if (line === headerLine) {
      // In a file that was typed as "a, b", the space belongs to the delimiter.
      isPadded = cells.length > 1 && cells.slice(1).every((cell) => cell?.startsWith(' '));
    }
    const kept = line > headerLine && repairs.apply({ line, cells });
    if (!kept) {
      continue;
    }
    const cell = (/** @type {number} */ i) => (isPadded && kept[i] ? kept[i].trim() || null : (kept[i] ?? null));
    const row = copyLine(used.map(({ target, i }) => valueFor(cell(i), target, conventions, line)));
    for (let at = row.indexOf('\n'); at >= 0; at = row.indexOf('\n', at + 1)) {
      lines.push(line);
    }
    if (batch.push(row) === BATCH) {
      parts.push(new Blob(batch));
      batch = [];
      await pause();
    }
  }
  return { body: new Blob([...parts, ...batch], { type: 'text/csv' }), lines };
}
