// Safekeeper groups: their list on the Cluster page, and a database's group with the dialog that moves it.

import { html, nothing } from 'lit-html';
import { ApiError, get, pathOf, post } from '../api/api.js';
import { may, maySee } from '../api/rights.js';
import { count, size } from '../ui/format.js';
import { ask, listView, say } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';
import './words-groups.js';

/** @typedef {import('../api/types.js').Database} Database */

/**
 * @typedef {object} Group
 * @property {number} group
 * @property {string} state
 * @property {number} reachable
 * @property {number} databases
 * @property {number | null} free_bytes
 * @property {string | null} last_error
 */

/** A commit needs this many Safekeepers of its group. */
const QUORUM = 2;

/** @param {unknown} error */
function ignoreMissing(error) {
  if (!(error instanceof ApiError && [403, 404].includes(error.status))) {
    throw error;
  }
}

/** Returns no groups if the key may not see them, or if the node is of a release without groups. @returns {Promise<Group[]>} */
export async function loadGroups() {
  const found = maySee('cluster') ? await get('/v2/safekeeper-groups').catch(ignoreMissing) : undefined;
  return found?.items ?? [];
}

/** @param {Group[]} groups @param {boolean} isStale whether the page has failed to refresh */
export function groupsView(groups, isStale) {
  if (groups.length === 0) {
    return nothing;
  }
  const rows = groups.map(({ group, state, reachable, databases, free_bytes, last_error }) => [
    html`${t('group_number', { group })} ${last_error ? html`<p class="problem" lang="en">${last_error}</p>` : nothing}`,
    hasText(`group_${state}`) ? t(`group_${state}`) : state,
    isStale ? t('s_unknown') : t('group_reachable_of', { reachable }),
    count(databases),
    size(free_bytes),
  ]);
  return html`<h2>${t('groups')}</h2>
    <div class="groups">${listView(['name', 'state', 'group_reachable', 'databases', 'group_free'], rows)}</div>`;
}

/**
 * The card of a database. A platform with one group has none.
 *
 * @param {Database} database
 * @param {Group[]} groups
 */
export function placementView(database, groups) {
  if (groups.length < 2) {
    return nothing;
  }
  const targets = groups.filter(({ group, state, reachable }) => group !== database.safekeeper_group && state === 'active' && reachable >= QUORUM);
  const canMove = targets.length > 0 && !database.restoring;
  return html`<section class="card placement">
    <h2>${t('safekeeper_group')}</h2>
    <div class="row">
      <p>${t('group_of_database', { group: database.safekeeper_group })} ${targets.length > 0 ? nothing : t('group_no_other')}</p>
      ${may('can_scale') ? html`<button type="button" class="quiet" ?disabled=${!canMove} @click=${() => askToMove(database, targets)}>${t('group_move')}</button>` : nothing}
    </div>
  </section>`;
}

/** @param {Database} database @param {Group[]} targets */
function askToMove(database, targets) {
  const roomiestFirst = targets.toSorted((one, other) => (other.free_bytes ?? 0) - (one.free_bytes ?? 0));
  ask({
    title: t('group_move_question', database),
    action: t('group_move'),
    view: () => html`<p>${t('group_move_hint')}</p>
      <label>
        ${t('safekeeper_group')}
        <select name="group">
          ${roomiestFirst.map(({ group, free_bytes }) => html`<option value=${group}>${t('group_choice', { group, free: size(free_bytes) })}</option>`)}
        </select>
      </label>`,
    work: async (form) => {
      const group = Number(form.get('group'));
      const after = await post(`${pathOf(database)}/move`, { safekeeper_group: group });
      say(t(after.safekeeper_group === group ? 'group_moved' : 'group_moving', { name: database.name, group }));
    },
  });
}
