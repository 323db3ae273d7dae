// Finds the lines that spoil a column of numbers, dates or truth values, and applies what the user has chosen for them.

import { contentOf } from './cells.js';

/** @typedef {import('./cells.js').Kind} Kind */
/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */
/** @typedef {'keep' | 'leave' | 'null'} Action  "leave" leaves the lines out */

/**
 * Values that do not fit their columns and occur in the same lines, such as those of a row of units. The user decides about them together.
 *
 * @typedef {object} Misfit
 * @property {string} id
 * @property {CsvRecord} first
 * @property {number[]} lines the first few
 * @property {number} count of all its lines
 * @property {{column: number, kind: Kind, value: string}[]} cells none if the line only looks like a total
 * @property {boolean} isRest whether it stands for all misfits of its column that no other one lists
 * @property {boolean} isTotal
 */

const TOTAL = /^(?:(?:grand |sub-?)?totals?|sum|итого?|общий итог|всего|сумма)(?:$|[:\s])/i;

/** In other files, NaN often marks a missing value, and an apostrophe is not removed. */
const SPECIAL_IN_EXPORT = /^(?:NaN|'-[Ii]nfinity)$/;

/** Values that PostgreSQL writes and reads, but a spreadsheet does not. */
const SPECIAL = /^(?:-?[Ii]nfinity|\d{4,}-\d\d-\d\d(?: [-+\d:.]+)?(?: BC)|\d{5,}-\d\d-\d\d.*|.*:\d\d[-+]\d\d:\d\d:\d\d)$/;

/** Whether its first value is the label of a total. @param {CsvRecord} record */
export function isTotal({ cells }) {
  return TOTAL.test(cells.find((cell) => cell?.trim())?.trim() ?? '');
}

/**
 * @param {string} type as PostgreSQL names it
 * @returns {Kind | undefined} undefined if only PostgreSQL can tell which values fit, as for money, a time or an array
 */
export function kindOfType(type) {
  if (/^(smallint|integer|bigint|real|double precision|numeric(\(.*\))?)$/.test(type)) {
    return 'number';
  }
  if (/^(date|timestamp[^[]*)$/.test(type)) {
    return 'date';
  }
  return type === 'boolean' ? 'truth' : undefined;
}

/**
 * @param {import('./upload.js').Survey} whole of the file without repairs
 * @param {(Kind | undefined)[]} kinds that the table or the user demands of each column
 * @param {boolean} mayInfer whether the other columns are checked against the kind that most of their cells have
 * @returns {Misfit[]} in the order of the file
 */
export function findMisfits({ columns, total, isExport }, kinds, mayInfer) {
  /** @type {Map<string, Misfit>} */
  const byLines = new Map();
  columns.forEach((survey, column) => {
    const kind = kinds[column] ?? (mayInfer ? survey.kind : undefined);
    const fit = survey.fits.find((one) => one.kind === kind);
    // Many different values that do not fit are in a form that PostgreSQL may know, such as 20260314.
    if (!fit || (fit.others && !fit.isMajority)) {
      return;
    }
    for (const found of [...fit.values.values(), ...(fit.others ? [fit.others] : [])]) {
      const { value, first, lines, count, hash } = found;
      const isRest = found === fit.others;
      if (!mayInfer && !isRest && (SPECIAL.test(value) || (isExport && SPECIAL_IN_EXPORT.test(value)))) {
        continue;
      }
      const id = `${lines} ${count} ${hash} ${isRest ? column : ''}`;
      const misfit = byLines.get(id) ?? { id, first, lines, count, cells: [], isRest, isTotal: count === 1 && first === total };
      // With other cells it is another question, and the answer to the earlier one must not apply.
      misfit.id += ` ${column}:${kind}`;
      misfit.cells.push({ column, kind: fit.kind, value });
      byLines.set(id, misfit);
    }
  });
  const misfits = [...byLines.values()];
  if (total && !misfits.some((misfit) => misfit.isTotal)) {
    misfits.push({ id: 'total', first: total, lines: [total.line], count: 1, cells: [], isRest: false, isTotal: true });
  }
  return misfits.sort((one, other) => one.first.line - other.first.line);
}

/** Changes the records as the user has chosen. A misfit without a choice stays as it is. */
export class Repairs {
  /** @param {Misfit[]} misfits @param {Map<string, Action>} actions by the ID of the misfit */
  constructor(misfits, actions) {
    /** @type {Map<number, {kind: Kind, values: Map<string, Action>, rest: Action}>} */
    this.columns = new Map();
    /** The line of a total that spoils no column but is left out; otherwise 0. */
    this.totalLine = 0;
    this.isEmpty = true;
    for (const { id, first, cells, isRest } of misfits) {
      const action = actions.get(id) ?? 'keep';
      this.isEmpty &&= action === 'keep';
      if (cells.length === 0 && action === 'leave') {
        this.totalLine = first.line;
      }
      for (const { column, kind, value } of cells) {
        const rules = this.columns.get(column) ?? { kind, values: new Map(), rest: 'keep' };
        rules.values.set(value, action);
        rules.rest = isRest ? action : rules.rest;
        this.columns.set(column, rules);
      }
    }
  }

  /** @param {CsvRecord} record @returns {(string | null)[] | undefined} its cells; undefined if it is left out */
  apply({ line, cells }) {
    if (this.isEmpty) {
      return cells;
    }
    let repaired = cells;
    for (const [column, { kind, values, rest }] of this.columns) {
      const cell = cells[column]?.trim();
      const action = cell && (values.get(cell) ?? (rest !== 'keep' && contentOf(cell).kind !== kind ? rest : 'keep'));
      if (action === 'leave') {
        return undefined;
      }
      repaired = action === 'null' ? repaired.with(column, null) : repaired;
    }
    return line === this.totalLine ? undefined : repaired;
  }
}

export const NO_REPAIRS = new Repairs([], new Map());
