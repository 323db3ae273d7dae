// What runs in a database now, and what its statements took, also before it last slept.

import { html, nothing } from 'lit-html';
import { get, pathOf, post } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { ago, count, milliseconds, moment } from '../ui/format.js';
import { withStyle } from '../ui/later.js';
import { may, mayRunSql } from '../api/rights.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, byKey, emptyView, loadedView, loadingView, say, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-monitoring.js';

/** @typedef {import('../api/types.js').Queries} Queries */
/** @typedef {import('../api/types.js').RunningQuery} RunningQuery */

const REFRESH_MS = 5000;

/** The empty one is all time. */
const PERIODS = ['15m', '1h', '24h', '7d', '30d', ''];

/** The statements that have a plan, after any comments. */
const HAS_PLAN = /^(?:[\s(]|--.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*(select|insert|update|delete|merge|with|values|table)\b/i;

/** Columns of the statistics, all of them numbers. @type {('total_ms' | 'mean_ms' | 'max_ms' | 'calls' | 'rows' | 'blocks_read')[]} */
const COLUMNS = ['total_ms', 'mean_ms', 'max_ms', 'calls', 'rows', 'blocks_read'];

/** Says what holds this session up, and how many wait behind it. @param {RunningQuery} query */
function blockingView({ root_blocker: root, waiting_behind: waiting, blocked_by: blockers }) {
  const behind = waiting > 0 ? t('waiting_behind', { count: count(waiting) }) : '';
  if (blockers.length === 0) {
    return behind ? html`<p class="problem"><b>${t('root_blocker')}</b> ${behind}</p>` : nothing;
  }
  // A deadlock has no root.
  const process = root ?? blockers[0];
  return html`<p class="hint">${t('waits_behind', { name: process ? t('process', { process }) : t('prepared_transaction') })} ${behind}</p>`;
}

export class QueriesPage {
  /**
   * @param {string} tenant
   * @param {string} name
   */
  constructor(tenant, name) {
    this.database = pathOf({ tenant, name });
    this.path = `${this.database}/queries`;
    this.sorted = COLUMNS[0];
    this.period = '';
    this.ofPlatform = false;
    this.queries = new PagedList((page) => this.read(page), { everyMs: () => REFRESH_MS });
  }

  open() {
    this.queries.open();
  }

  close() {
    this.queries.close();
  }

  /** Returns the parameters that select the statistics. */
  filter() {
    return `platform=${this.ofPlatform}${this.period && `&since=${this.period}`}`;
  }

  /** @param {URLSearchParams} page @returns {Promise<Queries & {filter: string}>} */
  async read(page) {
    const filter = this.filter();
    return { ...(await get(`${this.path}?${filter}&sort=${this.sorted}&${page}`)), filter };
  }

  /** @param {{period?: string, ofPlatform?: boolean, sorted?: string}} wanted */
  choose(wanted) {
    Object.assign(this, wanted);
    // A period has no maximum.
    this.sorted = this.period && this.sorted === 'max_ms' ? COLUMNS[0] : this.sorted;
    this.queries.turnTo(0);
    update();
  }

  /** @param {RunningQuery} query @param {'cancel' | 'end'} action */
  async interrupt(query, action) {
    await post(`${this.path}/${encodeURIComponent(query.id)}/${action}`);
    say(t(action === 'cancel' ? 'query_cancelled' : 'session_ending'));
  }

  /** A session without a running statement can only be ended. @param {RunningQuery} query */
  buttonsView(query) {
    const askToEnd = () =>
      ask({
        title: t('end_session_title', query),
        action: t('end_session'),
        dangerous: true,
        view: () => html`<p><b>${query.application}</b> <code>${query.user}</code></p><p>${t('end_session_hint')}</p>`,
        work: () => this.interrupt(query, 'end'),
      });
    const cancel = () => attempt(() => this.interrupt(query, 'cancel'));
    return html`<div class="actions">
      ${query.state === 'active' ? html`<button class="quiet small bad" @click=${cancel}>${t('cancel_query')}</button>` : nothing}
      <button class="quiet small bad" @click=${askToEnd}>${t('end_session')}</button>
    </div>`;
  }

  /** @param {string} text of a statement */
  planButton(text) {
    const show = () => attempt(async () => (await withStyle('data/data.css', import('../sql/explain.js'))).showPlan(this.database, text));
    return mayRunSql() && HAS_PLAN.test(text)
      ? html`<button class="quiet small" title=${t('plan_hint')} @click=${show}>${t('plan')}</button>`
      : nothing;
  }

  view() {
    return loadedView(this.queries, (queries) => {
      const isChosen = queries.filter === this.filter();
      return html`${this.runningView(queries)} ${this.filtersView(isChosen ? queries : undefined)}
        ${isChosen ? html`${this.statisticsView(queries)} ${this.queries.pagesView(queries)}` : loadingView()}`;
    });
  }

  /** @param {Queries} [queries] */
  filtersView(queries) {
    /** @param {string} period */
    const chip = (period) =>
      html`<button class="chip" aria-pressed=${period === this.period} @click=${() => this.choose({ period })}>${t(period ? `r_${period}` : 'all_time')}</button>`;
    return html`<div class="filters">
      <div class="chips" role="group" aria-label=${t('period')}>${PERIODS.map(chip)}</div>
      <label class="check"><input type="checkbox" .checked=${this.ofPlatform} @change=${() => this.choose({ ofPlatform: !this.ofPlatform })} />${t('with_platform')}</label>
      <small class="period">${queries && (queries.since ? t('figures_since', { moment: moment(queries.since) }) : t('figures_all'))}</small>
    </div>`;
  }

  /** @param {Queries} queries */
  runningView({ awake, running, running_total: total }) {
    if (isLost()) {
      return html`<section class="card running"><h2>${t('running_now')}</h2><p class="hint">${t('s_unknown')}</p></section>`;
    }
    return html`<section class="card running">
      <h2>${t('running_now')}</h2>
      ${running.length === 0 ? html`<p class="hint">${t(awake ? 'nothing_runs' : 'nothing_runs_asleep')}</p>` : nothing}
      ${running.length < total ? html`<p class="hint">${t('running_shown', { shown: count(running.length), total: count(total) })}</p>` : nothing}
      <ol class="statements">
        ${byKey(
          running,
          // The ID changes with each statement, which would take the focus from a button.
          (query) => `${query.process} ${query.transaction_started_at}`,
          (query) => html`<li>
            <code tabindex="0">${query.query}</code>
            <small>
              <time datetime=${query.started_at} title=${moment(query.started_at)}>${ago(query.started_at)}</time>
              <span>${t('process', query)}</span> <span>${query.user}</span> <span class=${query.platform ? 'tag' : ''}>${query.application}</span> <span class="tag">${query.state}</span>
              ${query.waits_for ? html`<span class="tag">${query.waits_for}</span>` : nothing}
            </small>
            ${blockingView(query)}
            ${may('can_scale') ? this.buttonsView(query) : nothing}
          </li>`,
        )}
      </ol>
    </section>`;
  }

  /** @param {Queries} queries */
  statisticsView({ items, since }) {
    if (items.length === 0) {
      return emptyView(t(since ? 'none_in_period' : 'no_statistics'), t('no_statistics_hint'));
    }
    const columns = COLUMNS.filter((column) => column in items[0]);
    return html`<table class="list statistics">
      <thead>
        <tr>
          <th scope="col">${t('statement')}</th>
          ${byKey(
            columns,
            (column) => column,
            (column) =>
              html`<th scope="col" aria-sort=${column === this.sorted ? 'descending' : nothing}>
                <button @click=${() => this.choose({ sorted: column })}>${t(`q_${column}`)}</button>
              </th>`,
          )}
          <th scope="col"><span class="unseen">${t('actions')}</span></th>
        </tr>
      </thead>
      <tbody>
        ${byKey(
          items,
          ({ id }) => id,
          (item) =>
            html`<tr>
              <td><code title=${item.query}>${item.query}</code></td>
              ${columns.map(
                (column) => html`<td data-name=${t(`q_${column}`)}>${(column.endsWith('_ms') ? milliseconds : count)(item[column] ?? 0)}</td>`,
              )}
              <td class="actions">${this.planButton(item.query)}</td>
            </tr>`,
        )}
      </tbody>
    </table>
    <p class="hint">${t('percentiles')}</p>`;
  }
}

