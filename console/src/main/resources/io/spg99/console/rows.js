// The rows of a table: one page at a time, sorted and filtered by the database.

import { html, nothing } from 'lit-html';
import { CsvExport } from './export.js';
import { count } from './format.js';
import { askToDeleteRow, askToEdit, askToInsert, keyText } from './row.js';
import { transact } from './session.js';
import { allRows, countRows, OPERATORS, page, PAGE_ROWS, SHOWN_LENGTH } from './statements.js';
import { attempt, loadingView, update, valueOf, why } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Table} Table */

/** @param {string} operator */
const operatorText = (operator) => (operator === 'contains' ? t('contains') : operator);

/** @param {string} operator */
const takesValue = (operator) => !operator.startsWith('IS ');

export class Rows {
  /**
   * @param {string} path of the database
   * @param {Table} table
   */
  constructor(path, table) {
    this.path = path;
    this.table = table;
    /** @type {import('./statements.js').Selection} */
    this.selection = { filters: [] };
    /** The page that is shown. @type {{offset: number, rows: (string | null)[][], hasMore: boolean} | undefined} */
    this.shown = undefined;
    /** Of the selection, once the user has asked for it. @type {number | undefined} */
    this.total = undefined;
    /** @type {unknown} */
    this.problem = undefined;
    /** The query that runs. A newer one cancels it. @type {AbortController | undefined} */
    this.running = undefined;
    this.operator = '=';
    this.export = new CsvExport(path);
  }

  close() {
    this.running?.abort();
  }

  /** Why rows cannot be changed here; empty if they can. */
  get whyReadOnly() {
    const { kind, key } = this.table;
    return !['r', 'p'].includes(kind) ? t('rows_not_a_table') : key.length === 0 ? t('rows_no_key') : '';
  }

  /** @param {import('./types.js').Statement[]} statements @param {(rows: (string | null)[][]) => void} show */
  async read(statements, show) {
    this.running?.abort();
    const mine = (this.running = new AbortController());
    this.problem = undefined;
    update();
    try {
      show(await transact(this.path, statements, { readOnly: true, signal: mine.signal }));
    } catch (error) {
      if (!mine.signal.aborted) {
        this.problem = error;
        this.shown = undefined;
      }
    }
    if (this.running === mine) {
      this.running = undefined;
      update();
    }
  }

  /** @param {number} offset */
  load(offset) {
    return this.read(page(this.table, this.selection, offset), (rows) => {
      this.shown = { offset, rows: rows.slice(0, PAGE_ROWS), hasMore: rows.length > PAGE_ROWS };
    });
  }

  reload() {
    this.total = undefined;
    this.load(this.shown?.offset ?? 0);
  }

  /** @param {Partial<import('./statements.js').Selection>} change */
  select(change) {
    this.selection = { ...this.selection, ...change };
    this.total = change.filters ? undefined : this.total;
    this.load(0);
  }

  /** Ascending, descending, and then unsorted. @param {string} column */
  sortBy(column) {
    const { sort } = this.selection;
    this.select({ sort: sort?.column !== column ? { column, descending: false } : sort.descending ? undefined : { column, descending: true } });
  }

  /** @param {SubmitEvent} event */
  addFilter(event) {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
    const filter = { column: String(form.get('column')), operator: this.operator, value: String(form.get('value') ?? '') };
    this.select({ filters: [...this.selection.filters, filter] });
  }

  view() {
    return html`${this.toolsView()} ${this.whyReadOnly ? html`<p class="hint read-only">${this.whyReadOnly}</p>` : nothing}
    ${this.problem ? html`<p class="problem" role="alert">${why(this.problem)}</p>` : nothing} ${this.export.problemView()}
    ${this.shown ? this.gridView(this.shown) : this.running ? loadingView() : nothing}`;
  }

  toolsView() {
    const { filters } = this.selection;
    const setOperator = (/** @type {Event} */ event) => {
      this.operator = valueOf(event);
      update();
    };
    return html`<div class="row">
        <form class="filter" @submit=${(/** @type {SubmitEvent} */ event) => this.addFilter(event)}>
          <select name="column" required aria-label=${t('column')}>${this.table.columns.map(({ name }) => html`<option value=${name}>${name}</option>`)}</select>
          <select name="operator" aria-label=${t('operator')} @input=${setOperator}>
            ${Object.keys(OPERATORS).map((one) => html`<option value=${one} ?selected=${one === this.operator}>${operatorText(one)}</option>`)}
          </select>
          <input name="value" autocomplete="off" aria-label=${t('value')} placeholder=${t('value')} ?disabled=${!takesValue(this.operator)} />
          <button class="quiet">${t('add_filter')}</button>
        </form>
        <div class="actions">
          <button class="quiet" @click=${() => this.reload()}>${t('refresh')}</button>
          ${this.export.buttonView(this.table.name, () => allRows(this.table, this.selection))}
          ${this.whyReadOnly ? nothing : html`<button class="primary" @click=${() => askToInsert(this.path, this.table, () => this.reload())}>${t('row_insert')}</button>`}
        </div>
      </div>
      <div class="chips">
        ${filters.map((filter) => {
          const text = `${filter.column} ${operatorText(filter.operator)} ${takesValue(filter.operator) ? filter.value || "''" : ''}`;
          const remove = () => this.select({ filters: filters.filter((other) => other !== filter) });
          return html`<button class="chip" aria-label=${t('remove_filter', { filter: text })} @click=${remove}>${text} ✕</button>`;
        })}
      </div>`;
  }

  /** @param {NonNullable<Rows['shown']>} shown */
  gridView({ offset, rows, hasMore }) {
    const { sort } = this.selection;
    const headView = (/** @type {import('./types.js').Column} */ { name, type, category }) =>
      html`<th scope="col" class=${category === 'N' ? 'number' : ''} aria-sort=${sort?.column === name ? (sort.descending ? 'descending' : 'ascending') : nothing}>
        <button @click=${() => this.sortBy(name)}>${name}</button><small>${this.table.key.includes(name) ? `${type}, ${t('key')}` : type}</small>
      </th>`;
    return html`<section class="result grid" aria-label=${t('rows')} aria-busy=${Boolean(this.running)}>
        <div class="rows" tabindex="0">
          <table>
            <thead>
              <tr>${this.whyReadOnly ? nothing : html`<th scope="col"><span class="unseen">${t('actions')}</span></th>`}${this.table.columns.map(headView)}</tr>
            </thead>
            <tbody>${rows.map((row) => this.rowView(row))}</tbody>
          </table>
        </div>
        ${rows.length ? nothing : html`<p class="cut">${t(this.selection.filters.length ? 'no_match' : 'no_rows')}</p>`}
      </section>
      <footer class="pages">
        <span role="status">${this.running ? t('sql_running') : rows.length ? this.rangeText(offset, offset + rows.length, hasMore) : ''}</span>
        ${hasMore && this.total === undefined ? html`<button class="quiet small" @click=${() => this.count()}>${t('count_rows')}</button>` : nothing}
        <button class="quiet small" aria-label=${t('previous')} ?disabled=${offset === 0} @click=${() => this.load(offset - PAGE_ROWS)}>‹</button>
        <button class="quiet small" aria-label=${t('next')} ?disabled=${!hasMore} @click=${() => this.load(offset + PAGE_ROWS)}>›</button>
      </footer>`;
  }

  /** Counting reads the whole table, so it is done only on request. */
  count() {
    return this.read([countRows(this.table, this.selection)], ([[total]]) => (this.total = Number(total)));
  }

  /** @param {number} offset @param {number} end @param {boolean} hasMore */
  rangeText(offset, end, hasMore) {
    const total = hasMore ? this.total : end;
    const parts = { from: count(offset + 1), to: count(end), total: count(total ?? Math.round(this.table.estimate)) };
    const hasEstimate = this.selection.filters.length === 0 && this.table.estimate > end;
    return t(total !== undefined ? 'range' : hasEstimate ? 'range_about' : 'range_open', parts);
  }

  /** @param {(string | null)[]} row */
  rowView(row) {
    const { path, table } = this;
    const key = /** @type {string[]} */ (row.slice(table.columns.length));
    const edit = () => attempt(() => askToEdit(path, table, key, () => this.reload()));
    const remove = () => askToDeleteRow(path, table, key, () => this.reload());
    const actions = () =>
      html`<td class="actions">
        <button class="quiet small" aria-label="${t('edit')}: ${keyText(table, key)}" @click=${edit}>${t('edit')}</button>
        <button class="quiet small bad" aria-label="${t('delete')}: ${keyText(table, key)}" title=${t('delete')} @click=${remove}>✕</button>
      </td>`;
    return html`<tr>
      ${this.whyReadOnly ? nothing : actions()}
      ${table.columns.map(({ category }, i) => {
        const letters = Array.from(row[i] ?? 'NULL');
        const text = letters.slice(0, SHOWN_LENGTH).join('') + (letters.length > SHOWN_LENGTH ? '…' : '');
        return html`<td class="${row[i] === null ? 'null' : ''} ${category === 'N' ? 'number' : ''}" title=${letters.length > 30 ? text : nothing}>${text}</td>`;
      })}
    </tr>`;
  }
}
