// The list of all databases. It changes by itself, and never asks a sleeping one.

import { html, nothing } from 'lit-html';
import { canStop, canWake, create, stop, wake } from './actions.js';
import { addressOf, get } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { ago, count, moment, size } from '../ui/format.js';
import { nested } from '../api/lineage.js';
import { may } from '../api/rights.js';
import { withStyle } from '../ui/later.js';
import { PagedList } from '../ui/paged-list.js';
import { attempt, branchTagsView, byKey, changedView, dataSizeView, depthClass, emptyView, isBadLabel, labelFilterView, labelsView, shownState, stateView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').DatabasePage} Found */

const SHOWN = 50;

/** For what happens without an event: connections and load. */
const REFRESH_MS = 10_000;

/** While all that is shown sleeps. */
const CALM_MS = 60_000;

const WAIT_FOR_TYPING_MS = 150;

const STATES = ['ready', 'booting', 'stopping', 'stopped', 'creating', 'deleting', 'error'];

/** @typedef {{name: string, sort: string, wide?: boolean}} Column */

/** @type {Column[]} */
const COLUMNS = [
  { name: 'name', sort: 'tenant' }, // as it is written: tenant / name
  { name: 'state', sort: 'state' },
  { name: 'profile', sort: 'profile' },
];

/** @type {Column[]} */
const USE = [
  { name: 'connections', sort: 'active_connections', wide: true },
  { name: 'storage', sort: 'storage_bytes', wide: true },
  { name: 'last_used', sort: 'last_used_at', wide: true },
];

/** These replace USE while the list is sorted by one of them, because a laptop has no room for both. @type {Column[]} */
const LOAD = [
  { name: 'cpu_used', sort: 'cpu_used', wide: true },
  { name: 'wal_rate', sort: 'wal_bytes_per_second', wide: true },
  { name: 'memory_used', sort: 'memory_bytes', wide: true },
  { name: 'local_disk', sort: 'local_disk_bytes', wide: true },
];

export class DatabasesPage {
  /** @param {URLSearchParams} query what is searched for: it stays in the address */
  constructor(query) {
    this.text = query.get('search') ?? '';
    this.tenant = query.get('tenant') ?? '';
    this.state = query.get('state') ?? '';
    this.label = query.getAll('label').join(',');
    this.sort = query.get('sort') ?? COLUMNS[0].sort;
    /** @type {PagedList<Found & {wasFiltered: boolean}>} */
    this.list = new PagedList((page) => this.read(page), {
      rows: SHOWN,
      everyMs: (/** @type {Found | undefined} */ found) => (found?.items.every(({ state }) => state === 'stopped') ? CALM_MS : REFRESH_MS),
      concerns: () => true,
      loaded: (found) => {
        this.showAddress();
        this.loadMovingIn(found);
      },
    });
    this.list.offset = Math.max(0, Number.parseInt(query.get('offset') ?? '', 10) || 0);
    /** Id of the database whose menu is open. */
    this.menu = '';
    /** @type {typeof import('./row-menu.js') | undefined} */
    this.rowMenu = undefined;
    /** Loaded if the list is empty or has an unfinished import. @type {typeof import('./moving-in.js') | undefined} */
    this.movingIn = undefined;
    this.exampleTenant = '';
    this.address = location.hash;
  }

  open() {
    this.list.open();
    this.closeMenu = (/** @type {Event} */ event) => {
      if (this.menu && !(event.target instanceof Element && event.target.closest('.menu'))) {
        this.menu = '';
        update();
      }
    };
    document.addEventListener('click', this.closeMenu);
  }

  close() {
    this.list.close();
    if (this.closeMenu) {
      document.removeEventListener('click', this.closeMenu);
    }
  }

  search() {
    document.querySelector('input')?.focus();
  }

  /** The empty answer to a filter that was just removed does not mean that there is no database. @param {URLSearchParams} page */
  async read(page) {
    const wasFiltered = this.isFiltered();
    return { ...(await get(`/v2/dbs?${this.query({ sort: this.sort })}&${page}`)), wasFiltered };
  }

  /** Returns the filters and these parameters, without the empty ones. @param {Record<string, string>} more */
  query(more) {
    return new URLSearchParams(Object.entries({ search: this.text, tenant: this.tenant, state: this.state, label: this.label, ...more }).filter(([, value]) => value));
  }

  /** The page is not opened again, and the browser's history gets no entry. */
  showAddress() {
    const query = this.query({ sort: this.sort === COLUMNS[0].sort ? '' : this.sort, offset: String(this.list.offset || '') });
    // The address changes a moment before this page is closed.
    if (location.hash === this.address) {
      history.replaceState(null, '', `#/databases${query.size > 0 ? `?${query}` : ''}`);
      this.address = location.hash;
    }
  }

  /** A failure needs no message, because the next load tries again. @param {Found} found */
  async loadMovingIn({ total, items }) {
    const isEmpty = total === 0 && !this.isFiltered() && may('can_create_db');
    if (isEmpty || items.some((database) => database.import)) {
      this.movingIn = await import('./moving-in.js').catch(() => undefined);
      this.exampleTenant = (isEmpty && (await this.movingIn?.exampleTenant())) || '';
      update();
    }
  }

  /**
   * @param {{text?: string, tenant?: string, state?: string, label?: string, sort?: string}} wanted
   * @param {number} [millis]
   */
  look(wanted, millis = 0) {
    Object.assign(this, wanted);
    this.list.turnTo(0, millis);
    this.showAddress();
    update();
  }

  isFiltered() {
    return !!(this.text || this.tenant || this.state || this.label);
  }

  showsLoad() {
    return LOAD.some(({ sort }) => this.sort.endsWith(sort));
  }

  view() {
    return html`<header class="title">
        <h1>${t('databases')}</h1>
        <div class="actions">
          <a href="#/deleted">${t('recently_deleted')}</a>
          ${may('can_create_db') ? html`<button class="primary" @click=${create}>${t('create_database')}</button>` : nothing}
        </div>
      </header>
      ${this.contentView()}`;
  }

  /** The filters stay after a failure, because they may be its cause. */
  contentView() {
    const { value: found, problem } = this.list;
    if (found?.total === 0 && !this.isFiltered() && !found.wasFiltered) {
      return html`${emptyView(
        t('no_databases'),
        t('no_databases_hint'),
        may('can_create_db') ? html`<button class="primary" @click=${create}>${t('create_database')}</button>` : nothing,
      )}${this.exampleTenant ? this.movingIn?.invitationView(this.exampleTenant) : nothing}`;
    }
    const list = isBadLabel(this.label, problem) ? this.noMatchView('e_BadRequest') : this.list.view((page) => this.listView(page));
    return html`${this.toolsView(found?.states)} ${list}`;
  }

  /** @param {string} word */
  noMatchView(word) {
    return emptyView(t(word), html`<button class="quiet" @click=${() => this.look({ text: '', tenant: '', state: '', label: '' })}>${t('clear_filters')}</button>`);
  }

  /** @param {Found} found */
  listView({ items, total }) {
    if (total === 0) {
      return this.noMatchView(this.label ? 'no_label_match' : 'no_match');
    }
    const rows = this.sort === COLUMNS[0].sort ? nested(items) : items.map((database) => ({ database, depth: 0 }));
    // Only a list of all databases shows that a parent is deleted.
    const isGone = (/** @type {string | null} */ id) => !this.isFiltered() && total === items.length && !items.some((one) => one.id === id);
    return html`<table class="list databases">
      <thead>
        <tr>
          ${[...COLUMNS, ...(this.showsLoad() ? LOAD : USE)].map((column) => this.headView(column))}
          <th><span class="unseen">${t('more', { name: '' })}</span></th>
        </tr>
      </thead>
      <tbody>
        ${byKey(rows, ({ database }) => database.id, ({ database, depth }) => this.rowView(database, depth, isGone))}
      </tbody>
    </table>`;
  }

  /** @param {Found['states']} [states] */
  toolsView(states) {
    const all = Object.values(states ?? {}).reduce((sum, number) => sum + number, 0);
    /** @param {string} state */
    const chip = (state) =>
      html`<button class="chip" aria-pressed=${this.state === state} @click=${() => this.look({ state })}>
        ${state ? t(`s_${state}`) : t('all')} <b>${isLost() || !states ? '?' : count(state ? (states[state] ?? 0) : all)}</b>
      </button>`;
    return html`<div class="filters">
      <label class="search">
        <span class="unseen">${t('search_databases')}</span>
        <input
          type="search"
          placeholder=${t('search_databases')}
          .value=${this.text}
          autocomplete="off"
          spellcheck="false"
          @input=${(/** @type {InputEvent} */ event) =>
            this.look({ text: /** @type {HTMLInputElement} */ (event.target).value }, WAIT_FOR_TYPING_MS)}
        />
        <kbd>/</kbd>
      </label>
      ${this.tenant ? html`<button class="chip" aria-pressed="true" @click=${() => this.look({ tenant: '' })}>${t('tenant')}: ${this.tenant} ✕</button>` : nothing}
      ${labelFilterView(this.label, this.list.problem, (label) => this.look({ label }))}
      <div class="chips" role="group" aria-label=${t('state')}>
        ${chip('')} ${STATES.filter((state) => states?.[state] || this.state === state).map(chip)}
      </div>
      <button class="chip" aria-pressed=${this.showsLoad()} @click=${() => this.look({ sort: this.showsLoad() ? COLUMNS[0].sort : '-cpu_used' })}>
        ${t('by_load')}
      </button>
    </div>`;
  }

  /** @param {Column} column */
  headView({ name, sort, wide }) {
    const up = this.sort === sort;
    const down = this.sort === `-${sort}`;
    // Numbers and times are mostly wanted from the largest.
    const next = up ? `-${sort}` : down ? sort : wide ? `-${sort}` : sort;
    return html`<th class=${wide ? 'wide' : ''} aria-sort=${up ? 'ascending' : down ? 'descending' : 'none'}>
      <button @click=${() => this.look({ sort: next })}>${t(name)}</button>
    </th>`;
  }

  /**
   * @param {Database} database
   * @param {number} depth how many of its ancestors stand above it
   * @param {(id: string | null) => boolean} isGone
   */
  rowView(database, depth, isGone) {
    const { tenant, name, parent, parent_id, state, last_error, held_back, cpu_used, storage_state } = database;
    return html`<tr>
      <td class="name">
        <div class=${depthClass(depth)}>
          <a href=${addressOf(database)}><span>${tenant} / </span>${name}</a>
          ${parent ? html`<small>${t(isGone(parent_id) ? 'branch_of_deleted' : 'branch_of', database)}</small>` : nothing} ${branchTagsView(database)}
          ${database.import ? this.movingIn?.briefView(database.import) : nothing} ${labelsView(database)}
        </div>
      </td>
      <td>
        ${stateView(shownState(database))}
        ${state === 'ready' && last_error ? html`<small class="tag problem" title=${last_error}>${t('problem_other')}</small>` : nothing}
        ${held_back ? html`<small class="tag" title=${held_back}>${t('held_back')}</small>` : nothing}
        ${storage_state?.endsWith('full') ? html`<small class="tag problem">${t(`storage_${storage_state}`)}</small>` : nothing}
      </td>
      <td>
        ${database.current_profile}${database.target_profile === database.current_profile ? nothing : html` → ${database.target_profile}`}
      </td>
      ${this.showsLoad()
        ? [cpu_used === undefined ? '–' : count(cpu_used), ...[database.wal_bytes_per_second, database.memory_bytes, database.local_disk_bytes].map(size)].map(
            (figure, i) => html`<td class=${figure === '–' ? 'wide' : 'load'} data-name=${t(LOAD[i].name)}>${figure}</td>`,
          )
        : html`<td class="wide">${count(database.active_connections)}</td>
            <td class="wide">${size(database.storage_bytes)} ${dataSizeView(database)}</td>
            <td class="wide" title=${moment(database.last_used_at)}>${ago(database.last_used_at)} ${changedView(database)}</td>`}
      <td class="actions">
        ${canWake(database) ? html`<button class="quiet small" @click=${() => wake(database)}>${t('wake')}</button>` : nothing}
        ${canStop(database) ? html`<button class="quiet small" @click=${() => stop(database)}>${t('stop')}</button>` : nothing}
        ${['can_create_db', 'can_scale', 'can_delete'].some(may) ? this.menuView(database) : nothing}
      </td>
    </tr>`;
  }

  /** @param {Database} database */
  menuView(database) {
    const open = this.menu === database.id;
    const toggle = () =>
      attempt(async () => {
        this.menu = open ? '' : database.id;
        this.rowMenu ??= await withStyle('databases/row-menu.css', import('./row-menu.js'));
        update();
      });
    const onKey = (/** @type {KeyboardEvent} */ event) => {
      if (event.key === 'Escape' && open) {
        toggle();
      }
    };
    return html`<span class="menu" @keydown=${onKey}>
      <button class="quiet small" aria-haspopup="true" aria-expanded=${open} aria-label=${t('more', database)} @click=${toggle}>⋯</button>
      ${open ? this.rowMenu?.itemsView(database, toggle) : nothing}
    </span>`;
  }
}
