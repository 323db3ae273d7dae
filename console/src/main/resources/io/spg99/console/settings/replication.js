// The page Replication of the tab Settings: the standby, read replicas and logical replication, each with its present
// state, and the Safekeeper group. It wakes nothing.

import { html, nothing } from 'lit-html';
import { access, certificateNote, plainUrl } from '../access/connect.js';
import { Loader } from '../api/loader.js';
import { loadGroups, placementView } from '../cluster/groups.js';
import { credentialsLoader } from '../databases/connect-card.js';
import { count, milliseconds, size } from '../ui/format.js';
import { profileText } from '../ui/profiles.js';
import { copyButton, listView, loadedView } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { SettingsForm } from './settings-form.js';
import './words-replication.js';

/** @typedef {import('../api/types.js').Database} Database */

/** @param {Database} database */
function slotsView({ logical_replication, slots }) {
  if (!logical_replication) {
    return nothing;
  }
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
function standbyView({ standby, standby_state: state, standby_node: node, standby_lag_seconds: lag, target_profile }) {
  return html`<p class="standby">
      ${standby ? html`<b>${t(`standby_${state}`)}</b>` : nothing} ${t('standby_cost', { profile: profileText(target_profile) })}
    </p>
    ${
      standby && node !== null
        ? html`<dl class="figures">
          <div><dt>${t('node')}</dt><dd>${node}</dd></div>
          ${lagView(lag)}
        </dl>`
        : nothing
    }`;
}

/** @param {number | null} seconds */
function lagView(seconds) {
  return seconds === null ? nothing : html`<div><dt>${t('reader_lag')}</dt><dd>${milliseconds(seconds * 1000)}</dd></div>`;
}

export class ReplicationPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.form = new SettingsForm(host);
    /** Without them, the page shows the DSN that has no password. */
    this.credentials = credentialsLoader(host);
    this.groups = new Loader(loadGroups);
  }

  open() {
    this.form.open();
    this.credentials.open();
    this.groups.open();
  }

  close() {
    this.form.close();
    this.credentials.close();
    this.groups.close();
  }

  view() {
    return this.form.view((database, groups) => {
      /** What each setting has brought about. @type {Record<string, unknown>} */
      const states = { standby: standbyView(database), replicas: this.replicasView(database), logical_replication: slotsView(database) };
      const settings = groups.flatMap(([name, members]) => members.filter((setting) => name === 'replication' || setting.name in states));
      return html`<h2 class="unseen">${t('settings_replication')}</h2>
        ${settings.map((setting) => html`<section class="card single">${this.form.rowView(database, setting)} ${states[setting.name] ?? nothing}</section>`)}
        ${loadedView(
          this.groups,
          (all) => placementView(database, all),
          () => nothing,
        )}`;
    });
  }

  /** @param {Database} database */
  replicasView({ name, read_dsn: withoutPassword, replicas_running: running, replica_lag_seconds: lag }) {
    if (!withoutPassword) {
      return nothing;
    }
    const credentials = this.credentials.value;
    const login = credentials && access(credentials, `${name}.read`, false);
    const dsn = login ? plainUrl(login) : withoutPassword;
    const shown = credentials ? dsn.replace(credentials.pg_password, '••••••••') : dsn;
    return html`<dl class="figures">
        <div><dt>${t('replicas_running')}</dt><dd>${count(running)}</dd></div>
        ${lagView(lag)}
      </dl>
      <h3>${t('read_dsn')}</h3>
      <div class="code"><pre tabindex="0">${shown}</pre>${copyButton(dsn)}</div>
      ${login?.ca ? html`<p class="hint">${certificateNote(login)}</p>` : nothing}`;
  }
}
