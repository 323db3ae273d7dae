// The tab Jobs: a database's scheduled jobs and their runs. Reading them wakes the database, so the tab never polls.

import { html, nothing } from 'lit-html';
import { get, patch, pathOf } from '../api/api.js';
import { isOwner, may } from '../api/rights.js';
import { CursorList, pageById } from '../ui/cursor-list.js';
import { ago, milliseconds, moment } from '../ui/format.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, emptyView, listView, say } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';
import { askToEdit, askToSchedule, askToUnschedule, setActive } from './job-changes.js';
import './words-jobs.js';

/** @typedef {{id: number, status: string | null, message: string | null, started_at: string | null, ended_at: string | null}} Run */

/**
 * @typedef {object} Job
 * @property {number} id
 * @property {string | null} name
 * @property {string} schedule
 * @property {string} command
 * @property {string} role
 * @property {boolean} active
 * @property {string | null} next_at
 * @property {Run | null} last_run
 */

/** @typedef {{installed: boolean, obstacle: {cause: string, message: string} | null, time_zone: string, items: Job[], total: number}} Jobs */

const RUN_HEADINGS = ['job_started', 'job_result', 'job_duration', 'job_message'];

const HEADINGS = ['name', 'job_schedule', 'job_command', 'job_next', 'job_last', 'actions'];

/** @param {string | null} time */
function timeView(time) {
  return time ? html`<time datetime=${time} title=${moment(time)}>${ago(time)}</time>` : nothing;
}

/** The status is text from a table that users can write. @param {Run} run */
function statusView({ status }) {
  const known = hasText(`run_${status}`);
  return html`<span class="state ${known ? status : ''}"><i aria-hidden="true"></i>${known ? t(`run_${status}`) : status}</span>`;
}

/** @param {Run} run */
function runRow(run) {
  const { started_at: start, ended_at: end } = run;
  return [
    moment(start),
    statusView(run),
    start && end ? milliseconds(Date.parse(end) - Date.parse(start)) : '',
    html`<code lang="en" tabindex="0">${run.message}</code>`,
  ];
}

/** @param {Job} job */
function nameOf({ id, name }) {
  return name ?? t('job_unnamed', { id });
}

export class JobsPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.path = pathOf(host);
    /** Whether the user has agreed to wake the database for the next load. */
    this.mayWake = false;
    this.list = new PagedList((page) => this.read(page), { onlyAfter: /\/sql$/ });
  }

  open() {
    this.list.open();
  }

  close() {
    this.list.close();
  }

  /** The page's own copy of the state can be old, so this asks for it again. @param {URLSearchParams} page @returns {Promise<Jobs | {total: number}>} */
  async read(page) {
    const mayWake = this.mayWake || Number(page.get('offset')) > 0;
    this.mayWake = false;
    return mayWake || (await get(this.path)).state === 'ready' ? get(`${this.path}/jobs?${page}`) : { total: 0 };
  }

  /** @param {boolean} isFirst whether the page has no jobs to show meanwhile */
  wakeAndLoad(isFirst) {
    this.mayWake = true;
    return isFirst ? this.list.reset() : this.list.load();
  }

  async turnOn() {
    await patch(this.path, { jobs: true }, '*');
    say(t('jobs_turned_on'));
    await this.list.load();
  }

  /** @param {Job} job */
  async showRuns(job) {
    /** @type {CursorList<{items: Run[]}>} */
    const runs = new CursorList((cursor) => pageById(`${this.path}/jobs/${job.id}/runs`, {}, 'before', cursor), { onlyAfter: /\/sql$/ });
    ask({
      title: t('job_runs_of', { name: nameOf(job) }),
      wide: true,
      loader: runs,
      view: () => runs.view(({ items }) => html`<div class="jobs">${listView(RUN_HEADINGS, items.map(runRow))}</div>`),
    });
  }

  /** @param {Job} job @param {string} zone */
  row(job, zone) {
    const run = job.last_run;
    return [
      html`${nameOf(job)}<small>${job.role}</small>`,
      html`<code class="schedule">${job.schedule}</code>`,
      html`<code class="command" tabindex="0">${job.command}</code>`,
      job.active ? timeView(job.next_at) : html`<span class="tag">${t('job_inactive')}</span>`,
      run
        ? html`${statusView(run)} ${timeView(run.started_at)} ${run.status === 'failed' ? html`<code class="problem" lang="en" tabindex="0">${run.message}</code>` : nothing}`
        : t('not_yet'),
      this.actionsView(job, zone),
    ];
  }

  /** @param {Job} job @param {string} zone */
  actionsView(job, zone) {
    const name = nameOf(job);
    /** @param {string} word @param {() => Promise<void>} action @param {string} [style] */
    const button = (word, action, style = '') =>
      html`<button class="quiet small ${style}" aria-label="${t(word)}: ${name}" @click=${() => attempt(action)}>${t(word)}</button>`;
    const switchOver = async () => {
      await setActive(this.path, job.id, !job.active);
      say(t(job.active ? 'job_paused' : 'job_resumed', { name }));
    };
    const edit = () => askToEdit(this.path, { ...job, name }, zone);
    const changes = html`${button('job_edit', edit)} ${button(job.active ? 'job_pause' : 'job_resume', switchOver)}
      ${button('delete', async () => askToUnschedule(this.path, { id: job.id, name }), 'bad')}`;
    return html`${job.last_run ? button('job_runs', () => this.showRuns(job)) : nothing} ${isOwner() ? changes : nothing}`;
  }

  view() {
    return html`${this.host.database?.jobs === false ? this.offView() : this.obstacleView()} ${this.list.view((page) => ('items' in page ? this.jobsView(page) : this.asleepView()))}`;
  }

  obstacleView() {
    const page = this.list.value;
    const obstacle = page && 'obstacle' in page && page.obstacle;
    if (!obstacle) {
      return nothing;
    }
    const cause = hasText(`jobs_cause_${obstacle.cause}`) ? t(`jobs_cause_${obstacle.cause}`) : obstacle.message;
    return html`<section class="card jobs-off" role="status"><p class="problem">${t('jobs_blocked', { cause })}</p></section>`;
  }

  offView() {
    return html`<section class="card jobs-off">
      <p>${t('jobs_off')}</p>
      ${may('can_scale') ? html`<button class="primary" @click=${() => attempt(() => this.turnOn())}>${t('jobs_turn_on')}</button>` : nothing}
    </section>`;
  }

  /** @param {Jobs} page */
  jobsView(page) {
    const { time_zone: zone, items, total } = page;
    const schedule = () => askToSchedule(this.path, page);
    const create = isOwner() ? html`<button class="primary" @click=${schedule}>${t('job_create')}</button>` : nothing;
    if (total === 0) {
      return emptyView(t('jobs_none'), t('jobs_none_hint'), create);
    }
    const rows = items.map((job) => this.row(job, zone));
    const ids = items.map(({ id }) => id);
    return html`<div class="row">
        <span class="hint">${t('jobs_zone', { zone })}</span>
        <span><button class="quiet" @click=${() => this.wakeAndLoad(false)}>${t('jobs_reload')}</button> ${create}</span>
      </div>
      <div class="jobs">${listView(HEADINGS, rows, ids)}</div>`;
  }

  asleepView() {
    const next = this.host.database?.next_job_at;
    return emptyView(
      next ? t('jobs_next', { moment: moment(next) }) : t('jobs_no_next'),
      t('jobs_asleep'),
      html`<button class="primary" @click=${() => this.wakeAndLoad(true)}>${t('jobs_wake')}</button>`,
    );
  }
}
