// The tab Overview: whether a database is healthy, how to connect to it, and what has happened to it. It wakes nothing.

import { html, nothing } from 'lit-html';
import { newest, openJobProblem, withoutRepeatedJobEvents } from '../activity/activity-rows.js';
import { feedOptions, readFeed } from '../activity/feed.js';
import { happeningView } from '../activity/happenings.js';
import { addressOf, get, serverTime } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { Loader } from '../api/loader.js';
import { DAY } from '../api/local-time.js';
import { ago, count, duration, milliseconds, moment, size } from '../ui/format.js';
import { withStyle } from '../ui/later.js';
import { lastErrorView } from '../ui/notice.js';
import { profileSize } from '../ui/profiles.js';
import { byKey, changedView, dataSizeView, labelsView, loadedView, shownState, stateView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { ConnectCard } from './connect-card.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').Happening} Happening */

/** The number of rows under Recent activity. */
const RECENT = 12;

/** The number of events of jobs among which a problem is looked for. */
const JOB_EVENTS = 50;

export class OverviewPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    const filter = { database: `${host.tenant}/${host.name}` };
    this.recent = new Loader(() => readFeed(filter), feedOptions(filter));
    this.connect = new ConnectCard(host);
    /** Newest first. Reading the jobs themselves would wake the database. @type {Loader<{items: Happening[]}>} */
    this.jobEvents = new Loader(() => get(`/v2/activity?${new URLSearchParams({ ...filter, kind: 'job', limit: String(JOB_EVENTS) })}`), {
      concerns: ({ kind, tenant, name }) => kind === 'job' && filter.database === `${tenant}/${name}`,
    });
    /** Loaded for a database that is awake. @type {typeof import('../monitoring/clients.js') | undefined} */
    this.clients = undefined;
    /** Loaded for a change of the profile. @type {typeof import('./phases.js') | undefined} */
    this.phases = undefined;
  }

  open() {
    this.recent.open();
    this.connect.open();
    this.jobEvents.open();
    this.refresh();
  }

  close() {
    this.recent.close();
    this.connect.close();
    this.jobEvents.close();
  }

  async refresh() {
    const { awake_because: causes, scale_state: phase = 'STEADY' } = this.host.database ?? {};
    this.clients ??= causes?.length ? await import('../monitoring/clients.js').catch(() => undefined) : undefined;
    this.phases ??= phase === 'STEADY' ? undefined : await withStyle('databases/phases.css', import('./phases.js')).catch(() => undefined);
    update();
  }

  view() {
    const { database } = this.host;
    return (
      database &&
      html`${this.healthView(database)}
        <div class="columns overview">
          <div>${this.connect.view(database)} ${this.clients?.awakeView(database.awake_because)} ${detailsView(database)}</div>
          <div>${this.recentView()}</div>
        </div>`
    );
  }

  /** @param {Database} database */
  healthView(database) {
    const state = isLost() ? 'unknown' : shownState(database);
    const hint = t(state === 'ready' && database.idle_timeout === 'never' ? 'h_ready_never' : `h_${state}`, { idle: duration(database.idle_timeout) });
    const events = this.jobEvents.value?.items;
    // A deleted database may have had the same name. Without a next job, the one that has failed is deleted or paused.
    const isCurrent = (/** @type {Happening} */ event) => event.database_id === database.id && serverTime() - Date.parse(event.at) < DAY;
    const job = database.next_job_at ? openJobProblem(events?.filter(isCurrent) ?? []) : undefined;
    const problems = problemViews(database, job);
    const isFine = events && problems.length === 0 && ['ready', 'stopped'].includes(state) && database.scale_state !== 'FAILED';
    return html`<section class="card now">
      <p aria-live="polite">
        ${stateView(state)} <span>${state.startsWith('import_') ? nothing : hint}</span> ${isFine ? html`<b class="fine">${t('no_known_problems')}</b>` : nothing}
      </p>
      ${labelsView(database)} ${isLost() ? nothing : this.phases?.phasesView(database)}
      <div class="problems" aria-live="polite">${problems}</div>
      <dl class="figures">
        <div><dt>${t('profile')}</dt><dd>${database.current_profile} <small>${profileSize(database.current_profile)}</small></dd></div>
        <div><dt>${t('connections')}</dt><dd>${count(database.active_connections)}</dd></div>
        <div><dt>${t('storage')}</dt><dd>${size(database.storage_bytes)} ${dataSizeView(database)}</dd></div>
        <div><dt>${t('last_used')}</dt><dd title=${moment(database.last_used_at)}>${ago(database.last_used_at)} ${changedView(database)}</dd></div>
      </dl>
      ${partsView(database, this.host.branches, job)}
    </section>`;
  }

  recentView() {
    /** @param {import('../activity/feed.js').FeedPage} page */
    const rowsView = ({ items }) =>
      items.length === 0
        ? html`<p class="hint">${t('nothing_happened')}</p>`
        : html`<ol class="happenings">${newest(withoutRepeatedJobEvents(items), RECENT).map((row) => happeningView(row, false))}</ol>`;
    return html`<section class="card"><h2>${t('recent')}</h2>${loadedView(this.recent, rowsView)}</section>`;
  }
}

/** @param {Database} database @param {Happening | undefined} job a recent failure */
function problemViews(database, job) {
  /** @param {string} title @param {string | null | undefined} text the server's */
  const lineView = (title, text) => (text ? html`<p class="problem"><b>${title}:</b> <span lang="en">${text}</span></p>` : nothing);
  return [
    lastErrorView(database),
    lineView(t('held_back'), database.held_back),
    database.storage_state?.endsWith('full') ? html`<p class="problem"><b>${t(`storage_${database.storage_state}`)}:</b> ${t('storage_advice')}</p>` : nothing,
    database.point_overdue
      ? html`<p class="problem"><b>${t('point_schedule')}:</b> ${t('point_overdue', { time: moment(database.next_point_at) })}</p>`
      : nothing,
    lineView(`${t('jobs')}, ${ago(job?.at)}`, job?.reason),
    lineView(t('replication'), database.slots?.find(({ warning }) => warning)?.warning),
  ].filter((view) => view !== nothing);
}

/** Links to what belongs to the database. @param {Database} database @param {number | undefined} branches @param {Happening | undefined} job */
function partsView(database, branches, job) {
  const { standby, standby_state, replicas, replicas_running, next_job_at: next } = database;
  const jobs = job ? t(`job_is_${job.to}`) : database.jobs === false ? t('off') : next ? t('job_is_due', { when: ago(next) }) : t('job_is_not_due');
  const parts = [
    ['standby', 'replication', standby ? t(`standby_is_${standby_state}`) : t('off')],
    ['replicas', 'replication', replicas ? t('replicas_of', { running: replicas_running, replicas }) : t('off')],
    ['branches', 'branches', branches === undefined ? '–' : count(branches)],
    ['jobs', 'jobs', jobs],
  ];
  return html`<div class="figures parts">
    ${byKey(
      parts,
      ([name]) => name,
      ([name, part, text]) =>
        html`<a href="${addressOf(database)}/${part}"><small>${t(name)}</small> <span class=${job && name === 'jobs' ? 'problem' : ''}>${text}</span></a>`,
    )}
  </div>`;
}

/** @param {Database} database */
function detailsView(database) {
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
  return html`<section class="card details">
    <h2>${t('details')}</h2>
    <dl class="facts">
      ${facts.filter(([, value]) => value !== null).map(([name, value]) => html`<dt>${t(name)}</dt><dd>${value}</dd>`)}
    </dl>
  </section>`;
}
