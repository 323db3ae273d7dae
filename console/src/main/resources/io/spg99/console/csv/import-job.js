// An import of a CSV file into a table: what the file shows, what the user has chosen, and the upload. import.js draws it.

import { ApiError, post } from '../api/api.js';
import { awaitLateCommit, newRequestName } from '../data/cancelling.js';
import { administer, checkName, hasChangedNothing } from '../data/session.js';
import { ownStatement } from '../data/statements.js';
import { count, size } from '../ui/format.js';
import { Refusal, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { withoutApostrophe } from './csv.js';
import { FIRST_YEAR } from './dates.js';
import { findMisfits, kindOfType, Repairs } from './misfits.js';
import { isTaken, proposeNames, shortened } from './names.js';
import { isWhole } from './rounding.js';
import { findSheet, loosely, withHeader } from './sheet.js';
import { FileProblem } from './spreadsheet.js';
import { lineInFile, prepare, survey } from './upload.js';
import './words-import.js';

/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {import('./upload.js').Survey} Survey */
/** @typedef {import('./values.js').Target} Target */

/** A larger file would rarely be loaded within the API's time limit. */
export const MAX_FILE_BYTES = 200 * 2 ** 20;

/** The types of a new table's columns, with their categories. @type {Record<string, string>} */
export const TYPES = { text: 'S', bigint: 'N', numeric: 'N', boolean: 'B', date: 'D', timestamp: 'D', timestamptz: 'D', uuid: 'U', jsonb: 'U' };

export const SKIP = 'skip';

/** Also "Order ID" and "orderId", but not "paid". */
const NAME_OF_ID = /(?:(?:^|\P{L})[Ii][Dd]|\p{Ll}I[Dd])$/u;

/** A file cannot say that a column has no fractions, and an INSERT rounds 1.5 for a bigint in silence. @param {string} type @param {string} name */
const proposedType = (type, name) => (type === 'bigint' && !NAME_OF_ID.test(name.trim()) ? 'numeric' : type);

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
    /** @type {import('./sheet.js').Sheet} */
    this.sheet = { file: new Blob(), encoding: '', delimiter: ',', newline: '\n', first: [], headerLine: 1 };
    /** What the file shows as it is. @type {Survey | undefined} */
    this.whole = undefined;
    /** What it shows after the repairs that the user has chosen. @type {Survey | undefined} */
    this.found = undefined;
    /** The {@link choices} that the user has made. @type {Map<number, string>} */
    this.picked = new Map();
    /** What the user wants done with each misfit, by its ID. @type {Map<string, import('./misfits.js').Action>} */
    this.actions = new Map();
    /** The conventions that the user has chosen, by the column and the category of its target. @type {Map<string, string>} */
    this.conventions = new Map();
    /** The names that the user has typed for a new table's columns. @type {Map<number, string>} */
    this.renamed = new Map();
    /** The {@link options} that the user has chosen. @type {import('./values.js').Options} */
    this.chosen = {};
    /** What is sent, and which values differ from their cells. @type {Awaited<ReturnType<typeof prepare>> | undefined} */
    this.prepared = undefined;
    this.problem = '';
    this.isReading = false;
    /** Ends a reading of the file when a newer one begins. */
    this.reader = new AbortController();
    this.reading = Promise.resolve();
    this.redraw = () => {};
  }

  /** @param {() => Promise<ImportJob['sheet']>} change gives another file, or another way to split it */
  read(change) {
    Object.assign(this, { whole: undefined, found: undefined, picked: new Map(), actions: new Map(), conventions: new Map(), renamed: new Map(), chosen: {} });
    this.reading = this.readWith(async (signal) => {
      const sheet = await change();
      signal.throwIfAborted();
      this.sheet = sheet;
      if (sheet.doubt) {
        throw new Refusal(t(`csv_ask_${sheet.doubt}`));
      }
      return survey(sheet, undefined, signal);
    });
  }

  /** Reads the file again, because a line that is left out must not decide a column's type or the form of its numbers. */
  repair() {
    const { whole } = this;
    // A reading that has not ended yet takes the choice into account when it prepares the rows.
    if (whole) {
      const repairs = this.repairs();
      this.reading = this.readWith(async (signal) => (repairs.isEmpty ? whole : survey(this.sheet, repairs, signal)));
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
      const prepared = this.question(found) ? undefined : await prepare(this.decisions(found), signal);
      signal.throwIfAborted();
      this.prepared = prepared;
    } catch (error) {
      this.problem = signal.aborted ? this.problem : why(readable(error));
    }
    this.isReading &&= signal.aborted;
    this.redraw();
  }

  /** @param {File | undefined} file */
  open(file) {
    this.sheet = { ...this.sheet, encoding: '' };
    this.read(async () => {
      if (!file || file.size > MAX_FILE_BYTES) {
        throw new Refusal(t('csv_limit', { limit: size(MAX_FILE_BYTES) }));
      }
      const name = file.name.replace(/\.\w+$/, '').toLowerCase();
      this.tableName ||= shortened(name.replace(/[^\p{L}\p{M}\d]+/gu, '_')) || 'imported';
      return this.sheetWith({ file, encoding: 'utf-8', delimiter: '' });
    });
  }

  /** @param {{file?: Blob, encoding?: string, delimiter: string}} change an empty delimiter is left to the library */
  sheetWith(change) {
    // The dialog shows the choice even if the file cannot be read with it.
    this.sheet = { ...this.sheet, ...change, delimiter: change.delimiter || ',', first: [], doubt: undefined };
    return findSheet(this.sheet.file, this.sheet.encoding, this.table?.columns.map(({ name }) => name) ?? [], change.delimiter);
  }

  /** @param {number} headerLine */
  setHeaderLine(headerLine) {
    this.read(async () => withHeader(this.sheet, headerLine));
  }

  /** An export has an apostrophe before every text that looks like a formula. @param {Survey} found */
  apostrophes({ isExport, hasFormulas }) {
    return this.chosen.apostrophes ?? (isExport && !hasFormulas ? 'remove' : 'keep');
  }

  /** @param {Survey} found */
  headers(found) {
    return this.apostrophes(found) === 'remove' ? found.names.map(withoutApostrophe) : found.names;
  }

  /** @param {number} i a column of the file */
  nameOf(i) {
    return this.found?.names[i]?.trim() || `column_${i + 1}`;
  }

  /** @param {Survey} found @returns {string[]} the names of a new table's columns, also of those that are skipped */
  newNames(found) {
    return proposeNames(this.headers(found)).map((name, i) => this.renamed.get(i) ?? name);
  }

  /**
   * @param {Survey} found
   * @returns {string[]} for each column of the file: {@link SKIP}, the index of the table's column, or the type of a new one. It is
   *   empty if the user must choose, so that no column is left out unnoticed.
   */
  choices(found) {
    const all = this.table?.columns ?? [];
    const [exact, loose] = [all.map(({ name }) => name), all.map(({ name }) => loosely(name))];
    const places = this.headers(found).map((name, i) =>
      !this.sheet.headerLine ? i : exact.includes(name) ? exact.indexOf(name) : loose.indexOf(loosely(name)),
    );
    return found.columns.map(({ example, type }, i) => {
      const column = places.indexOf(places[i]) === i && all[places[i]];
      const proposed = !this.table ? proposedType(type, found.names[i]) : !column ? '' : column.isGenerated ? SKIP : String(places[i]);
      return this.picked.get(i) ?? (example || column || found.names[i].trim() ? proposed : SKIP);
    });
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
    const kinds = this.choices(whole).map((choice, i) => kindOfType((table ? choice && table.columns[Number(choice)]?.type : this.picked.get(i)) ?? ''));
    return findMisfits(whole, kinds, !table);
  }

  /** Only the misfits that the dialog shows are repaired. */
  repairs() {
    return new Repairs(this.misfits(), this.actions);
  }

  /** @param {Survey} found @returns {(Target | undefined)[]} */
  targets(found) {
    const names = this.table ? [] : this.newNames(found);
    const isOwnExport = found.isExport && this.headers(found).every((header, i) => header === this.table?.columns[i]?.name);
    return this.choices(found).map((choice, i) => {
      if (choice === SKIP || !choice) {
        return undefined;
      }
      const {
        name,
        category,
        baseType: type,
        choices,
      } = this.table?.columns[Number(choice)] ?? { name: names[i], category: TYPES[choice], baseType: choice, choices: null };
      const { convention, unclear } = found.columns[i].formAs(category);
      // Only the column's own cells decide, except that an export has written 1.234 as a fraction.
      const exported = isOwnExport && category === 'N' && !isWhole(type) && !found.columns[i].shown.has('comma') && unclear?.value.includes('.') ? 'point' : '';
      const hasOneCurrency = found.columns[i].currencies.size === 1;
      return { name, category, type, choices, hasOneCurrency, convention: this.conventions.get(`${i}${category}`) ?? (convention || exported) };
    });
  }

  /** @param {Survey} found @returns {Required<import('./values.js').Options>} blank is empty if the user must choose */
  options(found) {
    // A row of delimiters is a row of NULLs in an export, but a spreadsheet writes such rows below its data.
    const mayBeRows = found.blank.hasText || (found.isExport && !this.table?.columns.some(({ name, isNullable }) => !isNullable && found.names.includes(name)));
    const { firstYear = FIRST_YEAR, blank = found.blank.count > 0 && mayBeRows ? '' : 'leave' } = this.chosen;
    return { firstYear, blank, apostrophes: this.apostrophes(found), isExport: found.isExport };
  }

  /** Returns the first thing that the file leaves open and the user has not answered, if any. @param {Survey} found */
  question(found) {
    const columns = this.targets(found).map((target, i) => {
      const unclear = target && !target.convention && found.columns[i].formAs(target.category).unclear;
      return unclear && t(target.category === 'N' ? 'csv_ask_number' : 'csv_ask_date', { ...unclear, column: this.nameOf(i) });
    });
    return columns.find(Boolean) || (this.options(found).blank ? '' : t('csv_ask_blank'));
  }

  /** @param {Survey} found @returns {import('./upload.js').Reading} */
  decisions(found) {
    return { sheet: this.sheet, targets: this.targets(found), options: this.options(found), repairs: this.repairs() };
  }

  /** How many rows the file has, and how many of them are not imported. @param {Survey} found */
  counts(found) {
    const { rows, leftOut, blank } = found;
    return { all: rows + leftOut + blank.count, leftOut: leftOut + (this.options(found).blank !== 'leave' ? 0 : blank.count) };
  }

  /**
   * @param {string} newSchema of a new table
   * @param {AbortSignal} [signal]
   * @returns {Promise<{schema: string, name: string, summary: string}>} the table, and what to tell the user
   */
  async send(newSchema, signal) {
    // The types depend on the repairs, so the reading of the last choice must have ended.
    while (this.isReading) {
      await this.reading;
    }
    const { found, prepared } = this;
    const names = found ? this.targets(found).flatMap((target) => target?.name ?? []) : [];
    if (!found || !prepared || names.length === 0) {
      throw new Refusal(this.problem ? t('csv_see_problem') : (found && this.question(found)) || t('csv_nothing'));
    }
    const { all, leftOut } = this.counts(found);
    if (all === leftOut) {
      throw new Refusal(t('csv_all_left_out'));
    }
    const { schema, name } = this.table ?? { schema: newSchema, name: this.tableName };
    [name, ...names].forEach(checkName);
    const taken = names.find((_, i) => isTaken(names, i));
    if (taken) {
      throw new Refusal(t('csv_name_taken', { name: taken }));
    }
    const label = newRequestName();
    const types = this.choices(found).filter((choice) => choice !== SKIP);
    const query = new URLSearchParams({ schema, table: name, ...(this.table ? {} : { create: types.join(',') }) });
    const reading = this.decisions(found);
    const body = new Blob([`${names.map((one) => `"${one.replaceAll('"', '""')}"`).join(',')}\n`, prepared.rows], { type: 'text/csv' });
    const sent = post(`${this.path}/import?${query}`, body, { 'Content-Type': body.type, 'Spg99-Label': label }, signal);
    try {
      const { rowCount } = await sent;
      return { schema, name, summary: t(leftOut > 0 ? 'csv_imported_without' : 'csv_imported', { count: count(rowCount), leftOut: count(leftOut) }) };
    } catch (error) {
      if (!signal?.aborted) {
        throw await located(error, reading);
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
 * @param {import('./upload.js').Reading} reading
 */
async function located(error, reading) {
  if (!(error instanceof ApiError) || error.body.outcome) {
    return error;
  }
  if (!error.body.code) {
    return hasChangedNothing(error) ? error : new Refusal(t('sql_check'));
  }
  const [, counted, named] = /^COPY .*?, line (\d+)(?:, column (.+?): (?:"|null input))?/ms.exec(error.body.where ?? '') ?? [];
  const column = named ?? error.body.column;
  const line = counted && (await lineInFile(reading, Number(counted)));
  const place = line ? t(column ? 'csv_at_cell' : 'csv_at_line', { line, column }) : '';
  return new Refusal(`${t('csv_failed')} ${place} ${why(error)}`);
}
