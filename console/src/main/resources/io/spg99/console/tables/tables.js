// The tab Tables: the schemas with their tables and views, and the rows or the structure of one of them.

import { html, nothing } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { addressOf, pathOf } from '../api/api.js';
import { describeTable, listTables } from '../data/catalog.js';
import { size } from '../ui/format.js';
import { invitationView } from '../databases/moving-in.js';
import { mayWrite } from '../api/rights.js';
import { Rows } from './rows.js';
import { wakeView } from '../data/session.js';
import { structureView } from '../data/structure.js';
import { queryFor, selectionIn } from './table-address.js';
import { attempt, byKey, emptyView, failedView, loadingView, update, valueOf } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Relation} Relation */
/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {{schema: string, name: string}} Name */

const SEARCH_WAIT_MS = 250;

/** The list begins with this many tables, and grows by as many on request. */
const LISTED = 2000;

const REMEMBERED_DATABASES = 20;

/** The table and the filters that each database showed last, by its ID, oldest first. @type {Map<string, URLSearchParams>} */
const lastQueries = new Map();

export class TablesPage {
  /**
   * @param {import('../api/types.js').Host} host
   * @param {URLSearchParams} query can name a table, filters and an order
   */
  constructor({ id, tenant, name }, query) {
    this.id = id;
    this.tenant = tenant;
    this.name = name;
    this.path = pathOf({ tenant, name });
    this.address = `${addressOf({ tenant, name })}/tables`;
    /** @type {Awaited<ReturnType<typeof listTables>> & {hasMore: boolean} | undefined} */
    this.list = undefined;
    this.limit = LISTED;
    /** Counts the requests for the list, so that a late answer to an earlier one is ignored. */
    this.requests = 0;
    /** @type {unknown} */
    this.problem = undefined;
    this.searched = '';
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
    this.isRemembered = !query.has('table');
    /** Of the chosen table. */
    this.query = (this.isRemembered && lastQueries.get(id)) || query;
    const table = this.query.get('table');
    /** A narrow screen shows the list only on request, once a table is chosen. */
    this.showsList = false;
    /** @type {Name | undefined} */
    this.chosen = table ? { schema: this.query.get('schema') ?? 'public', name: table } : undefined;
    /** Of the chosen table, once it is described; null if there is no such table. @type {Rows | null | undefined} */
    this.rows = undefined;
    /** @type {unknown} */
    this.tableProblem = undefined;
    this.part = 'rows';
  }

  async open() {
    await Promise.all([this.chosen && this.show(this.chosen, this.query), this.load()]);
    if (this.isRemembered && this.rows === null) {
      this.chosen = undefined;
    }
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
    this.showsList = true;
    update();
    requestAnimationFrame(() => /** @type {HTMLElement | null} */ (document.querySelector('.relations input'))?.focus());
  }

  async load(limit = this.limit) {
    const request = ++this.requests;
    this.limit = limit;
    try {
      const { schemas, relations } = await listTables(this.path, this.searched, limit + 1);
      if (request === this.requests) {
        this.list = { schemas, relations: relations.slice(0, limit), hasMore: relations.length > limit };
        this.problem = undefined;
      }
    } catch (error) {
      this.problem = request === this.requests ? error : this.problem;
    }
    update();
  }

  /** @param {URLSearchParams} query */
  remember(query) {
    this.query = query;
    lastQueries.delete(this.id);
    lastQueries.set(this.id, query);
    if (lastQueries.size > REMEMBERED_DATABASES) {
      const [oldest] = lastQueries.keys();
      lastQueries.delete(oldest);
    }
  }

  /** @param {Name} table @param {URLSearchParams} [query] with its filters and its order */
  async show({ schema, name }, query = queryFor({ schema, name })) {
    const mine = (this.chosen = { schema, name });
    /** @type {import('./rows.js').Links} */
    const links = {
      addressOf: (table, selection) => this.linkTo(table, selection),
      onRefresh: () => this.load(),
      onSelect: (selection) => {
        this.remember(queryFor(mine, selection));
        history.replaceState(null, '', this.linkTo(mine, selection));
      },
    };
    this.remember(query);
    this.rows?.close();
    this.rows = this.tableProblem = undefined;
    update();
    try {
      const table = await describeTable(this.path, schema, name);
      if (this.chosen === mine) {
        this.rows = table ? new Rows(this.path, table, selectionIn(query, table), links) : null;
        this.rows?.load(0);
      }
    } catch (error) {
      this.tableProblem = this.chosen === mine ? error : this.tableProblem;
    }
    update();
  }

  /** @param {Name} table @param {import('../data/statements.js').Selection} [selection] */
  linkTo(table, selection) {
    return `${this.address}?${queryFor(table, selection)}`;
  }

  /** Changes the address without opening the page again, so that the list stays as it is. @param {Name} table */
  choose(table) {
    history.pushState(null, '', this.linkTo(table));
    this.show(table);
    if (this.showsList) {
      this.showsList = false;
      /** @type {HTMLElement | null} */ (document.querySelector('.tables > button'))?.focus();
    }
  }

  /** @param {Table} [table] without one, the file becomes a new table */
  import(table) {
    const schemas = this.list?.schemas.filter(({ mayCreate }) => mayCreate).map(({ name }) => name) ?? [];
    return attempt(async () =>
      (await import('../csv/import.js')).askToImport(this.path, table, schemas, (filled) => {
        this.choose(filled);
        this.load();
      }),
    );
  }

  view() {
    if (this.problem) {
      return failedView(this.problem, () => this.open());
    }
    if (!this.list) {
      return wakeView(true);
    }
    const toggle = () => {
      this.showsList = !this.showsList;
      update();
    };
    const { chosen } = this;
    return html`<div class="tables">
        ${chosen ? html`<button class="quiet narrow-only" aria-expanded=${this.showsList} @click=${toggle}>${t('table_chosen', chosen)}</button>` : nothing}
        ${this.listView(this.list)}<section class="table">${this.tableView()}</section>
      </div>
      ${wakeView(false)}`;
  }

  /** @param {NonNullable<TablesPage['list']>} list */
  listView({ schemas, relations, hasMore }) {
    const onSearch = (/** @type {Event} */ event) => {
      this.searched = valueOf(event);
      clearTimeout(this.soon);
      this.soon = setTimeout(() => this.load(LISTED), SEARCH_WAIT_MS);
    };
    const used = [...new Set(relations.map(({ schema }) => schema))];
    const isComplete = !this.searched && !hasMore;
    const empty = schemas.filter(({ name, mayCreate }) => isComplete && mayCreate && !used.includes(name)).map(({ name }) => name);
    const schemaView = (/** @type {string} */ schema) =>
      html`<h2>${schema}</h2><ul>${byKey(relations.filter((one) => one.schema === schema), ({ name }) => name, (one) => this.relationView(one))}</ul>`;
    return html`<aside class="relations ${this.chosen && !this.showsList ? 'folded' : ''}" aria-label=${t('tables')}>
      <input type="search" placeholder=${t('search_tables')} aria-label=${t('search_tables')} .value=${this.searched} @input=${onSearch} />
      <div>
        ${byKey([...used, ...empty], (schema) => schema, schemaView)}
        ${this.searched && relations.length === 0 ? html`<p class="hint">${t('no_match')}</p>` : nothing}
        ${hasMore ? html`<button class="quiet small" @click=${() => this.load(this.limit + LISTED)}>${t('tables_more')}</button>` : nothing}
      </div>
      ${mayWrite() ? html`<button class="quiet" @click=${() => this.import()}>${t('csv_import_new')}</button>` : nothing}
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
        : html`${emptyView(t('no_tables'), mayWrite() ? t('no_tables_hint') : '')}${mayWrite() ? invitationView(this.tenant, this.name) : nothing}`;
    }
    if (!rows) {
      return this.tableProblem ? failedView(this.tableProblem, () => this.show(chosen, this.query)) : rows === null ? emptyView(t('table_gone', chosen), '') : loadingView();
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
          ${mayWrite() && ['r', 'p'].includes(table.kind) ? html`<button class="quiet" @click=${() => this.import(table)}>${t('csv_import_csv')}</button>` : nothing}
        </div>
      </header>
      ${this.part === 'rows' ? keyed(rows, rows.view()) : structureView(table)}`;
  }
}
