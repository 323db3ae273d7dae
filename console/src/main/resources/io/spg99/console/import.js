// The dialog that imports a CSV file into a table, or into a new one.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { ApiError, post } from './api.js';
import { count, size } from './format.js';
import { checkName } from './session.js';
import { decode, DELIMITERS, ENCODINGS, FileProblem, findDelimiter, findEncoding, findHeader } from './spreadsheet.js';
import { ask, Refusal, say, valueOf, why } from './ui.js';
import { findConventions, prepare, survey } from './upload.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Table} Table */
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
    /** @type {import('./upload.js').Survey | undefined} */
    this.found = undefined;
    /** For each column of the file: {@link SKIP}, the index of the table's column, or the type of a new one. @type {string[]} */
    this.choices = [];
    /** What the user has chosen instead of what the file shows. */
    this.chosen = { number: '', date: '' };
    this.problem = '';
    this.isReading = false;
    /** Counts the readings of the file, so that a slow one does not replace a newer one. */
    this.readings = 0;
    this.redraw = () => {};
  }

  /** @param {() => void | Promise<void>} change of the file or of how it is split */
  async read(change) {
    const mine = ++this.readings;
    Object.assign(this, { found: undefined, problem: '', isReading: true });
    try {
      await change();
      const found = await survey({ ...this.sheet });
      if (mine === this.readings) {
        this.found = found;
        this.choices = found.names.map((name, i) => (name || found.columns[i].example ? this.match(found, i) : SKIP));
      }
    } catch (error) {
      this.problem = mine === this.readings ? why(readable(error)) : this.problem;
    }
    this.isReading &&= mine !== this.readings;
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
   * @param {import('./upload.js').Survey} found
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

  /** @returns {(Target | undefined)[]} */
  targets() {
    return this.choices.map((choice, i) => {
      if (choice === SKIP || !choice) {
        return undefined;
      }
      const { name, category, type } = this.table?.columns[Number(choice)] ?? { name: this.nameOf(i), category: TYPES[choice], type: choice };
      return { name, category, isInteger: ['smallint', 'integer', 'bigint'].includes(type) };
    });
  }

  /** @param {import('./upload.js').Survey} found */
  conventions(found) {
    const shown = findConventions(found, this.targets(), this.sheet.delimiter);
    return { number: this.chosen.number || shown.number, date: this.chosen.date || shown.date };
  }

  /** @param {FormData} form @param {AbortSignal} signal @returns {Promise<{schema: string, name: string}>} the table */
  async send(form, signal) {
    const targets = this.targets();
    if (!this.found || !targets.some(Boolean)) {
      throw new Refusal(t('csv_nothing'));
    }
    const { schema, name } = this.table ?? { schema: String(form.get('schema')), name: this.tableName };
    [name, ...targets.map((target) => target?.name ?? '')].forEach(checkName);
    const query = new URLSearchParams({ schema, table: name });
    if (!this.table) {
      query.set('create', this.choices.filter((choice) => choice !== SKIP).join(','));
    }
    const { body, lines } = await prepare({ ...this.sheet }, targets, this.conventions(this.found)).catch((error) => Promise.reject(readable(error)));
    const sent = post(`${this.path}/import?${query}`, body, { 'Content-Type': body.type }, signal);
    const { rowCount } = await sent.catch((error) => Promise.reject(located(error, lines)));
    say(t('csv_imported', { count: count(rowCount) }));
    return { schema, name };
  }

  /** @param {string[]} schemas */
  view(schemas) {
    const choose = (/** @type {Event} */ event) => this.read(() => this.open(/** @type {HTMLInputElement} */ (event.target).files?.[0]));
    return html`<label
        >${t('csv_file')}<input type="file" name="file" accept=".csv,.tsv,.txt,text/csv" required @change=${choose} />
        <small>${t('csv_hint', { limit: size(MAX_FILE_BYTES) })}</small></label
      >
      ${this.encoding ? this.optionsView(schemas) : nothing} ${this.isReading ? html`<p role="status">${t('csv_reading')}</p>` : nothing}
      ${this.problem ? html`<p class="problem" role="alert">${this.problem}</p>` : nothing} ${this.found ? this.columnsView(this.found) : nothing}`;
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
    const setHeader = (/** @type {Event} */ event) => this.read(() => void (this.sheet.headerLine = Number(valueOf(event))));
    const setName = (/** @type {Event} */ event) => (this.tableName = valueOf(event));
    return html`<div class="options">
      ${select('encoding', this.encoding, ENCODINGS.map((one) => [one, one]), (one) => this.read(() => this.setEncoding(one)))}
      ${select('delimiter', this.sheet.delimiter, delimiters, (one) => this.read(() => this.setDelimiter(one)))}
      <label>${t('csv_header')}<input type="number" name="header" min="0" required .value=${String(this.sheet.headerLine)} @input=${setHeader} /></label>
      ${select('number', number, [['', t('csv_as_found')], ['point', '1,234.5'], ['comma', '1 234,5']], (one) => (this.chosen.number = one))}
      ${select('date', date, [['', t('csv_as_found')], ['dmy', t('csv_dmy')], ['mdy', t('csv_mdy')]], (one) => (this.chosen.date = one))}
      ${this.table
        ? nothing
        : html`<label>${t('schema')}<select name="schema">${schemas.map((one) => html`<option value=${one} ?selected=${one === 'public'}>${one}</option>`)}</select></label>
            <label>${t('csv_new_table')}<input name="table" required autocomplete="off" spellcheck="false" .value=${this.tableName} @input=${setName} /></label>`}
    </div>`;
  }

  /** @param {import('./upload.js').Survey} found */
  columnsView({ columns, rows }) {
    const own = this.table?.columns.flatMap((column, i) => (column.isGenerated ? [] : [[String(i), `${column.name} (${column.type})`]]));
    const options = [...(own ? [['', t('csv_choose')], ...own] : Object.keys(TYPES).map((type) => [type, type])), [SKIP, t('csv_skip')]];
    const heading = t(this.table ? 'csv_target' : 'type');
    return html`<table class="mapping">
      <caption>${t('csv_rows', { count: count(rows) })}</caption>
      <thead><tr><th scope="col">${t('csv_column')}</th><th scope="col">${t('csv_example')}</th><th scope="col">${heading}</th></tr></thead>
      <tbody>
        ${columns.map(
          ({ example }, i) =>
            html`<tr>
              <th scope="row">${this.nameOf(i)}</th>
              <td><code>${example.slice(0, 80)}</code></td>
              <td>
                <select required aria-label="${heading}: ${this.nameOf(i)}" @input=${(/** @type {Event} */ event) => (this.choices[i] = valueOf(event))}>
                  ${options.map(([value, text]) => html`<option value=${value} .selected=${live(value === this.choices[i])}>${text}</option>`)}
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
    view: () => job.view(schemas),
    work: async (form, closed) => then(await job.send(form, closed)),
  });
}
