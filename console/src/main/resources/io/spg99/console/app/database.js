// The frame of a database's pages: its name, what can be done to it, and its tabs. It keeps the database's record up to date.

import { html, nothing } from 'lit-html';
import { ApiError, get, getTagged, pathOf } from '../api/api.js';
import * as live from '../api/live.js';
import { may } from '../api/rights.js';
import { askToRestart, branch, canRestart, canStop, canWake, stop, wake } from '../databases/actions.js';
import { withStyle } from '../ui/later.js';
import { attempt, branchTagsView, closeDialogs, emptyView, failedView, loadingView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { PARTS, tabsView } from './tabs.js';

/** @typedef {import('../api/types.js').Database} Database */

const REFRESH_MS = 5000;

const RESTORING_MS = 1000;

/** While nobody looks, or it sleeps and nothing has happened to it since the last time. */
const CALM_MS = 30_000;

/** A burst of new branches is counted once. */
const COUNT_MS = 1000;

/** These tabs read the database's contents once, so they are opened again after a restore or an import. */
const SHOW_CONTENTS = ['tables', 'roles', 'extensions', 'jobs'];

/** The page that was closed last: going to another tab of its database shows that at once. @type {Partial<DatabasePage> | undefined} */
let last;

export class DatabasePage {
  /**
   * @param {string} tenant
   * @param {string} name
   * @param {string} [part] one of {@link PARTS}; without one, the overview
   */
  constructor(tenant, name, part = '') {
    this.path = pathOf({ tenant, name });
    this.tenant = tenant;
    this.name = name;
    const known = last?.path === this.path ? last : undefined;
    /** @type {Database | undefined} */
    this.database = known?.database;
    /** The tag of that record's settings. @type {string} */
    this.tag = known?.tag ?? '*';
    /** The number of its own branches. @type {number | undefined} */
    this.branches = known?.branches;
    /** @type {unknown} */
    this.problem = undefined;
    /** Of a branch, once its module is loaded. @type {import('../history/origin.js').Origin | undefined} */
    this.origin = undefined;
    /** Loaded for an unfinished import. @type {typeof import('../databases/moving-in.js') | undefined} */
    this.movingIn = undefined;
    this.asked = 0;
    this.isOpen = false;
    /** Something that the next answer may not tell yet. */
    this.happened = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.countSoon = undefined;
    this.partName = Object.hasOwn(PARTS, part) ? part : 'overview';
    /** It is opened once the database is known, because what the user types belongs to its ID. @type {import('../api/types.js').Page | undefined} */
    this.part = undefined;
  }

  get id() {
    return this.database?.id ?? '';
  }

  /** Replaces the open tab, if there is one. */
  openPart() {
    this.part?.close();
    this.part = PARTS[this.partName](this, new URLSearchParams(location.hash.split('?')[1]));
    this.part.open();
  }

  open() {
    this.isOpen = true;
    this.load().then(() => this.countBranches());
    if (this.database) {
      this.openPart();
    }
    this.loadOrigin();
    this.unfollow = live.follow((event) => this.onEvent(event));
  }

  close() {
    this.isOpen = false;
    this.part?.close();
    clearTimeout(this.soon);
    clearTimeout(this.countSoon);
    this.unfollow?.();
    const { path, database, tag, branches } = this;
    last = this.problem ? undefined : { path, database, tag, branches };
  }

  search() {
    this.part?.search?.();
  }

  title() {
    return `${t(this.partName)} · ${this.tenant} / ${this.name}`;
  }

  /** @param {import('../api/types.js').Happening} event */
  onEvent(event) {
    if (event.kind === live.MISSED) {
      this.load().then(() => this.countBranches());
      return;
    }
    if (event.tenant === this.tenant && [event.from, event.to].some((state) => state === 'creating' || state === 'deleted')) {
      this.countSoon ??= setTimeout(() => this.countBranches(), COUNT_MS);
    }
    if (event.tenant !== this.tenant || event.name !== this.name) {
      return;
    }
    this.happened = true;
    if (this.database && event.to) {
      // Shown at once; the rest follows with the answer.
      this.database = { ...this.database, [event.kind]: event.to };
    }
    update();
    this.load();
  }

  async load() {
    clearTimeout(this.soon);
    const mine = ++this.asked;
    try {
      const { value, tag } = await getTagged(this.path);
      if (mine !== this.asked && this.database) {
        return;
      }
      this.show(value, tag);
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    if (this.isOpen) {
      clearTimeout(this.soon);
      const calm = document.hidden || (this.database?.state === 'stopped' && !this.happened);
      this.happened = false;
      this.soon = setTimeout(() => this.load(), this.database?.restoring ? RESTORING_MS : calm ? CALM_MS : REFRESH_MS);
      update();
    }
  }

  /** @param {Database} database @param {string} tag */
  show(database, tag) {
    const isOther = this.id !== database.id;
    const isReplaced = !!this.database && (this.database.timeline_id !== database.timeline_id || (!!this.database.import && !database.import));
    this.database = database;
    this.tag = tag;
    if (!this.isOpen) {
      return;
    }
    if (isOther && this.part) {
      // The open dialogs were meant for the database that had this name before.
      closeDialogs();
      this.origin = this.branches = undefined;
    }
    if (isOther || (isReplaced && SHOW_CONTENTS.includes(this.partName))) {
      this.openPart();
    }
    this.part?.refresh?.();
    this.loadOrigin();
    this.loadMovingIn();
  }

  async countBranches() {
    this.countSoon = undefined;
    if (this.database && this.isOpen) {
      const found = await get(`/v2/tenants/${encodeURIComponent(this.tenant)}/dbs?limit=1&parent=${this.database.id}`).catch(() => undefined);
      this.branches = found?.total ?? this.branches;
      update();
    }
  }

  async loadMovingIn() {
    if (this.database?.import && !this.movingIn) {
      this.movingIn = await import('../databases/moving-in.js').catch(() => undefined);
      update();
    }
  }

  /** A failure needs no message: the next load tries again, and each action looks for the parent itself. */
  async loadOrigin() {
    const module = this.database?.parent && (await import('../history/origin.js').catch(() => undefined));
    if (module && this.database && !this.origin) {
      this.origin = new module.Origin(this);
      this.origin.findParent(this.database).catch(() => {});
      update();
    }
  }

  view() {
    if (this.problem instanceof ApiError && this.problem.status === 404) {
      return html`<h1 class="unseen">${this.name}</h1>${emptyView(t('gone'), html`<a href="#/databases">${t('back')}</a>`)}`;
    }
    if (!this.database) {
      return this.problem ? failedView(this.problem, () => this.load()) : loadingView();
    }
    const database = this.database;
    const switchBranch = () =>
      attempt(async () => (await withStyle('history/history.css', import('../history/branches.js'))).askToSwitch(database, this.partName));
    return html`<header class="title">
        <h1><a href="#/databases?tenant=${encodeURIComponent(this.tenant)}">${this.tenant}</a> / ${database.name} ${database.parent ? nothing : branchTagsView(database)}</h1>
        ${database.parent || this.branches ? html`<button class="quiet small switch" aria-haspopup="dialog" @click=${switchBranch}>${t('switch_branch')}</button>` : nothing}
        <div class="actions">
          ${may('can_create_db') && !database.import ? html`<button class="quiet" @click=${() => branch(database)}>${t('create_branch')}</button>` : nothing}
          ${canWake(database) ? html`<button class="primary" @click=${() => wake(database)}>${t('wake')}</button>` : nothing}
          ${canRestart(database) ? html`<button class="quiet" @click=${() => askToRestart(database)}>${t('restart')}</button>` : nothing}
          ${canStop(database) ? html`<button class="quiet" @click=${() => stop(database)}>${t('stop')}</button>` : nothing}
        </div>
      </header>
      ${database.parent ? this.origin?.view(database) : nothing}
      ${database.import && database.state !== 'deleting' ? this.movingIn?.unfinishedView(database, database.import) : nothing}
      ${database.restoring ? html`<p class="card restoring" role="status">${t('restoring_now')}</p>` : nothing}
      ${tabsView(database, this.partName)} ${this.part?.view()}`;
  }
}
