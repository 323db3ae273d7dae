// The list of all databases. It changes by itself, and never asks a sleeping one.

import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { askToDelete, branch, canStop, canWake, create, scale, stop, wake } from './actions.js';
import { addressOf, get } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { ago, count, moment, size } from '../ui/format.js';
import { nested } from '../api/lineage.js';
import * as live from '../api/live.js';
import { PROFILES, profileText } from '../ui/profiles.js';
import { may } from '../api/rights.js';
import { branchTagsView, byKey, changedView, dataSizeView, depthClass, emptyView, failedView, isBadLabel, labelFilterView, labelsView, loadingView, shownState, stateView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').DatabasePage} Found */

const SHOWN = 50;

/** After an event, so that a burst of them asks once. */
const SOON_MS = 150;

/** For what happens without an event: connections and load. */
const REFRESH_MS = 10_000;

/** While all that is shown sleeps, and nothing has happened since the last time. */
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
    this.offset = Number(query.get('offset') ?? 0) || 0;
    /** @type {Found | undefined} */
    this.found = undefined;
    /** @type {unknown} */
    this.problem = undefined;
    /** Id of the database whose menu is open. */
    this.menu = '';
    /** Loaded if the list is empty or has an unfinished import. @type {typeof import('./moving-in.js') | undefined} */
    this.movingIn = undefined;
    this.exampleTenant = '';
    /** The empty answer to a filter that was just removed does not mean that there is no database. */
    this.wasFiltered = false;
    this.asked = 0;
    /** Something that the list may not tell yet. */
    this.happened = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
  }

  open() {
    this.load();
    this.unfollow = live.follow((event) => {
      if (event.kind !== 'operation') {
        this.happened = true;
        this.loadIn(SOON_MS);
      }
    });
    this.closeMenu = (/** @type {Event} */ event) => {
      if (this.menu && !(event.target instanceof Element && event.target.closest('.menu'))) {
        this.menu = '';
        update();
      }
    };
    document.addEventListener('click', this.closeMenu);
  }

  close() {
    this.asked = -1;
    clearTimeout(this.soon);
    this.unfollow?.();
    if (this.closeMenu) {
      document.removeEventListener('click', this.closeMenu);
    }
  }

  search() {
    document.querySelector('input')?.focus();
  }

  /** @param {number} millis */
  loadIn(millis) {
    clearTimeout(this.soon);
    this.soon = setTimeout(() => (document.hidden ? this.loadIn(REFRESH_MS) : this.load()), millis);
  }

  async load() {
    const mine = ++this.asked;
    const query = new URLSearchParams({
      search: this.text,
      sort: this.sort,
      limit: String(SHOWN),
      offset: String(this.offset),
      ...(this.tenant ? { tenant: this.tenant } : {}),
      ...(this.state ? { state: this.state } : {}),
      ...(this.label ? { label: this.label } : {}),
    });
    try {
      const found = await get(`/v2/dbs?${query}`);
      if (mine !== this.asked) {
        return;
      }
      this.found = found;
      this.wasFiltered = this.isFiltered();
      this.problem = undefined;
      this.loadMovingIn(found);
    } catch (error) {
      if (mine !== this.asked) {
        return;
      }
      this.problem = error;
      if (isBadLabel(this.label, error)) {
        this.found = { items: [], total: 0, states: {} };
        this.wasFiltered = true;
      }
    }
    const calm = !this.happened && this.found?.items.every(({ state }) => state === 'stopped');
    this.happened = false;
    this.loadIn(calm ? CALM_MS : REFRESH_MS);
    update();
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
   * @param {{text?: string, tenant?: string, state?: string, label?: string, sort?: string, offset?: number}} wanted
   * @param {number} [millis]
   */
  look(wanted, millis = 0) {
    Object.assign(this, { offset: 0 }, wanted);
    const query = new URLSearchParams();
    Object.entries({ search: this.text, tenant: this.tenant, state: this.state, label: this.label, sort: this.sort === COLUMNS[0].sort ? '' : this.sort }).forEach(
      ([name, value]) => value && query.set(name, value),
    );
    if (this.offset > 0) {
      query.set('offset', String(this.offset));
    }
    // Not a new page of the history, nor one that is opened anew.
    history.replaceState(null, '', `#/databases${query.size > 0 ? `?${query}` : ''}`);
    this.loadIn(millis);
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
      ${this.problem && !this.found ? failedView(this.problem, () => this.load()) : this.found ? this.listView(this.found) : loadingView()}`;
  }

  /** @param {Found} found */
  listView(found) {
    const filtered = this.isFiltered();
    if (found.total === 0 && !filtered && !this.wasFiltered) {
      return html`${emptyView(
        t('no_databases'),
        t('no_databases_hint'),
        may('can_create_db') ? html`<button class="primary" @click=${create}>${t('create_database')}</button>` : nothing,
      )}${this.exampleTenant ? this.movingIn?.invitationView(this.exampleTenant) : nothing}`;
    }
    const rows = this.sort === COLUMNS[0].sort ? nested(found.items) : found.items.map((database) => ({ database, depth: 0 }));
    // Only a list of all databases shows that a parent is deleted.
    const isGone = (/** @type {string | null} */ id) => !filtered && found.total === found.items.length && !found.items.some((one) => one.id === id);
    return html`${this.toolsView(found)}
      ${found.total === 0
        ? emptyView(t(isBadLabel(this.label, this.problem) ? 'e_BadRequest' : this.label ? 'no_label_match' : 'no_match'), html`<button class="quiet" @click=${() => this.look({ text: '', tenant: '', state: '', label: '' })}>${t('clear_filters')}</button>`)
        : html`<table class="list databases">
              <thead>
                <tr>
                  ${[...COLUMNS, ...(this.showsLoad() ? LOAD : USE)].map((column) => this.headView(column))}
                  <th><span class="unseen">${t('more', { name: '' })}</span></th>
                </tr>
              </thead>
              <tbody>
                ${repeat(rows, ({ database }) => database.id, ({ database, depth }) => this.rowView(database, depth, isGone))}
              </tbody>
            </table>
            ${this.pagesView(found)}`}`;
  }

  /** @param {Found} found */
  toolsView(found) {
    const all = Object.values(found.states).reduce((sum, number) => sum + number, 0);
    /** @param {string} state */
    const chip = (state) =>
      html`<button class="chip" aria-pressed=${this.state === state} @click=${() => this.look({ state })}>
        ${state ? t(`s_${state}`) : t('all')} <b>${isLost() ? '?' : count(state ? (found.states[state] ?? 0) : all)}</b>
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
      ${labelFilterView(this.label, this.problem, (label) => this.look({ label }))}
      <div class="chips" role="group" aria-label=${t('state')}>
        ${chip('')} ${STATES.filter((state) => found.states[state] || this.state === state).map(chip)}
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
    const toggle = () => {
      this.menu = open ? '' : database.id;
      update();
    };
    /** @param {() => void} action */
    const then = (action) => () => {
      this.menu = '';
      update();
      action();
    };
    const onKey = (/** @type {KeyboardEvent} */ event) => {
      if (event.key === 'Escape' && open) {
        toggle();
      }
    };
    return html`<span class="menu" @keydown=${onKey}>
      <button class="quiet small" aria-haspopup="true" aria-expanded=${open} aria-label=${t('more', database)} @click=${toggle}>⋯</button>
      ${open
        ? html`<span class="items">
            ${may('can_create_db') && !database.import ? html`<button @click=${then(() => branch(database))}>${t('create_branch')}</button>` : nothing}
            ${may('can_scale')
              ? byKey(
                  PROFILES.filter((profile) => profile !== database.target_profile),
                  (profile) => profile,
                  (profile) => html`<button @click=${then(() => scale(database, profile))}>${t('profile_is', { profile: profileText(profile) })}</button>`,
                )
              : nothing}
            ${may('can_delete')
              ? html`<button class="bad" @click=${then(() => askToDelete(database, () => this.load()))}>${t('delete')}</button>`
              : nothing}
          </span>`
        : nothing}
    </span>`;
  }

  /** @param {Found} found */
  pagesView({ total, items }) {
    const to = this.offset + items.length;
    return html`<footer class="pages">
      <span>${t('range', { from: count(Math.min(this.offset + 1, to)), to: count(to), total: count(total) })}</span>
      <button class="quiet small" aria-label=${t('previous')} ?disabled=${this.offset === 0} @click=${() => this.look({ offset: Math.max(0, this.offset - SHOWN) })}>←</button>
      <button class="quiet small" aria-label=${t('next')} ?disabled=${to >= total} @click=${() => this.look({ offset: this.offset + SHOWN })}>→</button>
    </footer>`;
  }
}
