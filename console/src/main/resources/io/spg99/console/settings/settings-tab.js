// The page General of the tab Settings: the settings in their groups, the upgrade and the deletion. It wakes nothing.

import { html, nothing } from 'lit-html';
import { may } from '../api/rights.js';
import { askToDelete } from '../databases/actions.js';
import { attempt } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { SettingsForm } from './settings-form.js';

/** @typedef {import('../api/types.js').Database} Database */

export class SettingsPage {
  /**
   * @param {import('../api/types.js').Host} host
   * @param {URLSearchParams} query can name the setting that gets the focus
   */
  constructor(host, query) {
    this.form = new SettingsForm(host);
    this.wanted = query.get('setting');
  }

  open() {
    this.form.open();
  }

  close() {
    this.form.close();
  }

  view() {
    return this.form.view((database, groups) => {
      const { wanted } = this;
      this.wanted = null;
      if (wanted) {
        // This runs after the drawing that is under way.
        queueMicrotask(() => document.getElementById(`setting-${wanted}`)?.focus());
      }
      return groups
        .filter(([name, settings]) => name === 'deletion' || (name !== 'replication' && settings.length > 0))
        .map((group) => this.groupView(database, ...group));
    });
  }

  /** @param {Database} database @param {string} group @param {import('../api/types.js').Setting[]} settings */
  groupView(database, group, settings) {
    return html`<section class="card group-${group}">
      <h2>${t(`settings_${group}`)}</h2>
      ${group === 'postgres' ? this.versionView(database) : nothing} ${settings.map((setting) => this.form.rowView(database, setting))}
      ${group === 'deletion' && may('can_delete') ? deleteView(database) : nothing}
    </section>`;
  }

  /** @param {Database} database */
  versionView(database) {
    const version = database.postgres_version;
    const newest = this.form.offered.value?.postgres_versions?.at(-1) ?? 0;
    const upgrade = () => attempt(async () => (await import('./upgrading.js')).askToUpgrade(database, newest));
    if (!version) {
      return nothing;
    }
    return html`<div class="setting">
      <div><b>${t('postgres_version')}: ${version}</b><small>${t(version < newest ? 'version_older' : 'version_newest')}</small></div>
      ${
        version < newest && may('can_scale') && may('can_delete')
          ? html`<button type="button" class="quiet" ?disabled=${database.restoring} @click=${upgrade}>${t('upgrade_to', { version: newest })}</button>`
          : nothing
      }
    </div>`;
  }
}

/** @param {Database} database */
function deleteView(database) {
  return html`<div class="setting">
    <div><b>${t('delete_this')}</b><small>${t('delete_this_hint')}</small></div>
    <button type="button" class="danger" @click=${() => askToDelete(database, () => (location.hash = '#/databases'))}>${t('delete')}</button>
  </div>`;
}
