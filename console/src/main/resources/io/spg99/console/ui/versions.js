// Lets the user choose among the platform's versions of PostgreSQL.

import { html, nothing } from 'lit-html';
import { get } from '../api/api.js';
import { t } from './words.js';

/** Returns the default and the installed versions. A failure gives none. @returns {Promise<{postgres_version?: number, postgres_versions?: number[]}>} */
export function offeredVersions() {
  return get('/v2/database-settings').catch(() => ({}));
}

/** Shows nothing if there is no choice. @param {string} usual names what the database gets without a choice @param {number[]} others */
export function versionView(usual, others) {
  if (others.length === 0) {
    return nothing;
  }
  return html`<label
    >${t('postgres_version')}<select name="postgres_version">
      ${usual ? html`<option value="">${usual}</option>` : nothing} ${others.map((version) => html`<option value=${version}>${version}</option>`)}
    </select></label
  >`;
}

/** @param {FormData} form */
export function versionOf(form) {
  return Number(form.get('postgres_version')) || undefined;
}
