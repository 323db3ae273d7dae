// An import of a CSV file into a table: what the file shows, what the user has chosen, and the upload. import.js draws it.

import { ApiError, post } from '../api/api.js';
import { awaitLateCommit, newRequestName } from '../data/cancelling.js';
import { administer, checkName } from '../data/session.js';
import { ownStatement } from '../data/statements.js';
import { count, size } from '../ui/format.js';
import { Refusal, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { FIRST_YEAR } from './dates.js';
import { findMisfits, kindOfType, Repairs } from './misfits.js';
import { findHeader, findSheet, loosely } from './sheet.js';
import { decode, FileProblem, findEncoding } from './spreadsheet.js';
import { findConventions, prepare, survey } from './upload.js';

/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {import('./upload.js').Survey} Survey */
/** @typedef {import('./values.js').Target} Target */

/** The browser holds the file and its text in memory. */
export const MAX_FILE_BYTES = 200 * 2 ** 20;

/** The types of a new table's columns, with their categories. @type {Record<string, string>} */
export const TYPES = { text: 'S', bigint: 'N', numeric: 'N', boolean: 'B', date: 'D', timestamp: 'D', timestamptz: 'D', uuid: 'U', jsonb: 'U' };

export const SKIP = 'skip';

/** @param {Uint8Array} bytes */
const hasByteOrderMark = (bytes) => bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;

/** @param {unknown} error */
const readable = (error) => (error instanceof FileProblem ? new Refusal(t(error.word, error.parts)) : error);

export class ImportJob {
  /**
   * @param {string} path of the database
   * @param {Table | undefined} table undefined creates one
   */
  constructor(path, table) {
    this.path = path;
    this.table = table;
    this.tableName = '';
    this.bytes = new Uint8Array();
    this.encoding = '';
    /** @type {import('./sheet.js').Sheet} */
    this.sheet = { text: '', delimiter: ',', headerLine: 1 };
    /** What the file shows as it is. @type {Survey | undefined} */
    this.whole = undefined;
    /** What it shows after the repairs that the user has chosen. @type {Survey | undefined} */
    this.found = undefined;
    /** The {@link choices} that the user has made. @type {Map<number, string>} */
    this.picked = new Map();
    /** What the user wants done with each misfit, by its ID. @type {Map<string, import('./misfits.js').Action>} */
    this.actions = new Map();
    /** What the user has chosen instead of what the file shows. */
    this.chosen = { number: '', date: '', firstYear: FIRST_YEAR, apostrophes: '', blank: '' };
    /** What is sent, and which values differ from their cells. @type {Awaited<ReturnType<typeof prepare>> | undefined} */
    this.prepared = undefined;
    this.problem = '';
    this.isReading = false;
    /** Ends a reading of the file when a newer one begins. */
    this.reader = new AbortController();
    this.reading = Promise.resolve();
    this.redraw = () => {};
  }

  /** @param {() => void | Promise<void>} change of the file or of how it is split */
  read(change) {
    Object.assign(this, { whole: undefined, found: undefined, picked: new Map(), actions: new Map() });
    this.reading = this.readWith(async (signal) => {
      await change();
      return survey({ ...this.sheet }, undefined, signal);
    });
  }

  /** Reads the file again, because a line that is left out must not decide a column's type or the form of its numbers. */
  repair() {
    const { whole } = this;
    // A reading that has not ended yet takes the choice into account when it prepares the rows.
    if (whole) {
      const repairs = this.repairs();
      this.reading = this.readWith(async (signal) => (repairs.isEmpty ? whole : survey({ ...this.sheet }, repairs, signal)));
    }
  }

  /** @param {Partial<ImportJob['chosen']>} change */
  choose(change) {
    Object.assign(this.chosen, change);
    this.repair();
  }

  /** @param {(signal: AbortSignal) => Promise<Survey>} work */
  async readWith(work) {
    this.reader.abort();
    this.reader = new AbortController();
    const { signal } = this.reader;
    Object.assign(this, { problem: '', isReading: true, prepared: undefined });
    try {
      const surveyed = work(signal);
      this.redraw();
      const found = await surveyed;
      signal.throwIfAborted();
      this.found = found;
      this.whole ??= found;
      this.redraw();
      const prepared = await prepare(...this.decisions(found), signal);
      signal.throwIfAborted();
      this.prepared = prepared;
    } catch (error) {
      this.problem = signal.aborted ? this.problem : why(readable(error));
    }
    this.isReading &&= signal.aborted;
    this.redraw();
  }

  /** @param {File | undefined} file */
  async open(file) {
    this.encoding = '';
    if (!file || file.size > MAX_FILE_BYTES) {
      throw new Refusal(t('csv_limit', { limit: size(MAX_FILE_BYTES) }));
    }
    this.tableName ||= file.name
      .replace(/\.\w+$/, '')
      .toLowerCase()
      .replace(/[^\p{L}\d]+/gu, '_');
    this.bytes = new Uint8Array(await file.arrayBuffer());
    this.setEncoding(findEncoding(this.bytes));
  }

  /** @param {string} encoding */
  setEncoding(encoding) {
    this.encoding = encoding;
    this.sheet.text = ''; // what the previous encoding gave must not outlive a failure of this one
    this.sheet = findSheet(decode(this.bytes, encoding), this.columnNames(), encoding === 'utf-8' && !hasByteOrderMark(this.bytes));
  }

  /** @param {string} delimiter */
  setDelimiter(delimiter) {
    const { text } = this.sheet;
    this.sheet = { text, delimiter, headerLine: findHeader(text, delimiter, this.columnNames()) };
  }

  /** @param {number} headerLine */
  setHeaderLine(headerLine) {
    this.sheet = { ...this.sheet, headerLine, isExport: headerLine === 1 && this.sheet.mayBeExport };
  }

  columnNames() {
    return this.table?.columns.map(({ name }) => name) ?? [];
  }

  /**
   * @param {Survey} found
   * @param {number} i a column of the file
   * @returns {string} empty if the user must choose, so that no column is left out unnoticed
   */
  match({ names, columns }, i) {
    if (!this.table) {
      return columns[i].type;
    }
    const all = this.table.columns;
    const column = this.sheet.headerLine ? (all.find(({ name }) => name === names[i]) ?? all.find(({ name }) => loosely(name) === loosely(names[i]))) : all[i];
    return !column ? '' : column.isGenerated ? SKIP : String(all.indexOf(column));
  }

  /** @param {number} i a column of the file */
  nameOf(i) {
    return this.found?.names[i] || `column_${i + 1}`;
  }

  /** @returns {string[]} for each column of the file: {@link SKIP}, the index of the table's column, or the type of a new one */
  choices() {
    const { found } = this;
    return found?.names.map((name, i) => this.picked.get(i) ?? (name || found.columns[i].example ? this.match(found, i) : SKIP)) ?? [];
  }

  /** @param {number} i a column of the file @param {string} choice */
  pick(i, choice) {
    this.picked.set(i, choice);
    this.repair();
  }

  misfits() {
    const { whole, table } = this;
    if (!whole) {
      return [];
    }
    const kinds = whole.columns.map((_, i) => {
      const choice = this.picked.get(i) ?? (table ? this.match(whole, i) : '');
      return kindOfType(table && choice ? (table.columns[Number(choice)]?.type ?? '') : choice);
    });
    return findMisfits(whole, kinds, !table);
  }

  /** Only the misfits that the dialog shows are repaired. */
  repairs() {
    return new Repairs(this.misfits(), this.actions);
  }

  /** @returns {(Target | undefined)[]} */
  targets() {
    return this.choices().map((choice, i) => {
      if (choice === SKIP || !choice) {
        return undefined;
      }
      const { name, category, baseType } = this.table?.columns[Number(choice)] ?? { name: this.nameOf(i), category: TYPES[choice], baseType: choice };
      return { name, category, type: baseType };
    });
  }

  /** @param {Survey} found */
  conventions(found) {
    const { chosen, sheet, table } = this;
    const targets = this.targets();
    const shown = findConventions(found, targets, sheet.delimiter);
    // A table with a required column cannot have exported a row of NULLs. A spreadsheet writes such rows below its data.
    const allowsNulls = !table?.columns.some(({ name, isNullable }) => !isNullable && targets.some((target) => target?.name === name));
    return {
      number: chosen.number || shown.number,
      date: chosen.date || shown.date,
      firstYear: chosen.firstYear,
      removesApostrophes: chosen.apostrophes ? chosen.apostrophes === 'remove' : found.isExport,
      keepsBlankRows: chosen.blank ? chosen.blank === 'keep' : found.blank.hasEmptyText || (found.isExport && allowsNulls),
    };
  }

  /** @param {Survey} found @returns {Required<import('./upload.js').Reading>} */
  decisions(found) {
    return [{ ...this.sheet }, this.targets(), this.conventions(found), this.repairs()];
  }

  /** How many rows the file has, and how many of them are not imported. @param {Survey} found */
  counts(found) {
    const { rows, leftOut, blank } = found;
    return { all: rows + leftOut + blank.count, leftOut: leftOut + (this.conventions(found).keepsBlankRows ? 0 : blank.count) };
  }

  /**
   * @param {string} newSchema of a new table
   * @param {AbortSignal} [signal]
   * @returns {Promise<{schema: string, name: string, summary: string}>} the table, and what to tell the user
   */
  async send(newSchema, signal) {
    // The types depend on the repairs, so the reading of the last choice must have ended.
    while (this.found && this.isReading) {
      await this.reading;
    }
    const { found, prepared } = this;
    const targets = this.targets();
    if (!found || !prepared || !targets.some(Boolean)) {
      throw new Refusal(t(this.problem ? 'csv_see_problem' : 'csv_nothing'));
    }
    const { all, leftOut } = this.counts(found);
    if (all === leftOut) {
      throw new Refusal(t('csv_all_left_out'));
    }
    const { schema, name } = this.table ?? { schema: newSchema, name: this.tableName };
    [name, ...targets.map((target) => target?.name ?? '')].forEach(checkName);
    const label = newRequestName();
    const query = new URLSearchParams({ schema, table: name });
    if (!this.table) {
      query.set(
        'create',
        this.choices()
          .filter((choice) => choice !== SKIP)
          .join(','),
      );
    }
    const { body, lines } = prepared;
    const sent = post(`${this.path}/import?${query}`, body, { 'Content-Type': body.type, 'Spg99-Label': label }, signal);
    try {
      const { rowCount } = await sent;
      return { schema, name, summary: t(leftOut > 0 ? 'csv_imported_without' : 'csv_imported', { count: count(rowCount), leftOut: count(leftOut) }) };
    } catch (error) {
      if (!signal?.aborted) {
        throw located(error, lines);
      }
      await awaitLateCommit(label, signal, () => cancelCopy(this.path, label));
      return { schema, name, summary: t('csv_too_late') };
    }
  }
}

/**
 * A server that waits with COPY reads no more of the file, and so does not notice that the browser has closed the request.
 *
 * @param {string} path of the database
 * @param {string} label of the import
 */
function cancelCopy(path, label) {
  const query = ownStatement(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE state = 'active' AND starts_with(query, $1)`);
  return administer(path, [{ query, params: [`/* import ${label} */`] }]);
}

/**
 * Names the place of PostgreSQL's error in the user's file, whose lines are not those that COPY has counted.
 *
 * @param {unknown} error
 * @param {number[]} lines
 */
function located(error, lines) {
  if (!(error instanceof ApiError) || !error.body.code || error.body.outcome) {
    return error instanceof ApiError && error.status === 0 ? new Refusal(t('sql_check')) : error;
  }
  const [, line, named] = /^COPY .*?, line (\d+)(?:, column (.+?): (?:"|null input))?/ms.exec(error.body.where ?? '') ?? [];
  const column = named ?? error.body.column;
  const place = line ? t(column ? 'csv_at_cell' : 'csv_at_line', { line: lines[Number(line)], column }) : '';
  return new Refusal(`${t('csv_failed')} ${place} ${why(error)}`);
}
