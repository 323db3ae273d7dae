// What was used, by day, tenant and database, and how much the plan allows.

import { html, nothing, svg } from 'lit-html';
import { get, serverTime } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { bytes } from './charts.js';
import { moment, size } from '../ui/format.js';
import { PagedList } from '../ui/paged-list.js';
import { localText } from '../api/local-time.js';
import { byKey, emptyView, isBadLabel, labelFilterView, labelsView, loadedView, loadingView } from '../ui/ui.js';
import { hasText, language, t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Usage} Usage */
/** @typedef {import('../api/types.js').Used} Used */

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const REFRESH_MS = 60_000;

/** So many databases are shown while the totals are added up. */
const FIRST_ROWS = 20;

/** Longer times come by the day. */
const HOURS_SHOWN_MS = 2 * DAY_MS;

/** The first of a month, in UTC as it is counted. @param {number} ago */
function month(ago) {
  const now = new Date(serverTime());
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - ago));
}

/** @type {Record<string, () => {from: Date, to?: Date}>} */
const TIMES = {
  u_month: () => ({ from: month(0) }),
  u_last_month: () => ({ from: month(1), to: month(0) }),
  u_day: () => ({ from: new Date(serverTime() - DAY_MS) }),
  u_year: () => ({ from: month(11) }),
};

/** @param {number} value */
function hours(value) {
  return new Intl.NumberFormat(language, { maximumFractionDigits: value < 10 ? 2 : 0 }).format(value);
}

export class UsagePage {
  /** @param {URLSearchParams} query can have labels, which stay in the address */
  constructor(query) {
    this.time = 'u_month';
    this.label = query.getAll('label').join(',');
    /** @type {PagedList<Usage>} */
    this.usage = new PagedList((page) => get(`/v2/account/usage?${this.query()}&${page}`), { everyMs: () => REFRESH_MS, concerns: () => false });
    /** The totals read all databases, which can take seconds. These rows come at once. @type {Loader<{items: Used[]}>} */
    this.firstRows = new Loader(() => get(`/v2/account/usage/databases?${this.query()}&limit=${FIRST_ROWS}`), { concerns: () => false });
  }

  open() {
    this.firstRows.open();
    this.usage.open();
  }

  close() {
    this.firstRows.close();
    this.usage.close();
  }

  query() {
    const { from, to } = TIMES[this.time]();
    return new URLSearchParams({ from: from.toISOString(), ...(to ? { to: to.toISOString() } : {}), ...(this.label ? { label: this.label } : {}) });
  }

  /** @param {{time?: string, label?: string}} wanted */
  look(wanted) {
    Object.assign(this, wanted);
    history.replaceState(null, '', `#/usage${this.label ? `?${new URLSearchParams({ label: this.label })}` : ''}`);
    this.usage.offset = 0;
    this.firstRows.reset();
    this.usage.reset();
  }

  view() {
    const { problem } = this.usage;
    return html`<header class="title"><h1>${t('usage')}</h1></header>
      <div class="filters">
        <div class="chips" role="group" aria-label=${t('m_range')}>
          ${Object.keys(TIMES).map((time) => html`<button class="chip" aria-pressed=${time === this.time} @click=${() => this.look({ time })}>${t(time)}</button>`)}
        </div>
        ${labelFilterView(this.label, problem, (label) => this.look({ label }))}
      </div>
      ${isBadLabel(this.label, problem) ? nothing : loadedView(this.usage, (usage) => this.usageView(usage), () => this.waitingView())}`;
  }

  waitingView() {
    const rows = this.firstRows.value?.items ?? [];
    return rows.length > 0 ? html`<p class="card" role="status">${t('u_adding_up')}</p>${listView(t('databases'), rows)}` : loadingView();
  }

  /** The API pages both lists by one offset. @param {Usage & {offset: number}} usage */
  usageView(usage) {
    const { plan, limits, offset, tenants, databases } = usage;
    const { label } = this;
    // Limits are those of a month, and of all databases.
    const month = this.time === 'u_month' && !label ? limits : null;
    /** @param {string} name @param {string} value @param {number} used @param {number} [limit] @param {string} [of] */
    const figure = (name, value, used, limit, of) =>
      html`<div>
        <dt>${t(name)}</dt>
        <dd>
          ${value}
          ${limit ? html`<small>${t('u_of', { limit: of ?? '' })}</small><meter min="0" max=${limit} high=${limit * 0.8} optimum="0" value=${used} aria-label=${t(name)}></meter>` : nothing}
        </dd>
      </div>`;
    return html`<section class="card">
        <dl class="figures three">
          ${figure('u_cu_hours', hours(usage.cu_hours), usage.cu_hours, month?.cu_hours, hours(month?.cu_hours ?? 0))}
          ${figure('storage', size(usage.storage_bytes), 0)}
          ${figure('u_egress', size(usage.egress_bytes), usage.egress_bytes, month?.egress_bytes, size(month?.egress_bytes ?? 0))}
        </dl>
        <p class="hint">${t('u_cu_hint')} ${plan ? t('u_plan', { plan: hasText(`plan_${plan}`) ? t(`plan_${plan}`) : plan }) : nothing}</p>
      </section>
      ${usage.total === 0 && databases.length === 0
        ? emptyView(t('u_nothing'), t(label ? 'u_no_labelled' : 'u_nothing_hint'))
        : html`<section class="card">
              <h2>${t('u_cu_hours')}</h2>
              ${barsView(usage, (one) => one.cu_hours, hours)}
              <h2>${t('u_egress')}</h2>
              ${barsView(usage, (one) => one.egress_bytes, bytes)}
            </section>
            ${usage.total_tenants > 1 && tenants.length > 0 ? html`${listView(t('tenants'), tenants)} ${this.usage.pagesView({ offset, total: usage.total_tenants })}` : nothing}
            ${listView(t('databases'), databases)} ${this.usage.pagesView(usage)}`}`;
  }
}

/**
 * A bar for each hour or day.
 *
 * @param {Usage} usage
 * @param {(one: {cu_hours: number, egress_bytes: number}) => number} read
 * @param {(value: number) => string} format
 */
function barsView({ from, to, times }, read, format) {
  const begin = Date.parse(from);
  const end = Date.parse(to);
  const step = end - begin > HOURS_SHOWN_MS ? DAY_MS : HOUR_MS;
  const first = Math.floor(begin / step) * step;
  const number = Math.max(1, Math.ceil((end - first) / step));
  // The few bars at the beginning of a month stay narrow.
  const width = Math.min(8, number / 2);
  const largest = Math.max(...times.map(read), Number.MIN_VALUE);
  /** @param {number} at */
  const name = (at) => (step === DAY_MS ? new Date(at).toISOString().slice(0, 10) : localText(at));
  return html`<div class="bars" aria-hidden="true">
      <svg viewBox="0 0 ${number * 10} 100" preserveAspectRatio="none">
        ${times.map((one) => {
          const height = (100 * read(one)) / largest;
          const at = Date.parse(one.at);
          return svg`<rect x=${((at - first) / step) * 10 + 5 - width / 2} width=${width} y=${100 - height} height=${height}><title>${name(at)}: ${format(read(one))}</title></rect>`;
        })}
      </svg>
      <p class="hint"><span>${name(first)}</span><span>${t('u_largest', { value: format(largest) })}</span><span>${name(first + (number - 1) * step)}</span></p>
    </div>
    <details>
      <summary>${t('m_table')}</summary>
      <div class="scroll" tabindex="0" role="region" aria-label=${t('m_table')}>
        <table>
          <tbody>${times.map((one) => html`<tr><th scope="row">${name(Date.parse(one.at))}</th><td>${format(read(one))}</td></tr>`)}</tbody>
        </table>
      </div>
    </details>`;
}

/** @param {string} title @param {Used[]} rows */
function listView(title, rows) {
  return html`<h2>${title}</h2>
    <table class="list usage">
      <thead>
        <tr><th>${t('name')}</th><th>${t('u_cu_hours')}</th><th>${t('storage')}</th><th>${t('u_egress')}</th></tr>
      </thead>
      <tbody>
        ${byKey(
          rows,
          ({ tenant, name, deleted_at: deleted }) => `${tenant}/${name}/${deleted}`,
          (row) =>
            html`<tr>
              <td class="name">${nameView(row)} ${labelsView(row)}</td>
              <td>${hours(row.cu_hours)}</td>
              <td>${size(row.storage_bytes)} ${row.history_bytes ? html`<small>${t('u_history', { size: size(row.history_bytes) })}</small>` : nothing}</td>
              <td>${size(row.egress_bytes)}</td>
            </tr>`,
        )}
      </tbody>
    </table>`;
}

/** @param {Used} row */
function nameView({ tenant, name, deleted_at: deleted }) {
  if (!name) {
    return html`<a href="#/databases?tenant=${encodeURIComponent(tenant)}">${tenant}</a>`;
  }
  return deleted
    ? html`${tenant} / ${name} <span class="tag" title=${moment(deleted)}>${t('u_deleted')}</span>`
    : html`<a href="#/databases/${encodeURIComponent(tenant)}/${encodeURIComponent(name)}"><span>${tenant} / </span>${name}</a>`;
}
