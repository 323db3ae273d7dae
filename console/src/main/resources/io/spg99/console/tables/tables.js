// The tab Tables: the schemas with their tables and views, and the rows or the structure of one of them.

import { html, nothing } from 'lit-html';
import { keyed } from 'lit-html/directives/keyed.js';
import { addressOf, pathOf } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { describeTable, listTables } from '../data/catalog.js';
import { unlessLeft } from '../ui/confirming.js';
import { size } from '../ui/format.js';
import { invitationView } from '../databases/moving-in.js';
import { mayWrite } from '../api/rights.js';
import { Rows } from './rows.js';
import { wakeView } from '../data/session.js';
import { structureView } from '../data/structure.js';
import { queryFor, selectionIn } from './table-address.js';
import { attempt, byKey, emptyView, failedView, loadedView, update, valueOf } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Relation} Relation */
/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {{schema: string, name: string}} Name */
/** @typedef {Awaited<ReturnType<typeof listTables>> & {hasMore: boolean}} List */

/** Each read wakes the database, so only the user repeats it. */
const NEVER = /^$/;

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
    this.path = pathOf({ tenant, id });
    this.address = `${addressOf({ tenant, name })}/tables`;
    this.limit = LISTED;
    this.searched = '';
    this.list = new Loader(() => this.readList(), { onlyAfter: NEVER });
    this.isRemembered = !query.has('table');
    /** Of the chosen table. */
    this.query = (this.isRemembered && lastQueries.get(id)) || query;
    const table = this.query.get('table');
    /** A narrow screen shows the list only on request, once a table is chosen. */
    this.showsList = false;
    /** @type {Name | undefined} */
    this.chosen = table ? { schema: this.query.get('schema') ?? 'public', name: table } : undefined;
    /** Has null if there is no such table. @type {Loader<Table | null | undefined>} */
    this.described = new Loader(async () => this.chosen && ((await describeTable(this.path, this.chosen.schema, this.chosen.name)) ?? null), {
      onlyAfter: NEVER,
      loaded: (found) => found && this.openRows(found),
    });
    /** Of the chosen table, once it is described. @type {Rows | undefined} */
    this.rows = undefined;
    this.part = 'rows';
  }

  async open() {
    await Promise.all([this.described.open(), this.list.open()]);
    if (this.isRemembered && this.described.value === null) {
      this.chosen = undefined;
    }
    // A view is not read unless the user chooses it, because its query can be expensive.
    const first = this.list.value?.relations.find(({ kind }) => kind === 'r');
    if (!this.chosen && first) {
      this.show(first);
    }
    update();
  }

  close() {
    this.list.close();
    this.described.close();
    this.rows?.close();
  }

  search() {
    this.showsList = true;
    update();
    requestAnimationFrame(() => /** @type {HTMLElement | null} */ (document.querySelector('.relations input'))?.focus());
  }

  /** @returns {Promise<List>} */
  async readList() {
    const { limit } = this;
    const { schemas, relations } = await listTables(this.path, this.searched, limit + 1);
    return { schemas, relations: relations.slice(0, limit), hasMore: relations.length > limit };
  }

  /** @param {number} limit @param {number} [waitMs] */
  listUpTo(limit, waitMs) {
    this.limit = limit;
    this.list.load(waitMs);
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

  /** @param {Name} table */
  show({ schema, name }) {
    this.chosen = { schema, name };
    this.isRemembered = false;
    this.remember(queryFor(this.chosen));
    this.rows?.close();
    this.described.reset();
  }

  /** @param {Table} table */
  openRows(table) {
    this.remember(this.query);
    this.rows?.close();
    this.rows = new Rows(this.path, table, selectionIn(this.query, table), {
      addressOf: (other, selection) => this.linkTo(other, selection),
      onRefresh: () => this.list.load(),
      onSelect: (selection) => {
        this.remember(queryFor(table, selection));
        history.replaceState(null, '', this.linkTo(table, selection));
      },
    });
    this.rows.load(0);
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
    const schemas = this.list.value?.schemas.filter(({ mayCreate }) => mayCreate).map(({ name }) => name) ?? [];
    const address = location.hash;
    return attempt(async () =>
      (await unlessLeft(import('../csv/import.js'))).askToImport(this.path, table, schemas, (filled) => {
        // An import can still commit after the user has left.
        if (location.hash === address) {
          this.choose(filled);
          this.list.load();
        }
      }),
    );
  }

  view() {
    const { value: list, problem } = this.list;
    if (!list) {
      return problem ? failedView(problem, () => this.open()) : wakeView(true);
    }
    const toggle = () => {
      this.showsList = !this.showsList;
      update();
    };
    const { chosen } = this;
    return html`<div class="tables">
        ${chosen ? html`<button class="quiet narrow-only" aria-expanded=${this.showsList} @click=${toggle}>${t('table_chosen', chosen)}</button>` : nothing}
        ${this.listView(list)}<section class="table">${this.tableView(list)}</section>
      </div>
      ${wakeView(false)}`;
  }

  /** @param {List} list */
  listView({ schemas, relations, hasMore }) {
    const onSearch = (/** @type {Event} */ event) => {
      this.searched = valueOf(event);
      this.listUpTo(LISTED, SEARCH_WAIT_MS);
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
        ${hasMore ? html`<button class="quiet small" @click=${() => this.listUpTo(this.limit + LISTED)}>${t('tables_more')}</button>` : nothing}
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

  /** @param {List} list */
  tableView(list) {
    const { chosen, rows } = this;
    if (!chosen) {
      return list.relations.length || this.searched
        ? emptyView(t('choose_table'), '')
        : html`${emptyView(t('no_tables'), mayWrite() ? t('no_tables_hint') : '')}${mayWrite() ? invitationView(this.tenant, this.name) : nothing}`;
    }
    return loadedView(this.described, (found) => (found && rows ? this.rowsView(rows) : emptyView(t('table_gone', chosen), '')));
  }

  /** @param {Rows} rows */
  rowsView(rows) {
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
