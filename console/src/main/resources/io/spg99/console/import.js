// The dialog that imports a CSV file into a table, or into a new one.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { ApiError, post } from './api.js';
import { FIRST_YEAR, readDate } from './dates.js';
import { count, size } from './format.js';
import { findMisfits, kindOfType, Repairs } from './misfits.js';
import { misfitsView } from './misfits-view.js';
import { checkName } from './session.js';
import { decode, DELIMITERS, ENCODINGS, FileProblem, findDelimiter, findEncoding, findHeader } from './spreadsheet.js';
import { ask, Refusal, say, valueOf, why } from './ui.js';
import { findConventions, prepare, survey } from './upload.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Table} Table */
/** @typedef {import('./upload.js').Survey} Survey */
/** @typedef {import('./upload.js').Target} Target */

/** The browser holds the file and its text in memory. */
const MAX_FILE_BYTES = 200_000_000;

/** The types of a new table's columns, with their categories. @type {Record<string, string>} */
const TYPES = { text: 'S', bigint: 'N', numeric: 'N', boolean: 'B', date: 'D', timestamp: 'D', timestamptz: 'D', uuid: 'U', jsonb: 'U' };

const SKIP = 'skip';

/** @param {string} name */
const loosely = (name) => name.toLowerCase().replace(/[\s_-]+/g, '');

/** @param {unknown} error */
const readable = (error) => (error instanceof FileProblem ? new Refusal(t(error.word, error.parts)) : error);

class Import {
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
    /** @type {import('./upload.js').Sheet} */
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
    this.chosen = { number: '', date: '', firstYear: FIRST_YEAR };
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
    const repairs = this.repairs();
    this.reading = this.readWith(async (signal) => (whole && repairs.isEmpty ? whole : survey({ ...this.sheet }, repairs, signal)));
  }

  /** @param {(signal: AbortSignal) => Promise<Survey>} work */
  async readWith(work) {
    this.reader.abort();
    this.reader = new AbortController();
    const { signal } = this.reader;
    Object.assign(this, { problem: '', isReading: true });
    try {
      const surveyed = work(signal);
      this.redraw();
      const found = await surveyed;
      signal.throwIfAborted();
      this.found = found;
      this.whole ??= found;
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
    this.tableName ||= file.name.replace(/\.\w+$/, '').toLowerCase().replace(/[^\p{L}\d]+/gu, '_');
    this.bytes = new Uint8Array(await file.arrayBuffer());
    this.setEncoding(findEncoding(this.bytes));
  }

  /** @param {string} encoding */
  setEncoding(encoding) {
    this.encoding = encoding;
    this.sheet.text = ''; // what the previous encoding gave must not outlive a failure of this one
    this.sheet.text = decode(this.bytes, encoding);
    this.setDelimiter(findDelimiter(this.sheet.text));
  }

  /** @param {string} delimiter */
  setDelimiter(delimiter) {
    Object.assign(this.sheet, { delimiter, headerLine: findHeader(this.sheet.text, delimiter) });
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
    const column = this.sheet.headerLine
      ? (all.find(({ name }) => name === names[i]) ?? all.find(({ name }) => loosely(name) === loosely(names[i])))
      : all[i];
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
    if (this.actions.size > 0) {
      this.repair();
    }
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
      const { name, category, type } = this.table?.columns[Number(choice)] ?? { name: this.nameOf(i), category: TYPES[choice], type: choice };
      return { name, category, isInteger: ['smallint', 'integer', 'bigint'].includes(type) };
    });
  }

  /** @param {Survey} found */
  conventions(found) {
    const shown = findConventions(found, this.targets(), this.sheet.delimiter);
    return { ...this.chosen, number: this.chosen.number || shown.number, date: this.chosen.date || shown.date };
  }

  /** @param {FormData} form @param {AbortSignal} signal @returns {Promise<{schema: string, name: string}>} the table */
  async send(form, signal) {
    // The types depend on the repairs, so the reading of the last choice must have ended.
    while (this.found && this.isReading) {
      await this.reading;
    }
    const { found } = this;
    const targets = this.targets();
    if (!found || !targets.some(Boolean)) {
      throw new Refusal(t('csv_nothing'));
    }
    if (found.rows === 0) {
      throw new Refusal(t('csv_all_left_out'));
    }
    const { schema, name } = this.table ?? { schema: String(form.get('schema')), name: this.tableName };
    [name, ...targets.map((target) => target?.name ?? '')].forEach(checkName);
    const query = new URLSearchParams({ schema, table: name });
    if (!this.table) {
      query.set('create', this.choices().filter((choice) => choice !== SKIP).join(','));
    }
    const prepared = prepare({ ...this.sheet }, targets, this.conventions(found), this.repairs());
    const { body, lines } = await prepared.catch((error) => Promise.reject(readable(error)));
    const sent = post(`${this.path}/import?${query}`, body, { 'Content-Type': body.type }, signal);
    const { rowCount } = await sent.catch((error) => Promise.reject(located(error, lines)));
    say(t(found.leftOut > 0 ? 'csv_imported_without' : 'csv_imported', { count: count(rowCount), leftOut: count(found.leftOut) }));
    return { schema, name };
  }

  /** @param {string[]} schemas */
  view(schemas) {
    const choose = (/** @type {Event} */ event) => this.read(() => this.open(/** @type {HTMLInputElement} */ (event.target).files?.[0]));
    return html`<label
        >${t('csv_file')}<input type="file" name="file" accept=".csv,.tsv,.txt,text/csv" required @change=${choose} />
        <small>${t('csv_hint', { limit: size(MAX_FILE_BYTES) })}</small></label
      >
      ${this.encoding ? this.optionsView(schemas) : nothing} ${this.misfitsView()}
      ${this.problem ? html`<p class="problem" role="alert">${this.problem}</p>` : nothing}
      ${this.found ? this.columnsView(this.found) : this.isReading ? html`<p role="status">${t('csv_reading')}</p>` : nothing}`;
  }

  misfitsView() {
    return misfitsView(this.misfits(), {
      actions: this.actions,
      isNewTable: !this.table,
      delimiter: this.sheet.delimiter,
      nameOf: (i) => this.nameOf(i),
      onChange: () => this.repair(),
    });
  }

  /** @param {string[]} schemas */
  optionsView(schemas) {
    /** @param {string} name @param {string} value @param {string[][]} options each a value and its text @param {(value: string) => void} set */
    const select = (name, value, options, set) =>
      html`<label
        >${t(`csv_${name}`)}<select name=${name} @input=${(/** @type {Event} */ event) => set(valueOf(event))}>
          ${options.map(([option, text]) => html`<option value=${option} .selected=${live(option === value)}>${text}</option>`)}
        </select></label
      >`;
    const { number, date } = this.found ? this.conventions(this.found) : this.chosen;
    const delimiters = [...new Set([...DELIMITERS, this.sheet.delimiter])].map((one) => [one, one === '\t' ? t('csv_tab') : one]);
    const hasShortYears = this.targets().some((target, i) => target?.category === 'D' && this.found?.columns[i].hasShortYears);
    const centuries = [new Date().getFullYear() - 99, FIRST_YEAR, 2000].map((first) => [String(first), `${first}–${first + 99}`]);
    const setHeader = (/** @type {Event} */ event) => this.read(() => void (this.sheet.headerLine = Number(valueOf(event))));
    const setName = (/** @type {Event} */ event) => (this.tableName = valueOf(event));
    return html`<div class="options">
      ${select('encoding', this.encoding, ENCODINGS.map((one) => [one, one]), (one) => this.read(() => this.setEncoding(one)))}
      ${select('delimiter', this.sheet.delimiter, delimiters, (one) => this.read(() => this.setDelimiter(one)))}
      <label>${t('csv_header')}<input type="number" name="header" min="0" required .value=${String(this.sheet.headerLine)} @input=${setHeader} /></label>
      ${select('number', number, [['', t('csv_as_found')], ['point', '1,234.5'], ['comma', '1 234,5']], (one) => (this.chosen.number = one))}
      ${select('date', date, [['', t('csv_as_found')], ['dmy', t('csv_dmy')], ['mdy', t('csv_mdy')], ['ymd', t('csv_ymd')]], (one) => (this.chosen.date = one))}
      ${hasShortYears ? select('years', String(this.chosen.firstYear), centuries, (one) => (this.chosen.firstYear = Number(one))) : nothing}
      ${this.table
        ? nothing
        : html`<label>${t('schema')}<select name="schema">${schemas.map((one) => html`<option value=${one} ?selected=${one === 'public'}>${one}</option>`)}</select></label>
            <label>${t('csv_new_table')}<input name="table" required autocomplete="off" spellcheck="false" .value=${this.tableName} @input=${setName} /></label>`}
    </div>`;
  }

  /** @param {Survey} found */
  columnsView(found) {
    const { columns, rows, leftOut } = found;
    const [choices, targets, { date, firstYear }] = [this.choices(), this.targets(), this.conventions(found)];
    /** Shows how a date is read, unless the file leaves that open. @param {string} cell */
    const readingView = (cell) => {
      const [one, other] = (date ? [date] : ['dmy', 'mdy']).flatMap((order) => readDate(cell, order, firstYear) ?? []);
      return one && one !== cell && (other ?? one) === one ? html`<small>${t('csv_read_as', { value: one })}</small>` : nothing;
    };
    const counts = t(leftOut > 0 ? 'csv_rows_without' : 'csv_rows', { count: count(rows + leftOut), leftOut: count(leftOut) });
    const own = this.table?.columns.flatMap((column, i) => (column.isGenerated ? [] : [[String(i), `${column.name} (${column.type})`]]));
    const options = [...(own ? [['', t('csv_choose')], ...own] : Object.keys(TYPES).map((type) => [type, type])), [SKIP, t('csv_skip')]];
    const heading = t(this.table ? 'csv_target' : 'type');
    return html`<table class="mapping">
      <caption><span role="status">${this.isReading ? t('csv_reading') : counts}</span></caption>
      <thead><tr><th scope="col">${t('csv_column')}</th><th scope="col">${t('csv_example')}</th><th scope="col">${heading}</th></tr></thead>
      <tbody>
        ${columns.map(
          ({ example }, i) =>
            html`<tr>
              <th scope="row">${this.nameOf(i)}</th>
              <td><code>${example.slice(0, 80)}</code>${targets[i]?.category === 'D' ? readingView(example) : nothing}</td>
              <td>
                <select required aria-label="${heading}: ${this.nameOf(i)}" @input=${(/** @type {Event} */ event) => this.pick(i, valueOf(event))}>
                  ${options.map(([value, text]) => html`<option value=${value} .selected=${live(value === choices[i])}>${text}</option>`)}
                </select>
              </td>
            </tr>`,
        )}
      </tbody>
    </table>`;
  }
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
  const [, line, named] = /^COPY [^]*?, line (\d+)(?:, column ([^]+?): (?:"|null input))?/m.exec(error.body.where ?? '') ?? [];
  const column = named ?? error.body.column;
  const place = line ? t(column ? 'csv_at_cell' : 'csv_at_line', { line: lines[Number(line)], column }) : '';
  return new Refusal(`${t('csv_failed')} ${place} ${why(error)}`);
}

/**
 * @param {string} path of the database
 * @param {Table | undefined} table undefined creates one
 * @param {string[]} schemas in which one can be created
 * @param {(table: {schema: string, name: string}) => void} then
 */
export function askToImport(path, table, schemas, then) {
  const job = new Import(path, table);
  job.redraw = ask({
    title: table ? t('csv_import_into', table) : t('csv_import_new'),
    action: t('csv_import'),
    wide: true,
    stoppable: true,
    view: () => job.view(schemas),
    work: async (form, closed) => then(await job.send(form, closed)),
  });
}
