// What one database has done: charts, each with its table. Looking at them does not wake it.

import { html, nothing } from 'lit-html';
import { get, pathOf } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { bytes, Chart, millis, percent, plain } from './charts.js';
import { moment } from '../ui/format.js';
import { emptyView, loadedView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Metrics} Metrics */
/** @typedef {import('../api/types.js').MetricsStep} Step */

const RANGES = ['15m', '1h', '6h', '24h', '7d', '30d'];
const CHOSEN = 'spg99.range';

const SOON_MS = 10_000;
const LATER_MS = 60_000;

/** The numbers of wakes that are drawn, and that the API sends at most. */
const WAKES = 8;
const MOST_WAKES = 100;

/** Parts of a wake, in the order in which they begin. */
const PHASES = ['persist', 'establish', 'image', 'files', 'wal', 'postgres', 'configure', 'follow'];

/** @typedef {(step: Step, seconds: number) => number | null} Read */

/** @param {keyof Step} name @returns {Read} the largest value of the step */
const largest = (name) => (step) => /** @type {number | null} */ (step[name]);

/** @param {keyof Step} name @returns {Read} */
const perSecond = (name) => (step, seconds) => Number(step[name] ?? 0) / seconds;

/** @param {keyof Step} hits @param {keyof Step} misses @returns {Read} */
const share = (hits, misses) => (step) => {
  const all = Number(step[hits] ?? 0) + Number(step[misses] ?? 0);
  return all > 0 ? Number(step[hits] ?? 0) / all : null;
};

/** The Gateways count the transactions, and PostgreSQL the rollbacks, which include those of jobs and arrive later. @type {Read} */
const allTransactions = (step, seconds) => Math.max(Number(step.transactions ?? 0), Number(step.rollbacks ?? 0)) / seconds;

/** @type {Read} */
const blockWait = (step) =>
  step.read_through_misses ? Number(step.read_through_wait_seconds) / step.read_through_misses : null;

/** @type {{name: string, format: (value: number) => string, lines: {name: string, colour: string, limit?: boolean, read: Read}[]}[]} */
const CHARTS = [
  {
    name: 'm_cpu',
    format: plain,
    lines: [
      { name: 'm_used', colour: 'accent', read: perSecond('cpu_seconds') },
      { name: 'm_limit', colour: 'soft', limit: true, read: largest('cpu_limit') },
    ],
  },
  {
    name: 'm_memory',
    format: bytes,
    lines: [
      { name: 'm_used', colour: 'accent', read: largest('memory_bytes') },
      { name: 'm_memory_limit', colour: 'soft', limit: true, read: largest('memory_limit_bytes') },
    ],
  },
  {
    name: 'connections',
    format: plain,
    lines: [
      { name: 'm_clients', colour: 'accent', read: largest('connections') },
      { name: 'm_server_connections', colour: 'busy', read: largest('server_connections') },
      { name: 'm_limit', colour: 'soft', limit: true, read: largest('server_connections_limit') },
    ],
  },
  {
    name: 'm_waits',
    format: plain,
    lines: [
      { name: 'm_waiting', colour: 'busy', read: perSecond('pool_wait_seconds') },
      { name: 'm_queue', colour: 'bad', read: largest('pool_queue') },
    ],
  },
  {
    name: 'm_transactions',
    format: plain,
    lines: [
      { name: 'm_ended', colour: 'accent', read: allTransactions },
      { name: 'm_rollbacks', colour: 'bad', read: perSecond('rollbacks') },
    ],
  },
  { name: 'm_commit_wait', format: millis, lines: [{ name: 'm_longest', colour: 'accent', read: largest('commit_wait_seconds') }] },
  {
    name: 'm_cache',
    format: percent,
    lines: [
      { name: 'm_buffers', colour: 'accent', read: share('buffer_hits', 'buffer_reads') },
      { name: 'm_read_through', colour: 'busy', read: share('read_through_hits', 'read_through_misses') },
    ],
  },
  { name: 'm_block_wait', format: millis, lines: [{ name: 'm_per_block', colour: 'accent', read: blockWait }] },
  { name: 'm_wal', format: bytes, lines: [{ name: 'm_written', colour: 'accent', read: perSecond('wal_bytes') }] },
  { name: 'm_storage', format: bytes, lines: [{ name: 'm_stored', colour: 'accent', read: largest('storage_bytes') }] },
  {
    name: 'm_network',
    format: bytes,
    lines: [
      { name: 'm_sent', colour: 'accent', read: perSecond('sent_bytes') },
      { name: 'm_received', colour: 'busy', read: perSecond('received_bytes') },
    ],
  },
];

/** Beginnings of its steps, in seconds. @param {Metrics} metrics */
function times({ from, to, step_seconds: step }) {
  const first = Date.parse(from) / 1000;
  return Array.from({ length: Math.round((Date.parse(to) / 1000 - first) / step) }, (_, i) => first + i * step);
}

export class MetricsPart {
  /** @param {string} tenant @param {string} name */
  constructor(tenant, name) {
    this.path = `${pathOf({ tenant, name })}/metrics`;
    const before = localStorage.getItem(CHOSEN) ?? '';
    this.range = RANGES.includes(before) ? before : RANGES[0];
    /** @type {Loader<Metrics>} */
    this.metrics = new Loader(() => get(`${this.path}?range=${this.range}`), {
      everyMs: (metrics) => ((metrics?.step_seconds ?? 0) > 10 ? LATER_MS : SOON_MS),
      concerns: () => false,
      // The charts' elements are in the page two frames later.
      loaded: () => requestAnimationFrame(() => requestAnimationFrame(this.redraw)),
    });
    this.charts = CHARTS.map(() => new Chart());
    /** Charts whose tables are open. @type {Set<string>} */
    this.tables = new Set();
    this.redraw = () => this.draw();
    this.looks = new MutationObserver(this.redraw);
  }

  open() {
    this.metrics.open();
    this.looks.observe(document.documentElement, { attributeFilter: ['data-theme', 'lang'] });
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', this.redraw);
  }

  close() {
    this.metrics.close();
    this.looks.disconnect();
    matchMedia('(prefers-color-scheme: dark)').removeEventListener('change', this.redraw);
    this.charts.forEach((chart) => chart.close());
  }

  draw() {
    const metrics = this.metrics.value;
    if (!metrics) {
      return;
    }
    const step = metrics.step_seconds;
    const at = times(metrics);
    const steps = new Map(metrics.items.map((item) => [Date.parse(item.at) / 1000, item]));
    const known = at.map((time) => steps.get(time));
    CHARTS.forEach(({ format, lines }, i) => {
      this.charts[i]
        .show({
          times: at,
          step,
          format,
          background: known.map((item) => (item?.awake_seconds ? Number(item.profile?.slice(1) ?? 1) : 0)),
          lines: lines.map(({ name, colour, limit, read }) => ({
            label: t(name),
            colour,
            limit,
            values: known.map((item) => (item ? read(item, step) : null)),
          })),
        })
        .catch((error) => {
          this.metrics.problem = error;
          update();
        });
    });
  }

  view() {
    return html`<div class="filters">
        <div class="chips" role="group" aria-label=${t('m_range')}>
          ${RANGES.map((range) => html`<button class="chip" aria-pressed=${range === this.range} @click=${() => this.choose(range)}>${t(`r_${range}`)}</button>`)}
        </div>
        <p class="hint">${t('m_background')}</p>
      </div>
      ${loadedView(this.metrics, (metrics) => this.chartsView(metrics))}`;
  }

  /** @param {string} range */
  choose(range) {
    this.range = range;
    localStorage.setItem(CHOSEN, range);
    this.metrics.reset();
  }

  /** @param {Metrics} metrics */
  chartsView(metrics) {
    if (metrics.items.length === 0) {
      return emptyView(t('m_asleep'), t('m_asleep_hint'));
    }
    return html`<div class="charts">
      ${CHARTS.map(
        ({ name }, i) =>
          html`<section class="card" aria-label=${t(name)}>
            <h2>${t(name)}</h2>
            <div aria-hidden="true">${this.charts[i].element}</div>
            ${this.tableView(metrics, i)}
          </section>`,
      )}
      ${this.wakesView(metrics)}
    </div>`;
  }

  /** @param {string} name */
  toggle(name) {
    return (/** @type {Event} */ event) => {
      const open = /** @type {HTMLDetailsElement} */ (event.target).open;
      if (open !== this.tables.has(name)) {
        open ? this.tables.add(name) : this.tables.delete(name);
        update();
      }
    };
  }

  /** @param {Metrics} metrics @param {number} i */
  tableView(metrics, i) {
    const { name, format, lines } = CHARTS[i];
    const step = metrics.step_seconds;
    /** @param {number | null} value */
    const cell = (value) => html`<td>${value === null ? '–' : format(value)}</td>`;
    return html`<details @toggle=${this.toggle(name)}>
      <summary>${t('m_table')}</summary>
      ${this.tables.has(name)
        ? html`<div class="scroll" tabindex="0" role="region" aria-label=${t(name)}>
            <table>
              <thead>
                <tr><th>${t('when')}</th><th>${t('profile')}</th>${lines.map((line) => html`<th>${t(line.name)}</th>`)}</tr>
              </thead>
              <tbody>
                ${metrics.items.toReversed().map((item) => html`<tr><td>${moment(item.at)}</td><td>${item.profile}</td>${lines.map(({ read }) => cell(read(item, step)))}</tr>`)}
              </tbody>
            </table>
          </div>`
        : nothing}
    </details>`;
  }

  /** How long the newest wakes took, and where the time of the last one went. @param {Metrics} metrics */
  wakesView({ wakes }) {
    if (wakes.length === 0) {
      return nothing;
    }
    const shown = wakes.slice(0, WAKES);
    const phases = PHASES.filter((phase) => wakes.some((wake) => phase in wake.phases));
    const longest = Math.max(...shown.map(({ phases: { total } }) => total));
    /** @param {string} name @param {number} took @param {string} kind */
    const row = (name, took, kind) =>
      html`<li class=${kind}>
        <span>${name}</span>
        <svg viewBox="0 0 100 1" preserveAspectRatio="none"><rect width=${(100 * took) / longest} height="1" /></svg>
        <b>${millis(took)}</b>
      </li>`;
    return html`<section class="card" aria-label=${t('m_wakes')}>
      <h2>${t('m_wakes')}</h2>
      <ol class="wakes" aria-hidden="true">
        ${shown.map(({ at, phases: took }, i) => [
          row(moment(at), took.total, ''),
          i > 0 ? nothing : phases.filter((phase) => phase in took).map((phase) => row(t(`w_${phase}`), took[phase], 'phase')),
        ])}
      </ol>
      <p class="hint">${t('m_wakes_hint')} ${wakes.length >= MOST_WAKES ? t('m_wakes_newest', { count: MOST_WAKES }) : nothing}</p>
      <details @toggle=${this.toggle('m_wakes')}>
        <summary>${t('m_table')}</summary>
        ${this.tables.has('m_wakes')
          ? html`<div class="scroll" tabindex="0" role="region" aria-label=${t('m_wakes')}>
              <table>
                <thead>
                  <tr><th>${t('when')}</th>${['total', ...phases].map((phase) => html`<th>${t(`w_${phase}`)}</th>`)}</tr>
                </thead>
                <tbody>
                  ${wakes.map((wake) => html`<tr><td>${moment(wake.at)}</td>${['total', ...phases].map((phase) => html`<td>${phase in wake.phases ? millis(wake.phases[phase]) : '–'}</td>`)}</tr>`)}
                </tbody>
              </table>
            </div>`
          : nothing}
      </details>
    </section>`;
  }
}
