// The tab Tables: the schemas with their tables and views, and the rows or the structure of one of them.

import { html, nothing } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { addressOf, pathOf } from './api.js';
import { describeTable, listTables, MAX_LISTED } from './catalog.js';
import { count, size } from './format.js';
import { invitationView } from './moving-in.js';
import { Rows } from './rows.js';
import { wakeView } from './session.js';
import { attempt, emptyView, failedView, listView, loadingView, update, valueOf } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Relation} Relation */
/** @typedef {import('./types.js').Table} Table */
/** @typedef {{schema: string, name: string}} Name */

const SEARCH_WAIT_MS = 250;

export class TablesPage {
  /**
   * @param {string} tenant
   * @param {string} name
   * @param {URLSearchParams} query can name a schema and a table
   */
  constructor(tenant, name, query) {
    this.tenant = tenant;
    this.name = name;
    this.path = pathOf({ tenant, name });
    this.address = `${addressOf({ tenant, name })}/tables`;
    /** @type {Awaited<ReturnType<typeof listTables>> | undefined} */
    this.list = undefined;
    /** @type {unknown} */
    this.problem = undefined;
    this.searched = '';
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
    const table = query.get('table');
    /** @type {Name | undefined} */
    this.chosen = table ? { schema: query.get('schema') ?? 'public', name: table } : undefined;
    /** Of the chosen table, once it is described; null if there is no such table. @type {Rows | null | undefined} */
    this.rows = undefined;
    /** @type {unknown} */
    this.tableProblem = undefined;
    this.part = 'rows';
  }

  async open() {
    if (this.chosen) {
      this.show(this.chosen);
    }
    await this.load();
    // A view is not read unless the user chooses it, because its query can be expensive.
    const first = this.list?.relations.find(({ kind }) => kind === 'r');
    if (!this.chosen && first) {
      this.show(first);
    }
  }

  close() {
    clearTimeout(this.soon);
    this.rows?.close();
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('.relations input'))?.focus();
  }

  async load() {
    const searched = this.searched;
    try {
      const list = await listTables(this.path, searched);
      this.list = searched === this.searched ? list : this.list;
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    update();
  }

  /** @param {Name} table */
  async show({ schema, name }) {
    const mine = (this.chosen = { schema, name });
    this.rows?.close();
    this.rows = this.tableProblem = undefined;
    update();
    try {
      const table = await describeTable(this.path, schema, name);
      if (this.chosen === mine) {
        this.rows = table ? new Rows(this.path, table) : null;
        this.rows?.load(0);
      }
    } catch (error) {
      this.tableProblem = this.chosen === mine ? error : this.tableProblem;
    }
    update();
  }

  /** @param {Name} table */
  linkTo({ schema, name }) {
    return `${this.address}?${new URLSearchParams({ schema, table: name })}`;
  }

  /** Changes the address without opening the page again, so that the list stays as it is. @param {Name} table */
  choose(table) {
    history.pushState(null, '', this.linkTo(table));
    this.show(table);
  }

  /** @param {Table} [table] without one, the file becomes a new table */
  import(table) {
    const schemas = this.list?.schemas.filter(({ mayCreate }) => mayCreate).map(({ name }) => name) ?? [];
    return attempt(async () =>
      (await import('./import.js')).askToImport(this.path, table, schemas, (filled) => {
        this.choose(filled);
        this.load();
      }),
    );
  }

  view() {
    if (this.problem) {
      return failedView(this.problem, () => this.open());
    }
    return html`${wakeView(!this.list)}
    ${this.list ? html`<div class="tables">${this.listView(this.list)}<section class="table">${this.tableView()}</section></div>` : nothing}`;
  }

  /** @param {NonNullable<TablesPage['list']>} list */
  listView({ schemas, relations }) {
    const onSearch = (/** @type {Event} */ event) => {
      this.searched = valueOf(event);
      clearTimeout(this.soon);
      this.soon = setTimeout(() => this.load(), SEARCH_WAIT_MS);
    };
    const used = [...new Set(relations.map(({ schema }) => schema))];
    const isComplete = !this.searched && relations.length < MAX_LISTED;
    const empty = schemas.filter(({ name, mayCreate }) => isComplete && mayCreate && !used.includes(name)).map(({ name }) => name);
    return html`<aside class="relations" aria-label=${t('tables')}>
      <input type="search" placeholder=${t('search_tables')} aria-label=${t('search_tables')} @input=${onSearch} />
      <div>
        ${[...used, ...empty].map(
          (schema) => html`<h2>${schema}</h2><ul>${relations.filter((one) => one.schema === schema).map((one) => this.relationView(one))}</ul>`,
        )}
        ${this.searched && relations.length === 0 ? html`<p class="hint">${t('no_match')}</p>` : nothing}
        ${relations.length === MAX_LISTED ? html`<p class="hint">${t('tables_cut', { count: count(MAX_LISTED) })}</p>` : nothing}
      </div>
      <button class="quiet" @click=${() => this.import()}>${t('csv_import_new')}</button>
    </aside>`;
  }

  /** @param {Relation} relation */
  relationView(relation) {
    const isChosen = relation.schema === this.chosen?.schema && relation.name === this.chosen.name;
    const choose = (/** @type {MouseEvent} */ event) => {
      if (!event.ctrlKey && !event.metaKey && !event.shiftKey) {
        event.preventDefault();
        this.choose(relation);
      }
    };
    return html`<li>
      <a href=${this.linkTo(relation)} title=${relation.name} aria-current=${isChosen ? 'true' : nothing} @click=${choose}
        ><span>${relation.name}</span><small>${relation.bytes === null ? t(`kind_${relation.kind}`) : size(relation.bytes)}</small></a
      >
    </li>`;
  }

  tableView() {
    const { chosen, rows } = this;
    if (!chosen) {
      return this.list?.relations.length || this.searched
        ? emptyView(t('choose_table'), '')
        : html`${emptyView(t('no_tables'), t('no_tables_hint'))}${invitationView(this.tenant, this.name)}`;
    }
    if (!rows) {
      return this.tableProblem ? failedView(this.tableProblem, () => this.show(chosen)) : rows === null ? emptyView(t('table_gone', chosen), '') : loadingView();
    }
    const { table } = rows;
    const partView = (/** @type {string} */ part) => {
      const choose = () => {
        this.part = part;
        update();
      };
      return html`<button class="chip" aria-pressed=${part === this.part} @click=${choose}>${t(part)}</button>`;
    };
    return html`<header class="row">
        <h2>${table.schema}.${table.name} <small class="tag">${t(`kind_${table.kind}`)}</small></h2>
        <div class="actions">
          ${['rows', 'structure'].map(partView)}
          ${['r', 'p'].includes(table.kind) ? html`<button class="quiet" @click=${() => this.import(table)}>${t('csv_import_csv')}</button>` : nothing}
        </div>
      </header>
      ${this.part === 'rows' ? keyed(rows, rows.view()) : structureView(table)}`;
  }
}

/** @param {Table} table */
function structureView({ columns, key, indexes, constraints, definition }) {
  const code = (/** @type {string | null} */ text) => (text ? html`<code>${text}</code>` : '');
  /** @param {string} title @param {string[]} headings @param {unknown[][]} rows */
  const part = (title, headings, rows) => (rows.length ? html`<h3>${t(title)}</h3>${listView(headings, rows)}` : nothing);
  const nameView = (/** @type {string} */ name) => html`${name} ${key.includes(name) ? html`<small class="tag">${t('key')}</small>` : nothing}`;
  return html`${part(
    'columns',
    ['name', 'type', 'nullable', 'default'],
    columns.map((column) => [nameView(column.name), code(column.type), t(column.isNullable ? 'yes' : 'no'), code(column.default)]),
  )}
  ${part('indexes', ['name', 'definition', 'bytes'], indexes.map((index) => [index.name, code(index.definition), size(index.bytes)]))}
  ${part('constraints', ['name', 'definition'], constraints.map((constraint) => [constraint.name, code(constraint.definition)]))}
  ${definition ? html`<h3>${t('definition')}</h3><div class="code"><pre tabindex="0">${definition}</pre></div>` : nothing}`;
}
