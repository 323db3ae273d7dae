// The tree of branches that a database belongs to, and the dialog that switches between them.

import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { get, partAddress } from '../api/api.js';
import * as live from '../api/live.js';
import { count, moment } from '../ui/format.js';
import { ask, branchTagsView, depthClass, valueOf as inputValue, shownState, stateView, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { familyOf, shortened } from './family.js';
import './words-history.js';

/** @typedef {import('../api/types.js').Database} Database */

const PER_REQUEST = 500;

/** Of a larger tenant, the tree shows only the branches among this many databases. */
const MAX_DATABASES = 5000;

const ROWS_AT_ONCE = 15;

/** A burst of events asks once. */
const SOON_MS = 500;

export class BranchTree {
  /** @param {string} tenant @param {() => void} [redraw] */
  constructor(tenant, redraw = update) {
    this.tenant = tenant;
    this.redraw = redraw;
    /** @type {Database[]} */
    this.databases = [];
    this.isComplete = false;
    /** @type {unknown} */
    this.problem = undefined;
    this.searched = '';
    this.limit = ROWS_AT_ONCE;
    this.asked = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
  }

  open() {
    this.load();
    this.unfollow = live.follow((event) => this.onEvent(event));
  }

  close() {
    this.asked = -1;
    clearTimeout(this.soon);
    this.unfollow?.();
  }

  /** @param {import('../api/types.js').Happening} event */
  onEvent({ kind, tenant, name, from, to = '' }) {
    if (kind !== live.MISSED && (tenant !== this.tenant || kind === 'scale_state')) {
      return;
    }
    const isRestoring = this.databases.some((one) => one.name === name && one.restoring);
    if (kind === 'state' && !isRestoring && from !== 'creating' && !['creating', 'deleted'].includes(to)) {
      this.databases = this.databases.map((one) => (one.name === name ? { ...one, state: to } : one));
      this.redraw();
    } else {
      this.soon ??= setTimeout(() => this.load(), SOON_MS);
    }
  }

  async load() {
    this.soon = undefined;
    const mine = ++this.asked;
    /** @type {Database[]} */
    const found = [];
    try {
      let isComplete = false;
      while (!isComplete && found.length < MAX_DATABASES && mine === this.asked) {
        const { items } = await get(`/v2/tenants/${encodeURIComponent(this.tenant)}/dbs?limit=${PER_REQUEST}&offset=${found.length}`);
        found.push(...items);
        isComplete = items.length < PER_REQUEST;
      }
      if (mine === this.asked) {
        Object.assign(this, { databases: found, isComplete, problem: undefined });
      }
    } catch (error) {
      this.problem = error;
    }
    this.redraw();
  }

  /** @param {Database} parent */
  childrenOf(parent) {
    return this.databases.filter(({ parent_id }) => parent_id === parent.id);
  }

  /** @param {Database} database whose page this is @param {string} part the page of each branch that the links open */
  view(database, part) {
    const family = familyOf(this.databases, database);
    const { shown, hidden } = shortened(family, { search: this.searched, limit: this.limit, always: database.id });
    /** @param {Partial<BranchTree>} change */
    const set = (change) => {
      Object.assign(this, change);
      this.redraw();
    };
    return html`${
      family.length > ROWS_AT_ONCE || this.searched
        ? html`<input type="search" placeholder=${t('search_branches')} aria-label=${t('search_branches')}
            @input=${(/** @type {Event} */ event) => set({ searched: inputValue(event) })} />`
        : nothing
    }
      <ul class="events">${repeat(
        shown,
        ({ id }) => id,
        (row) => this.rowView(row, database, part),
      )}</ul>
      ${family.length === 1 && this.isComplete ? html`<p class="hint">${t('no_branches')}</p>` : nothing}
      ${hidden > 0 ? html`<button type="button" class="quiet" @click=${() => set({ limit: this.limit + 100 })}>${t('more_branches', { count: count(hidden) })}</button>` : nothing}
      ${this.databases.length >= MAX_DATABASES ? html`<p class="hint">${t('tree_cut', { count: count(MAX_DATABASES) })}</p>` : nothing}
      ${this.problem ? html`<p class="problem" role="alert">${why(this.problem)}</p>` : nothing}`;
  }

  /** @param {import('../api/lineage.js').TreeRow} row @param {Database} current @param {string} part */
  rowView({ name, depth, database }, current, part) {
    return html`<li aria-level=${depth + 1} aria-current=${database?.id === current.id}>
      <div class=${depthClass(depth)}>
        ${
          database
            ? html`<p><a href=${partAddress(database, part)}>${name}</a> ${branchTagsView(database)}</p>
              ${database.branched_at ? html`<small>${t('as_of', { moment: moment(database.branched_at) })}</small>` : nothing}`
            : html`<p>${name} ${this.isComplete ? html`<small class="tag">${t('u_deleted')}</small>` : nothing}</p>`
        }
      </div>
      ${database ? stateView(shownState(database)) : nothing}
    </li>`;
  }
}

/** Opens the same page of another branch. @param {Database} database @param {string} part */
export async function askToSwitch(database, part) {
  let redraw = () => {};
  const tree = new BranchTree(database.tenant, () => redraw());
  const onClick = (/** @type {Event} */ event) => /** @type {Element} */ (event.target).closest('a')?.closest('dialog')?.close();
  // Enter in the search field would close the dialog.
  const onKey = (/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && event.target instanceof HTMLInputElement && event.preventDefault();
  redraw = ask({
    title: t('switch_branch'),
    dismiss: () => t('close'),
    view: () => html`<div class="branches" @click=${onClick} @keydown=${onKey}>${tree.view(database, part)}</div>`,
  });
  await tree.load();
}
