// The menu of a row in the list of databases.

import { html, nothing } from 'lit-html';
import { pathOf, post } from '../api/api.js';
import { may } from '../api/rights.js';
import { PROFILES, profileText } from '../ui/profiles.js';
import { attempt, byKey, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { askToDelete, branch } from './actions.js';

/** @typedef {import('../api/types.js').Database} Database */

/** @param {Database} database @param {string} profile */
function scale(database, profile) {
  return attempt(async () => {
    await post(`${pathOf(database)}/scale`, { profile });
    say(t('scaling', { name: database.name, profile: profileText(profile) }));
  });
}

/** @param {Database} database @param {() => void} close */
export function itemsView(database, close) {
  const others = PROFILES.filter((profile) => may('can_scale') && profile !== database.target_profile);
  /** @param {string} profile */
  const profileView = (profile) => html`<button @click=${() => scale(database, profile)}>${t('profile_is', { profile: profileText(profile) })}</button>`;
  return html`<span class="items" @click=${close}>
    ${may('can_create_db') && !database.import ? html`<button @click=${() => branch(database)}>${t('create_branch')}</button>` : nothing}
    ${byKey(others, (profile) => profile, profileView)}
    ${may('can_delete') ? html`<button class="bad" @click=${() => askToDelete(database)}>${t('delete')}</button>` : nothing}
  </span>`;
}
