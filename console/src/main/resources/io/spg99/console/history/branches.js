// The tree of branches that a database belongs to, and the dialog that switches between them.

import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { get, partAddress, pathOf } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { count, moment } from '../ui/format.js';
import { ask, branchTagsView, depthClass, valueOf as inputValue, loadedView, shownState, stateView } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { familyOf, findParent, shortened } from './family.js';
import './words-history.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {{databases: Database[], isWhole: boolean, unread: number}} Relatives */

const PER_REQUEST = 500;

const ROWS_AT_ONCE = 15;
const MORE_ROWS = 100;

/**
 * Reads a whole tenant if one request can. Otherwise it reads only the database's ancestors, siblings and own branches.
 *
 * @param {{tenant: string, name: string}} of
 * @param {number} wanted how many siblings and how many branches are needed
 * @returns {Promise<Relatives>}
 */
async function readRelatives(of, wanted) {
  const path = `/v2/tenants/${encodeURIComponent(of.tenant)}/dbs`;
  const all = await get(`${path}?limit=${PER_REQUEST}`);
  if (all.total <= PER_REQUEST) {
    return { databases: all.items, isWhole: true, unread: 0 };
  }
  /** @type {Database} */
  const database = await get(pathOf(of));
  const databases = [database];
  let unread = 0;
  /** @param {string | null} parent */
  const readBranches = async (parent) => {
    for (let offset = 0, total = 1; parent && offset < total; offset += PER_REQUEST) {
      if (offset >= wanted) {
        unread += total - offset;
        return;
      }
      const page = await get(`${path}?parent=${parent}&limit=${PER_REQUEST}&offset=${offset}`);
      databases.push(...page.items);
      total = page.total;
    }
  };
  const readAncestors = async () => {
    for (let parent = await findParent(database); parent; parent = await findParent(parent)) {
      databases.push(parent);
    }
  };
  await Promise.all([readBranches(database.id), readBranches(database.parent_id), readAncestors()]);
  return { databases: [...new Map(databases.map((one) => [one.id, one])).values()], isWhole: false, unread };
}

export class BranchTree {
  /** @param {{tenant: string, name: string}} of a database */
  constructor(of) {
    this.searched = '';
    this.limit = ROWS_AT_ONCE;
    this.list = new Loader(() => readRelatives(of, this.limit), { concerns: ({ kind, tenant }) => tenant === of.tenant && kind !== 'scale_state' });
  }

  get databases() {
    return this.list.value?.databases ?? [];
  }

  /** @param {Database} parent */
  childrenOf(parent) {
    return this.databases.filter(({ parent_id }) => parent_id === parent.id);
  }

  /** @param {Database} database whose page this is @param {string} part the page of each branch that the links open */
  view(database, part) {
    return loadedView(this.list, (relatives) => this.treeView(relatives, database, part));
  }

  /** @param {Relatives} relatives @param {Database} database @param {string} part */
  treeView({ databases, isWhole, unread }, database, part) {
    const family = familyOf(databases, database);
    const { shown, hidden } = shortened(family, { search: this.searched, limit: this.limit, always: database.id });
    /** @param {Partial<BranchTree>} change */
    const set = (change) => {
      Object.assign(this, change);
      this.list.redraw();
    };
    const showMore = () => {
      set({ limit: this.limit + MORE_ROWS });
      if (unread > 0) {
        this.list.load();
      }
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
      ${family.length === 1 ? html`<p class="hint">${t('no_branches')}</p>` : nothing}
      ${hidden + unread > 0 ? html`<button type="button" class="quiet" @click=${showMore}>${t('more_branches', { count: count(hidden + unread) })}</button>` : nothing}
      ${isWhole ? nothing : html`<p class="hint">${t('tree_cut')}</p>`}`;
  }

  /** @param {import('../api/lineage.js').TreeRow} row @param {Database} current @param {string} part */
  rowView({ name, depth, database }, current, part) {
    return html`<li aria-level=${depth + 1} aria-current=${database?.id === current.id}>
      <div class=${depthClass(depth)}>
        ${
          database
            ? html`<p><a href=${partAddress(database, part)}>${name}</a> ${branchTagsView(database)}</p>
              ${database.branched_at ? html`<small>${t('as_of', { moment: moment(database.branched_at) })}</small>` : nothing}`
            : html`<p>${name} <small class="tag">${t('u_deleted')}</small></p>`
        }
      </div>
      ${database ? stateView(shownState(database)) : nothing}
    </li>`;
  }
}

/** Opens the same page of another branch. @param {Database} database @param {string} part */
export function askToSwitch(database, part) {
  const tree = new BranchTree(database);
  const onClick = (/** @type {Event} */ event) => /** @type {Element} */ (event.target).closest('a')?.closest('dialog')?.close();
  // Enter in the search field would close the dialog.
  const onKey = (/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && event.target instanceof HTMLInputElement && event.preventDefault();
  ask({
    title: t('switch_branch'),
    loader: tree.list,
    dismiss: () => t('close'),
    view: () => html`<div class="branches" @click=${onClick} @keydown=${onKey}>${tree.view(database, part)}</div>`,
  });
}
