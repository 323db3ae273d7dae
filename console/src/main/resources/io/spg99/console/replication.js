// The tab Replication: read replicas with their DSN and lag, the standby, logical replication with its slots, and the
// Safekeeper group. It wakes nothing.

import { html, nothing } from 'lit-html';
import { get, patch, pathOf } from './api.js';
import { count, milliseconds, size } from './format.js';
import { loadGroups, placementView } from './groups.js';
import { may } from './rights.js';
import { ask, attempt, copyButton, listView, loadingView, say, update } from './ui.js';
import { t } from './words.js';
import './words-replication.js';

/** @typedef {import('./types.js').Database} Database */

const MAX_REPLICAS = 5;

/** @param {import('./types.js').Slot[]} slots */
function slotsView(slots) {
  if (slots.length === 0) {
    return html`<p class="hint">${t('slots_none')}</p>`;
  }
  const rows = slots.map((slot) => [
    html`${slot.name} ${slot.warning ? html`<p class="problem" lang="en">${slot.warning}</p>` : nothing}`,
    slot.plugin,
    slot.active ? t('slot_active') : t('slot_inactive'),
    size(slot.lag_bytes),
    size(slot.retained_bytes),
  ]);
  return listView(['name', 'slot_plugin', 'slot_consumer', 'reader_lag', 'slot_retained'], rows);
}

/** @param {Database} database */
function standbyView({ standby, standby_state: state, standby_node: node, standby_lag_seconds: lag }) {
  if (!standby) {
    return nothing;
  }
  return html`<section class="card">
    <h2>${t('standby')}</h2>
    <p class="hint">${t(`standby_${state}`)}</p>
    <dl class="figures">
      ${node === null ? nothing : html`<div><dt>${t('standby_node')}</dt><dd>${node}</dd></div>`}
      ${lag === null ? nothing : html`<div><dt>${t('reader_lag')}</dt><dd>${milliseconds(lag * 1000)}</dd></div>`}
    </dl>
  </section>`;
}

export class ReplicationPage {
  /** @param {import('./types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.path = pathOf(host);
    /** @type {import('./types.js').DatabaseCredentials | undefined} */
    this.credentials = undefined;
    /** @type {import('./groups.js').Group[]} */
    this.groups = [];
  }

  /** Without credentials the tab shows the DSN that has no password. */
  async open() {
    this.loadGroups();
    if (may('can_create_db')) {
      this.credentials = await get(`${this.path}/credentials`).catch(() => undefined);
      update();
    }
  }

  close() {}

  async loadGroups() {
    this.groups = await loadGroups();
    update();
  }

  /** @param {Partial<Database>} settings */
  async change(settings) {
    await patch(this.path, settings, '*');
    await this.host.load();
    say(t('saved'));
  }

  /** @param {SubmitEvent} event */
  saveReplicas(event) {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    return attempt(async () => {
      await this.change({ replicas: Number(new FormData(form).get('replicas')) });
      form.reset();
    });
  }

  /** @param {Database} database */
  askToTurnOff(database) {
    ask({
      title: t('logical_off_question', database),
      action: t('logical_turn_off'),
      dangerous: true,
      view: () => html`<p>${t('logical_off_hint')}</p>`,
      work: () => this.change({ logical_replication: false }),
    });
  }

  view() {
    const { database } = this.host;
    if (!database) {
      return loadingView();
    }
    return html`${this.replicasView(database)} ${standbyView(database)} ${this.logicalView(database)}
      ${placementView(database, this.groups, () => this.host.load())}`;
  }

  /** @param {Database} database */
  replicasView(database) {
    const fixed = !may('can_scale');
    return html`<section class="card">
      <h2>${t('replicas')}</h2>
      <p class="hint">${t('replicas_hint')}</p>
      <form class="settings" @submit=${(/** @type {SubmitEvent} */ event) => this.saveReplicas(event)}>
        <label>
          ${t('replicas_most')}
          <input name="replicas" type="number" required min="0" max=${MAX_REPLICAS} ?disabled=${fixed} .defaultValue=${String(database.replicas)} />
        </label>
        ${fixed ? nothing : html`<footer><button class="primary">${t('save')}</button></footer>`}
      </form>
      ${database.read_dsn ? this.runningView(database, database.read_dsn) : nothing}
    </section>`;
  }

  /** @param {Database} database @param {string} withoutPassword */
  runningView({ replicas_running: running, replica_lag_seconds: lag }, withoutPassword) {
    const dsn = this.credentials?.read_dsn ?? withoutPassword;
    const shown = this.credentials ? dsn.replace(this.credentials.pg_password, '••••••••') : dsn;
    return html`<dl class="figures">
        <div><dt>${t('replicas_running')}</dt><dd>${count(running)}</dd></div>
        ${lag === null ? nothing : html`<div><dt>${t('reader_lag')}</dt><dd>${milliseconds(lag * 1000)}</dd></div>`}
      </dl>
      <h3>${t('read_dsn')}</h3>
      <div class="code"><pre tabindex="0">${shown}</pre>${copyButton(dsn)}</div>`;
  }

  /** @param {Database} database */
  logicalView(database) {
    const mayChange = may('can_scale') && (database.logical_replication || may('can_create_db'));
    const turnOn = () => attempt(() => this.change({ logical_replication: true }));
    const button = database.logical_replication
      ? html`<button class="quiet bad" @click=${() => this.askToTurnOff(database)}>${t('logical_turn_off')}</button>`
      : html`<button class="primary" @click=${turnOn}>${t('logical_turn_on')}</button>`;
    return html`<section class="card">
      <h2>${t('logical_replication')}</h2>
      <div class="row"><p class="hint">${t('logical_hint')}</p>${mayChange ? button : nothing}</div>
      ${database.logical_replication ? slotsView(database.slots) : nothing}
    </section>`;
  }
}
