// The tab Overview: whether a database is healthy, how to connect to it, and what has happened to it. It wakes nothing.

import { html, nothing } from 'lit-html';
import { newest, openJobProblem, withoutRepeatedJobEvents } from '../activity/activity-rows.js';
import { Feed } from '../activity/feed.js';
import { happeningView } from '../activity/happenings.js';
import { addressOf, get, serverTime } from '../api/api.js';
import { isLost } from '../api/contact.js';
import * as live from '../api/live.js';
import { DAY } from '../api/local-time.js';
import { ago, count, duration, milliseconds, moment, size } from '../ui/format.js';
import { lastErrorView } from '../ui/notice.js';
import { profileSize } from '../ui/profiles.js';
import { byKey, changedView, dataSizeView, labelsView, shownState, stateView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { ConnectCard } from './connect-card.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').Happening} Happening */

/** The number of rows under Recent activity. */
const RECENT = 12;

/** The number of events of jobs among which a problem is looked for. */
const JOB_EVENTS = 50;

/** The way from one profile to another, in order. */
const PHASES = ['PREPARING', 'FREEZING', 'DRAINING', 'STOPPING_OLD', 'STARTING_NEW', 'SWITCHING', 'COOLDOWN'];

export class OverviewPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.recent = new Feed({ database: `${host.tenant}/${host.name}` });
    this.connect = new ConnectCard(host);
    /** Newest first. Reading the jobs themselves would wake the database. @type {Happening[]} */
    this.jobEvents = [];
    /** Loaded for a database that is awake. @type {typeof import('../monitoring/clients.js') | undefined} */
    this.clients = undefined;
  }

  open() {
    this.recent.open();
    this.connect.load();
    this.loadJobEvents();
    this.refresh();
    this.unfollow = live.follow((event) => this.onEvent(event));
  }

  close() {
    this.recent.close();
    this.unfollow?.();
  }

  async refresh() {
    this.connect.refresh();
    if (this.host.database?.awake_because?.length && !this.clients) {
      this.clients = await import('../monitoring/clients.js').catch(() => undefined);
      update();
    }
  }

  /** @param {Happening} event */
  onEvent(event) {
    const isOwn = event.tenant === this.host.tenant && event.name === this.host.name;
    if (event.kind === live.MISSED) {
      this.loadJobEvents();
    } else if (isOwn && event.kind === 'job') {
      this.jobEvents = [event, ...this.jobEvents].slice(0, JOB_EVENTS);
    }
    if (event.kind === live.MISSED ? !this.connect.credentials : isOwn && event.operation?.startsWith('rotate')) {
      this.connect.load();
    }
  }

  async loadJobEvents() {
    const found = await get(`/v2/activity?${new URLSearchParams({ ...this.recent.filter, kind: 'job', limit: String(JOB_EVENTS) })}`).catch(() => undefined);
    this.jobEvents = found?.items ?? this.jobEvents;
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
    // A deleted database may have had the same name.
    const job = openJobProblem(this.jobEvents.filter((event) => event.database_id === database.id && serverTime() - Date.parse(event.at) < DAY));
    const problems = problemViews(database, job);
    const isFine = problems.length === 0 && ['ready', 'stopped'].includes(state) && database.scale_state !== 'FAILED';
    return html`<section class="card now">
      <p aria-live="polite">
        ${stateView(state)} <span>${state.startsWith('import_') ? nothing : hint}</span> ${isFine ? html`<b class="fine">${t('no_known_problems')}</b>` : nothing}
      </p>
      ${labelsView(database)} ${isLost() ? nothing : phasesView(database)}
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
    const rows = newest(withoutRepeatedJobEvents(this.recent.rows() ?? []), RECENT);
    return html`<section class="card">
      <h2>${t('recent')}</h2>
      ${
        rows.length === 0
          ? html`<p class="hint">${t('nothing_happened')}</p>`
          : html`<ol class="happenings">${rows.map((row) => happeningView(row, false))}</ol>`
      }
    </section>`;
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

/** A change of profile, step by step, while one is under way. @param {Database} database */
function phasesView(database) {
  if (database.scale_state === 'FAILED') {
    return html`<p class="problem">${t('p_FAILED')} ${database.scale_failure_reason}</p>`;
  }
  const now = PHASES.indexOf(database.scale_state);
  if (now < 0) {
    return nothing;
  }
  return html`<div class="phases">
    <p>
      ${
        database.current_profile === database.target_profile
          ? t('profile_is', { profile: database.target_profile })
          : t('changing_profile', { from: database.current_profile, to: database.target_profile })
      }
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
