// The rows of a table: one page at a time, sorted and filtered by the database.

import { html, nothing } from 'lit-html';
import { describeTable } from '../data/catalog.js';
import { CsvExport } from '../csv/export.js';
import { unlessLeft } from '../ui/confirming.js';
import { count } from '../ui/format.js';
import { gridView } from './grid.js';
import { jsonTypeOf } from '../data/json.js';
import { mayWrite } from '../api/rights.js';
import { askToDelete, askToEditCell, askToInsert, readRow } from './row.js';
import { readRows } from '../data/session.js';
import { allRows, countRows, EDITED_LENGTH, OPERATORS, page, PAGE_ROWS, SHOWN_LENGTH, someRows } from '../data/statements.js';
import { queryFor, selectionIn } from './table-address.js';
import { attempt, byKey, loadingView, Refusal, update, valueOf, why } from '../ui/ui.js';
import { showValue } from '../data/value-view.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {import('../data/statements.js').Selection} Selection */

/** @typedef {{id: string, place: number, key: string[], values: (string | null)[]}} Row  place counts from the first page, and values are cut */

/**
 * @typedef {object} Links
 * @property {(table: {schema: string, name: string}, selection: Selection) => string} addressOf
 * @property {(selection: Selection) => void} onSelect
 * @property {() => void} onRefresh
 */

/** @param {string} operator */
const operatorText = (operator) => (operator === 'contains' ? t('contains') : operator);

/** @param {string} operator */
const takesValue = (operator) => !operator.startsWith('IS ');

/** Rows that were read under one shape do not fit another. @param {Table} table */
const shapeOf = ({ columns, key, hasChildren, settings }) => JSON.stringify([columns, key, hasChildren, settings]);

export class Rows {
  /**
   * @param {string} path of the database
   * @param {Table} table
   * @param {Selection} selection
   * @param {Links} links
   */
  constructor(path, table, selection, links) {
    this.path = path;
    this.table = table;
    this.selection = selection;
    this.links = links;
    /** The IDs of the rows that the user has selected. All of them are on the page that is shown. @type {Set<string>} */
    this.ticked = new Set();
    /** Where a selection with Shift begins. */
    this.lastTicked = '';
    /** The cell at which Tab enters the grid. */
    this.focus = { row: 0, column: 0 };
    this.isOpening = false;
    this.isClosed = false;
    /** A narrow screen shows the tools only on request. */
    this.showsTools = false;
    /** The page that is shown. @type {{offset: number, rows: Row[], hasMore: boolean} | undefined} */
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
    this.isClosed = true;
    this.running?.abort();
  }

  /** A dialog keeps the description under which its row was read, because a key means nothing under another one. */
  get grid() {
    return { path: this.path, table: this.table, reload: () => this.reload() };
  }

  /** Why rows cannot be changed here; empty if they can. */
  get whyReadOnly() {
    const { kind, key } = this.table;
    return !mayWrite() ? t('only_reads') : !['r', 'p'].includes(kind) ? t('rows_not_a_table') : key.length === 0 ? t('rows_no_key') : '';
  }

  /** @param {(signal: AbortSignal) => Promise<void>} work */
  async read(work) {
    this.running?.abort();
    const mine = (this.running = new AbortController());
    this.problem = undefined;
    update();
    try {
      await work(mine.signal);
    } catch (error) {
      if (!mine.signal.aborted) {
        this.problem = error;
        this.shown = undefined;
        this.ticked.clear();
      }
    }
    if (this.running === mine) {
      this.running = undefined;
      update();
    }
  }

  /** @param {AbortSignal} signal */
  async describeAgain(signal) {
    const table = await describeTable(this.path, this.table.schema, this.table.name, signal);
    if (!table) {
      throw new Refusal(t('table_gone', this.table));
    }
    if (shapeOf(table) !== shapeOf(this.table)) {
      this.shown = undefined;
      this.ticked.clear();
      this.selection = selectionIn(queryFor(table, this.selection), table);
      this.links.onSelect(this.selection);
    }
    this.table = table;
  }

  /** @param {number} offset @param {boolean} [mayHaveChanged] whether the table's description is read again */
  load(offset, mayHaveChanged = false) {
    return this.read(async (signal) => {
      if (mayHaveChanged) {
        await this.describeAgain(signal);
      }
      const found = await readRows(this.path, this.table, page(this.table, this.selection, offset), signal);
      if (found.length === 0 && offset > 0) {
        // Its last rows were deleted.
        await this.load(offset - PAGE_ROWS);
        return;
      }
      const width = this.table.columns.length;
      /** @type {Map<string, Row>} */
      const rows = new Map();
      found.slice(0, PAGE_ROWS).forEach((row, i) => {
        const key = /** @type {string[]} */ (row.slice(width));
        const id = key.length === 0 || rows.has(JSON.stringify(key)) ? String(offset + i) : JSON.stringify(key);
        rows.set(id, { id, place: offset + i, key, values: row.slice(0, width) });
      });
      this.ticked = new Set([...this.ticked].filter((id) => rows.has(id)));
      this.shown = { offset, rows: [...rows.values()], hasMore: found.length > PAGE_ROWS };
    });
  }

  async reload() {
    // A change can end after the user has gone to another page.
    if (this.isClosed) {
      return;
    }
    this.total = undefined;
    await this.load(this.shown?.offset ?? 0, true);
    // The focus is lost if its row has gone.
    requestAnimationFrame(() => {
      if (document.activeElement === document.body) {
        /** @type {HTMLElement | null} */ (document.querySelector('.grid td[tabindex="0"]'))?.focus({ preventScroll: true });
      }
    });
  }

  refresh() {
    this.links.onRefresh();
    this.reload();
  }

  /** @param {Partial<Selection>} change */
  select(change) {
    this.selection = { ...this.selection, ...change };
    this.total = change.filters ? undefined : this.total;
    this.ticked.clear();
    this.links.onSelect(this.selection);
    this.load(0);
  }

  /** @param {Row} row @param {boolean} isTicked @param {boolean} isRange whether the rows up to the last ticked one change too */
  tick(row, isTicked, isRange) {
    const ids = this.shown?.rows.map(({ id }) => id) ?? [];
    const ends = [ids.indexOf(row.id), ids.indexOf(isRange && ids.includes(this.lastTicked) ? this.lastTicked : row.id)];
    for (const id of ids.slice(Math.min(...ends), Math.max(...ends) + 1)) {
      this.ticked[isTicked ? 'add' : 'delete'](id);
    }
    this.lastTicked = row.id;
    update();
  }

  /** @param {boolean} isTicked */
  tickAll(isTicked) {
    this.ticked = new Set(isTicked ? this.shown?.rows.map(({ id }) => id) : []);
    update();
  }

  /** A second click must not open a second dialog while the row is read. @param {() => Promise<void>} open */
  async openOnce(open) {
    if (!this.isOpening) {
      this.isOpening = true;
      await attempt(open);
      this.isOpening = false;
    }
  }

  /** @param {Row} row @param {number} index of the column @param {Element} cell */
  openCell(row, index, cell) {
    return this.whyReadOnly ? this.showCell(row, index) : this.openOnce(() => askToEditCell(this.grid, row.key, index, cell));
  }

  /** @param {Row} row @param {number} index of the column */
  showCell(row, index) {
    const column = this.table.columns[index];
    return this.openOnce(async () => {
      const values = (row.values[index]?.length ?? 0) > SHOWN_LENGTH ? await this.longValues(row) : row.values;
      showValue(column.name, values[index], !!jsonTypeOf(column));
    });
  }

  /** A row without a key is found by its place, at which another row may be by now. @param {Row} row */
  async longValues({ key, place, values }) {
    if (key.length > 0) {
      return readRow(this.grid, key);
    }
    const [found] = await unlessLeft(readRows(this.path, this.table, page(this.table, this.selection, place, { rows: 1, length: EDITED_LENGTH })));
    if (!found || values.some((value, i) => (value !== null && value.length > SHOWN_LENGTH ? !found[i]?.startsWith(value) : found[i] !== value))) {
      this.reload();
      throw new Refusal(t('rows_changed'));
    }
    return found;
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
    const { shown, whyReadOnly } = this;
    return html`${this.toolsView()} ${this.chipsView()}
    ${this.problem ? html`<p class="problem" role="alert">${why(this.problem)}</p>` : nothing} ${this.export.problemView()}
    ${this.table.hidesRows ? html`<p class="run-note hidden-rows">${t('rows_hidden')}</p>` : nothing}
    ${shown ? html`${gridView(this, shown.rows)} ${this.tickedView(shown.rows)} ${this.pagesView(shown)}` : this.running ? loadingView() : nothing}
    ${whyReadOnly ? html`<p class="hint read-only">${whyReadOnly}</p>` : nothing}
    <p class="hint" id="grid-keys">${t(whyReadOnly ? 'grid_keys_show' : 'grid_keys_edit')}</p>`;
  }

  toolsView() {
    const toggle = () => {
      this.showsTools = !this.showsTools;
      update();
    };
    const setOperator = (/** @type {Event} */ event) => {
      this.operator = valueOf(event);
      update();
    };
    return html`<button class="quiet small narrow-only" aria-expanded=${this.showsTools} @click=${toggle}>${t('rows_tools')}</button>
      <div class="row row-tools ${this.showsTools ? '' : 'folded'}">
        <form class="filter" @submit=${(/** @type {SubmitEvent} */ event) => this.addFilter(event)}>
          <select name="column" required aria-label=${t('column')}>${byKey(this.table.columns, ({ name }) => name, ({ name }) => html`<option value=${name}>${name}</option>`)}</select>
          <select name="operator" aria-label=${t('operator')} @input=${setOperator}>
            ${Object.keys(OPERATORS).map((one) => html`<option value=${one} ?selected=${one === this.operator}>${operatorText(one)}</option>`)}
          </select>
          <input name="value" autocomplete="off" aria-label=${t('value')} placeholder=${t('value')} ?disabled=${!takesValue(this.operator)} />
          <button class="quiet">${t('add_filter')}</button>
        </form>
        <div class="actions">
          <button class="quiet" @click=${() => this.refresh()}>${t('refresh')}</button>
          ${this.export.buttonView(this.table.name, () => allRows(this.table, this.selection))}
          ${this.whyReadOnly ? nothing : html`<button class="primary" @click=${() => askToInsert(this.grid)}>${t('row_insert')}</button>`}
        </div>
      </div>`;
  }

  chipsView() {
    const { filters, sort } = this.selection;
    /** @param {import('../data/statements.js').Filter} filter */
    const filterView = (filter) => {
      const text = `${filter.column} ${operatorText(filter.operator)} ${takesValue(filter.operator) ? filter.value || "''" : ''}`;
      const remove = () => this.select({ filters: filters.filter((other) => other !== filter) });
      return html`<button class="chip" aria-label=${t('remove_filter', { filter: text })} @click=${remove}>${text} ✕</button>`;
    };
    // After an error, no heading is left to undo the order.
    const unsort = () => html`<button class="chip" @click=${() => this.select({ sort: undefined })}>${t('sort_remove', { column: sort?.column })}</button>`;
    return html`<div class="chips">${byKey(filters, (filter) => filter, filterView)}${sort && this.problem ? unsort() : nothing}</div>`;
  }

  /** It is below the grid, so that the first tick does not move the rows. @param {Row[]} rows */
  tickedView(rows) {
    const keys = rows.filter(({ id }) => this.ticked.has(id)).map(({ key }) => key);
    if (keys.length === 0) {
      return nothing;
    }
    const save = () => this.export.start(this.table.name, someRows(this.table, this.selection, keys));
    return html`<div class="ticked-rows">
      <span role="status">${t('rows_selected', { count: count(keys.length) })}</span>
      <button class="quiet small" ?disabled=${!!this.export.running} @click=${save}>${t('rows_export')}</button>
      <button class="quiet small bad" @click=${() => askToDelete(this.grid, keys)}>${t('rows_delete')}</button>
      <button class="quiet small" @click=${() => this.tickAll(false)}>${t('rows_unselect')}</button>
    </div>`;
  }

  /** @param {NonNullable<Rows['shown']>} shown */
  pagesView({ offset, rows, hasMore }) {
    return html`<footer class="pages">
        <span role="status">${this.running ? t('sql_running') : rows.length ? this.rangeText(offset, offset + rows.length, hasMore) : ''}</span>
        ${hasMore && this.total === undefined ? html`<button class="quiet small" aria-disabled=${!!this.running} @click=${() => this.running || this.count()}>${t('count_rows')}</button>` : nothing}
        <button class="quiet small" aria-label=${t('previous')} ?disabled=${offset === 0} @click=${() => this.load(offset - PAGE_ROWS)}>‹</button>
        <button class="quiet small" aria-label=${t('next')} ?disabled=${!hasMore} @click=${() => this.load(offset + PAGE_ROWS)}>›</button>
      </footer>`;
  }

  /** Counting reads the whole table, so it is done only on request. It would cancel a running query of the rows. */
  count() {
    return this.read(async (signal) => {
      const [[total]] = await readRows(this.path, this.table, [countRows(this.table, this.selection)], signal);
      this.total = Number(total);
    });
  }

  /** @param {number} offset @param {number} end @param {boolean} hasMore */
  rangeText(offset, end, hasMore) {
    const total = hasMore ? this.total : end;
    const parts = { from: count(offset + 1), to: count(end), total: count(total ?? Math.round(this.table.estimate)) };
    const hasEstimate = this.selection.filters.length === 0 && !this.table.hidesRows && this.table.estimate > end;
    return t(total !== undefined ? 'range' : hasEstimate ? 'range_about' : 'range_open', parts);
  }
}
