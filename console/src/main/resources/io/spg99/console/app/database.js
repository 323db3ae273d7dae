// The frame of a database's pages: its name, what can be done to it, and its tabs. It keeps the database's record up to date.

import { html, nothing } from 'lit-html';
import { ApiError, get, getTagged, pathOf } from '../api/api.js';
import { isLost } from '../api/contact.js';
import * as live from '../api/live.js';
import { Loader } from '../api/loader.js';
import { may } from '../api/rights.js';
import { askToRestart, branch, canRestart, canStop, canWake, stop, wake } from '../databases/actions.js';
import { withStyle } from '../ui/later.js';
import { attempt, branchTagsView, closeDialogs, emptyView, failedView, loadingView, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { PARTS, tabsView } from './tabs.js';

/** @typedef {import('../api/types.js').Database} Database */

const REFRESH_MS = 5000;

const RESTORING_MS = 1000;

/** While the database sleeps. */
const CALM_MS = 30_000;

/** These tabs show the database's record, so a failure to load it replaces them. */
const SHOW_RECORD = ['overview', 'history', 'settings', 'replication'];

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
    this.record = new Loader(() => getTagged(this.path), {
      everyMs: (found) => (found?.value.restoring ? RESTORING_MS : found?.value.state === 'stopped' ? CALM_MS : REFRESH_MS),
      concerns: (event) => this.isOwn(event),
      loaded: ({ value, tag }) => this.take(value, tag),
    });
    /** @type {Loader<number>} */
    this.branchCount = new Loader(async () => (await get(`/v2/tenants/${encodeURIComponent(tenant)}/dbs?limit=1&parent=${this.database?.id}`)).total, {
      concerns: (event) => event.tenant === tenant && [event.from, event.to].some((state) => state === 'creating' || state === 'deleted'),
    });
    this.branchCount.answer = known?.branches;
    /** Of a branch, once its module is loaded. @type {import('../history/origin.js').Origin | undefined} */
    this.origin = undefined;
    /** Loaded for an unfinished import. @type {typeof import('../databases/moving-in.js') | undefined} */
    this.movingIn = undefined;
    this.isOpen = false;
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

  get branches() {
    return this.branchCount.value;
  }

  open() {
    this.isOpen = true;
    this.record.open();
    if (this.database) {
      this.branchCount.open();
      this.openPart();
    }
    this.loadOrigin();
    this.unfollow = live.follow((event) => this.onEvent(event));
  }

  close() {
    this.isOpen = false;
    this.part?.close();
    this.record.close();
    this.branchCount.close();
    this.origin?.close();
    this.unfollow?.();
    const { path, database, tag, branches } = this;
    last = this.record.problem ? undefined : { path, database, tag, branches };
  }

  search() {
    this.part?.search?.();
  }

  title() {
    return `${t(this.partName)} · ${this.tenant} / ${this.name}`;
  }

  /** @param {import('../api/types.js').Happening} event */
  isOwn({ tenant, name }) {
    return tenant === this.tenant && name === this.name;
  }

  /** A new state is shown at once, and the rest follows with the record. @param {import('../api/types.js').Happening} event */
  onEvent(event) {
    if (this.isOwn(event) && this.database && event.kind.endsWith('state')) {
      this.database = { ...this.database, [event.kind]: event.to };
      update();
    }
  }

  /** @param {Database} database @param {string} tag */
  take(database, tag) {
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
      this.origin?.close();
      this.origin = this.branchCount.answer = undefined;
    }
    if (isOther) {
      this.branchCount.open();
    }
    if (isOther || (isReplaced && SHOW_CONTENTS.includes(this.partName))) {
      this.openPart();
    }
    this.part?.refresh?.();
    this.loadOrigin();
    this.loadMovingIn();
  }

  async loadMovingIn() {
    if (this.database?.import && !this.movingIn) {
      this.movingIn = await import('../databases/moving-in.js').catch(() => undefined);
      update();
    }
  }

  /** A failure needs no message: the next load tries again. */
  async loadOrigin() {
    const module = this.database?.parent && (await withStyle('history/history.css', import('../history/origin.js')).catch(() => undefined));
    if (module && this.database && this.isOpen && !this.origin) {
      this.origin = new module.Origin(this.database);
      this.origin.open();
      update();
    }
  }

  view() {
    const { problem } = this.record;
    if (problem instanceof ApiError && problem.status === 404) {
      return html`<h1 class="unseen">${this.name}</h1>${emptyView(t('gone'), html`<a href="#/databases">${t('back')}</a>`)}`;
    }
    const failure = problem && !(this.database && isLost()) ? failedView(problem, () => this.record.retry()) : undefined;
    if (!this.database) {
      return failure ?? loadingView();
    }
    const database = failure ? { ...this.database, state: 'unknown' } : this.database;
    const content = failure && SHOW_RECORD.includes(this.partName) ? failure : this.part?.view();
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
      ${tabsView(database, this.partName)} ${content}
      ${failure && content !== failure ? html`<p class="problem" role="status">${why(problem)}</p>` : nothing}`;
  }
}
