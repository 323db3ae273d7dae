// One database: how it is, what can be changed, how to connect, what happened to it.

import { html, noChange, nothing } from 'lit-html';
import { live as asTyped } from 'lit-html/directives/live.js';
import { askToDelete, askToRestart, branch, canRestart, canStop, canWake, stop, wake } from './actions.js';
import { newest } from './activity-rows.js';
import { addressOf, ApiError, get, getTagged, pathOf, post, serverTime } from './api.js';
import { access, CA_FILE, CLIENTS } from './connect.js';
import { isLost } from './contact.js';
import { Feed } from './feed.js';
import { ago, count, milliseconds, moment, size } from './format.js';
import { happeningView } from './happenings.js';
import { LaterPage, withStyle } from './later.js';
import * as live from './live.js';
import { localText } from './local-time.js';
import { lastErrorView } from './notice.js';
import { profileSize, profileText } from './profiles.js';
import { may } from './rights.js';
import { ask, attempt, branchTagsView, copyButton, emptyView, failedView, loadingView, Refusal, say, shownState, stateView, update } from './ui.js';
import { hasText, t } from './words.js';

/** @typedef {import('./types.js').Database} Database */
/** @typedef {import('./types.js').Happening} Happening */
/** @typedef {import('./types.js').DatabaseCredentials} Credentials */
/** @typedef {import('./types.js').Setting} Setting */

const REFRESH_MS = 5000;

const RESTORING_MS = 1000;

/** While nobody looks, or it sleeps and nothing has happened to it since the last time. */
const CALM_MS = 30_000;

/**
 * What a database has beside its overview: pages within this one, by the last part of the address. A tab's text is the word of the same name.
 *
 * @type {Record<string, (host: import('./types.js').Host, query: URLSearchParams) => import('./types.js').Page>}
 */
const PARTS = {
  tables: ({ tenant, name }, query) => asOwner(import('./tables.js'), ({ TablesPage }) => new TablesPage(tenant, name, query)),
  sql: (host) => asOwner(import('./sql.js'), ({ sqlPageOf }) => sqlPageOf(host)),
  history: (host, query) => new LaterPage(async () => new (await withStyle('history.css', import('./history-tab.js'))).HistoryPage(host, query)),
  roles: ({ tenant, name }) => asOwner(import('./roles.js'), ({ RolesPage }) => new RolesPage(tenant, name)),
  extensions: ({ tenant, name }) => asOwner(import('./extensions.js'), ({ ExtensionsPage }) => new ExtensionsPage(tenant, name)),
  jobs: (host) => asOwner(import('./jobs.js'), ({ JobsPage }) => new JobsPage(host)),
  replication: (host) => new LaterPage(async () => new (await import('./replication.js')).ReplicationPage(host)),
  metrics: ({ tenant, name }) => new LaterPage(async () => new (await withStyle('metrics.css', import('./metrics.js'))).MetricsPart(tenant, name)),
  clients: (host) => new LaterPage(async () => new (await import('./clients.js')).ClientsPage(host)),
  queries: ({ tenant, name }) => new LaterPage(async () => new (await withStyle('monitoring.css', import('./queries.js'))).QueriesPage(tenant, name)),
  logs: ({ tenant, name }) => new LaterPage(async () => new (await withStyle('monitoring.css', import('./logs.js'))).LogsPage(tenant, name)),
};

/** These tabs read the database's contents once, so they are opened again after a restore or an import. */
const SHOW_CONTENTS = ['tables', 'roles', 'extensions', 'jobs'];

/**
 * A tab that runs SQL as the database's owner, which only a key that may see the owner's password can do.
 *
 * @template T
 * @param {Promise<T>} module
 * @param {(module: T) => import('./types.js').Page} create
 * @returns {import('./types.js').Page}
 */
function asOwner(module, create) {
  return may('can_create_db')
    ? new LaterPage(async () => create(await withStyle('data.css', module)))
    : { open() {}, close() {}, view: () => html`<section class="card"><p>${t('no_sql')}</p></section>` };
}

/** The database that was shown last: going to another of its tabs shows it at once. @type {{database: Database, tag: string} | undefined} */
let last;

/** The number of rows under Recent activity. */
const RECENT = 12;

/** The way from one profile to another, in order. */
const PHASES = ['PREPARING', 'FREEZING', 'DRAINING', 'STOPPING_OLD', 'STARTING_NEW', 'SWITCHING', 'COOLDOWN'];

/** The settings that the server declares. @type {Setting[] | undefined} */
let declared;

/** The highest version of PostgreSQL that the platform had when the settings were read. */
let newestVersion = 0;

/** The Replication tab has these settings. */
const ELSEWHERE = ['replicas', 'logical_replication'];

/** Offers a higher version of PostgreSQL. @param {Database} database */
function upgradeView(database) {
  const version = database.postgres_version;
  const upgrade = () => attempt(async () => (await import('./upgrading.js')).askToUpgrade(database, newestVersion));
  return version && version < newestVersion && may('can_scale') && may('can_delete')
    ? html`<p><button class="quiet small" ?disabled=${database.restoring} @click=${upgrade}>${t('upgrade_to', { version: newestVersion })}</button></p>`
    : nothing;
}

export class DatabasePage {
  /**
   * @param {string} tenant
   * @param {string} name
   * @param {string} [part] one of {@link PARTS}; without one, the overview
   * @param {URLSearchParams} [query] for that part
   */
  constructor(tenant, name, part = '', query = new URLSearchParams()) {
    this.path = pathOf({ tenant, name });
    this.tenant = tenant;
    this.name = name;
    this.partName = Object.hasOwn(PARTS, part) ? part : '';
    this.part = this.partName ? PARTS[part](this, query) : undefined;
    const known = last?.database.tenant === tenant && last.database.name === name ? last : undefined;
    /** @type {Database | undefined} */
    this.database = known?.database;
    /** Of the settings that the form shows. */
    this.tag = known?.tag ?? '*';
    /** @type {unknown} */
    this.problem = undefined;
    this.recent = new Feed({ database: `${tenant}/${name}` });
    /** @type {Credentials | undefined} */
    this.credentials = undefined;
    /** Of a branch, once its module is loaded. @type {import('./origin.js').Origin | undefined} */
    this.origin = undefined;
    /** Loaded for an unfinished import. @type {typeof import('./moving-in.js') | undefined} */
    this.movingIn = undefined;
    /** @type {typeof import('./clients.js') | undefined} */
    this.clients = undefined;
    /** The text of the expiry's field, while it has changes that are not saved. */
    this.expiry = '';
    /** Loaded when the user types an expiry. @type {typeof import('./moments.js') | undefined} */
    this.moments = undefined;
    this.asked = 0;
    this.client = 'psql';
    this.verified = false;
    this.shown = false;
    /** The names of the form's fields that the user has changed. @type {Set<string>} */
    this.touched = new Set();
    this.isOpen = false;
    /** Something that the next answer may not tell yet. */
    this.happened = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
  }

  open() {
    this.isOpen = true;
    this.load();
    this.part?.open();
    if (!this.part) {
      this.recent.open();
    }
    this.loadCredentials();
    this.loadOrigin();
    this.unfollow = live.follow((event) => this.onEvent(event));
  }

  close() {
    this.isOpen = false;
    this.part?.close();
    this.recent.close();
    clearTimeout(this.soon);
    this.unfollow?.();
  }

  search() {
    this.part?.search?.();
  }

  /** @param {Happening} event */
  onEvent(event) {
    if (event.kind === live.MISSED) {
      this.load();
      if (!this.credentials) {
        this.loadCredentials();
      }
      return;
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
    if (event.operation?.startsWith('rotate')) {
      this.loadCredentials();
    }
  }

  async load() {
    clearTimeout(this.soon);
    const mine = ++this.asked;
    try {
      // An older node lacks this route, so the next load tries again.
      if (!declared) {
        const offered = await get('/v2/database-settings').catch(() => undefined);
        declared = offered?.items;
        newestVersion = offered?.postgres_versions?.at(-1) ?? 0;
      }
      const { value, tag } = await getTagged(this.path);
      if (mine !== this.asked && this.database) {
        return;
      }
      this.show(value);
      if (!this.edited) {
        this.tag = tag;
      }
      this.problem = undefined;
      last = { database: value, tag };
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

  /** @param {Database} database */
  show(database) {
    const isReplaced = !!this.database && (this.database.timeline_id !== database.timeline_id || (!!this.database.import && !database.import));
    this.database = database;
    if (!this.isOpen) {
      return;
    }
    if (isReplaced && SHOW_CONTENTS.includes(this.partName)) {
      this.part?.close();
      this.part = PARTS[this.partName](this, new URLSearchParams(location.hash.split('?')[1]));
      this.part.open();
    }
    this.part?.refresh?.();
    this.loadOrigin();
    this.loadMovingIn();
    this.loadClients();
  }

  async loadClients() {
    if (this.database?.awake_because?.length && !this.clients) {
      this.clients = await import('./clients.js').catch(() => undefined);
      update();
    }
  }

  async loadMovingIn() {
    if (this.database?.import && !this.movingIn) {
      this.movingIn = await import('./moving-in.js').catch(() => undefined);
      update();
    }
  }

  async loadCredentials() {
    if (!this.part && may('can_create_db')) {
      // After a failure, the page says that there is no such database.
      this.credentials = await get(`${this.path}/credentials`).catch(() => undefined);
      update();
    }
  }

  /** A failure needs no message: the next load tries again, and each action looks for the parent itself. */
  async loadOrigin() {
    const module = this.database?.parent && (await import('./origin.js').catch(() => undefined));
    if (module && this.database && !this.origin) {
      this.origin = new module.Origin(this);
      this.origin.findParent(this.database).catch(() => {});
      update();
    }
  }

  view() {
    if (this.problem instanceof ApiError && this.problem.status === 404) {
      return emptyView(t('gone'), html`<a href="#/databases">${t('back')}</a>`);
    }
    if (!this.database) {
      return this.problem ? failedView(this.problem, () => this.load()) : loadingView();
    }
    const database = this.database;
    return html`<header class="title">
        <h1><a href="#/databases?search=${encodeURIComponent(`${this.tenant}/`)}">${this.tenant}</a> / ${database.name} ${database.parent ? nothing : branchTagsView(database)}</h1>
        <div class="actions">
          ${may('can_create_db') && !database.import ? html`<button class="quiet" @click=${() => branch(database)}>${t('create_branch')}</button>` : nothing}
          ${canWake(database) ? html`<button class="primary" @click=${() => wake(database)}>${t('wake')}</button>` : nothing}
          ${canRestart(database) ? html`<button class="quiet" @click=${() => askToRestart(database)}>${t('restart')}</button>` : nothing}
          ${canStop(database) ? html`<button class="quiet" @click=${() => stop(database)}>${t('stop')}</button>` : nothing}
          ${may('can_delete')
            ? html`<button class="quiet bad" @click=${() => askToDelete(database, () => (location.hash = '#/databases'))}>${t('delete')}</button>`
            : nothing}
        </div>
      </header>
      ${database.parent ? this.origin?.view(database) : nothing}
      ${database.import && database.state !== 'deleting' ? this.movingIn?.unfinishedView(database, database.import) : nothing}
      ${database.restoring ? html`<p class="card restoring" role="status">${t('restoring_now')}</p>` : nothing}
      ${this.tabsView(database)} ${this.part ? this.part.view() : this.overview(database)}`;
  }

  /** @param {Database} database */
  tabsView(database) {
    const names = Object.keys(PARTS);
    const here = addressOf(database);
    return html`<div class="tabs" role="navigation" aria-label=${database.name}>
      ${['', ...names].map(
        (name) =>
          html`<a href=${name ? `${here}/${name}` : here} aria-current=${name === this.partName ? 'page' : nothing}>${t(name || 'overview')}</a>`,
      )}
      ${this.part ? stateView(shownState(database)) : nothing}
    </div>`;
  }

  /** @param {Database} database */
  overview(database) {
    return html`${this.stateView(database)} ${this.clients?.awakeView(database.awake_because)}
      <div class="columns">
        <div>${this.connectView(database)} ${this.settingsView(database)}</div>
        <div>${this.detailsView(database)} ${this.recentView()}</div>
      </div>`;
  }

  /** @param {Database} database */
  stateView(database) {
    const state = isLost() ? 'unknown' : shownState(database);
    const hint =
      state !== 'ready'
        ? t(`h_${state}`)
        : database.idle_timeout === 'never'
          ? t('h_ready_never')
          : t('h_ready', { idle: database.idle_timeout });
    return html`<section class="card now" aria-live="polite">
      <p>${stateView(state)} <span>${state.startsWith('import_') ? nothing : hint}</span></p>
      ${isLost() ? nothing : this.phasesView(database)}
      ${lastErrorView(database)}
      ${database.held_back ? html`<p><b>${t('held_back')}:</b> <span lang="en">${database.held_back}</span></p>` : nothing}
      <dl class="figures">
        <div><dt>${t('profile')}</dt><dd>${database.current_profile} <small>${profileSize(database.current_profile)}</small></dd></div>
        <div><dt>${t('connections')}</dt><dd>${count(database.active_connections)}</dd></div>
        <div><dt>${t('storage')}</dt><dd>${size(database.storage_bytes)}</dd></div>
        <div><dt>${t('last_used')}</dt><dd title=${moment(database.last_used_at)}>${ago(database.last_used_at)}</dd></div>
      </dl>
    </section>`;
  }

  /** A change of profile, step by step, while one is under way. @param {Database} database */
  phasesView(database) {
    if (database.scale_state === 'FAILED') {
      return html`<p class="problem">${t('p_FAILED')} ${database.scale_failure_reason}</p>`;
    }
    const now = PHASES.indexOf(database.scale_state);
    if (now < 0) {
      return nothing;
    }
    return html`<div class="phases">
      <p>
        ${database.current_profile === database.target_profile
          ? t('profile_is', { profile: database.target_profile })
          : t('changing_profile', { from: database.current_profile, to: database.target_profile })}
      </p>
      <ol>
        ${PHASES.map(
          (phase, i) =>
            html`<li class=${i < now || now === PHASES.length - 1 ? 'over' : i === now ? 'now' : ''} aria-current=${i === now ? 'step' : nothing}>
              ${t(`p_${phase}`)}
            </li>`,
        )}
      </ol>
    </div>`;
  }

  /** @param {Database} database */
  connectView(database) {
    if (!this.credentials) {
      return may('can_create_db') ? nothing : html`<section class="card"><h2>${t('connect')}</h2><p>${t('no_credentials')}</p></section>`;
    }
    /** @type {Record<string, (access: import('./connect.js').Access) => string>} */
    const clients = CLIENTS;
    const text = clients[this.client](access(this.credentials, database.name, this.verified));
    const shown = this.shown ? text : text.replaceAll(this.credentials.pg_password, '••••••••');
    /** @param {Partial<DatabasePage>} change */
    const set = (change) => () => {
      Object.assign(this, change);
      update();
    };
    return html`<section class="card connect">
      <h2>${t('connect')}</h2>
      <div class="chips" role="group" aria-label=${t('connect')}>
        ${Object.keys(CLIENTS).map(
          (client) => html`<button class="chip" aria-pressed=${client === this.client} @click=${set({ client })}>${client}</button>`,
        )}
      </div>
      <div class="code"><pre tabindex="0">${shown}</pre>${copyButton(text)}</div>
      <div class="row">
        <label class="check"><input type="checkbox" .checked=${this.verified} @change=${set({ verified: !this.verified })} />${t('verify_ca')}</label>
        <button class="quiet small" @click=${set({ shown: !this.shown })}>${t(this.shown ? 'hide_password' : 'show_password')}</button>
      </div>
      ${this.verified ? html`<p class="hint">${t('verify_hint')} <a href="/v2/ca.crt" download=${CA_FILE}>${t('download_ca')}</a></p>` : nothing}
      ${database.parent
        ? html`<div class="row">
            <span class="hint">${t('branch_password')}</span>
            <button class="quiet small" @click=${() => this.askToRotate(database)}>${t('rotate')}</button>
          </div>`
        : nothing}
    </section>`;
  }

  /** @param {Database} database a branch */
  askToRotate(database) {
    ask({
      title: t('rotate_question', database),
      action: t('rotate'),
      dangerous: true,
      view: () => html`<p>${t('rotate_hint')}</p>`,
      work: async () => {
        this.credentials = await post(`${this.path}/credentials/rotate`);
        say(t('rotated', database));
      },
    });
  }

  /** @param {Record<string, any>} database @param {Setting} setting @param {boolean} fixed */
  fieldView(database, { name, form, choices, default: reset }, fixed) {
    const value = database[name === 'size' ? 'target_profile' : name];
    const hint = hasText(`${name}_hint`) ? t(`${name}_hint`) : nothing;
    if (form === 'on|off') {
      return html`<label class="check"><input type="checkbox" name=${name} ?disabled=${fixed} .defaultChecked=${value} /><span>${t(name)}<small>${hint}</small></span></label>`;
    }
    if (choices.length > 0) {
      return html`<label>${t(name)}<select name=${name} ?disabled=${fixed} .value=${this.edited ? noChange : asTyped(value)}>
        ${choices.map((choice) => html`<option value=${choice} ?selected=${choice === value}>${profileText(t(choice))}</option>`)}
        ${reset ? nothing : html`<option value="default">${t('by_default')}</option>`}
      </select><small>${hint}</small></label>`;
    }
    const isExpiry = name === 'expires_at';
    const expiry = isExpiry && (this.touched.has(name) ? this.moments?.parseExpiry(this.expiry, serverTime())?.at : value);
    const unit = { SIZE: 'MB', RATE: 'MB/s' }[form];
    const text = value && unit ? `${value / 1e6} ${unit}` : value && isExpiry ? localText(Date.parse(value)) : [value].flat().join(', ');
    return html`<label>${t(name)}<input name=${name} autocomplete="off" ?required=${form === 'TIME' && !isExpiry} ?disabled=${fixed} .defaultValue=${text} /><small>
      ${expiry ? html`<span class="problem">${t('expires_at_is', { moment: moment(expiry) })}</span>` : nothing} ${unit ? t('limit_hint') : hint}
    </small></label>`;
  }

  /** @param {Database} database */
  settingsView(database) {
    const fixed = !may('can_scale');
    const onInput = async (/** @type {Event} */ event) => {
      const { name, value } = /** @type {HTMLInputElement} */ (event.target);
      this.touched.add(name);
      this.expiry = name === 'expires_at' ? value : this.expiry;
      update();
      if (name === 'expires_at' && !this.moments) {
        this.moments = await import('./moments.js').catch(() => undefined);
        update();
      }
    };
    return html`<section class="card">
      <h2>${t('settings')}</h2>
      <form class="settings" @input=${onInput} @submit=${(/** @type {SubmitEvent} */ event) => this.save(event)}>
        ${declared?.filter(({ name }) => !ELSEWHERE.includes(name)).map((setting) => this.fieldView(database, setting, fixed || setting.fixed))}
        ${fixed ? nothing : html`<footer><button class="primary" ?disabled=${!this.edited}>${t('save')}</button></footer>`}
      </form>
    </section>`;
  }

  /** @param {SubmitEvent} event */
  save(event) {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    return attempt(async () => (await import('./saving.js')).save(this, form, declared));
  }

  /** @returns {boolean} whether the form has changes that are not saved */
  get edited() {
    return this.touched.size > 0;
  }

  /** @param {Database} database */
  detailsView(database) {
    const recovery = database.estimated_recovery_seconds;
    /** @type {[string, unknown][]} */
    const facts = [
      ['created', moment(database.created_at)],
      ['next_job_at', moment(database.next_job_at) || null],
      ['postgres_version', database.postgres_version ?? null],
      ['postgres_build', database.postgres_build ?? null],
      ['safekeeper_group', database.safekeeper_group ?? null],
      ['generation', database.generation],
      ['node', database.worker_id],
      ['wal_end', database.wal_lsn],
      ['snapshot', database.snapshot_lsn],
      ['recovery_time', recovery === undefined ? null : milliseconds(recovery * 1000)],
      ['why_profile', database.scale_reason],
      ['last_error', database.last_error],
      ['id', html`<code>${database.id}</code>`],
    ];
    return html`<section class="card">
      <h2>${t('details')}</h2>
      <dl class="facts">
        ${facts.filter(([, value]) => value !== null).map(([name, value]) => html`<dt>${t(name)}</dt><dd>${value}</dd>`)}
      </dl>
      ${upgradeView(database)}
    </section>`;
  }

  recentView() {
    const rows = newest(this.recent.rows() ?? [], RECENT);
    return html`<section class="card">
      <h2>${t('recent')}</h2>
      ${rows.length === 0
        ? html`<p class="hint">${t('nothing_happened')}</p>`
        : html`<ol class="happenings">${rows.map((row) => happeningView(row, false))}</ol>`}
    </section>`;
  }
}
