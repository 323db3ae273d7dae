// Lists the deleted databases whose data is kept, and undeletes or purges them.

import { html, nothing } from 'lit-html';
import { addressOf, get, pathOf, post, remove } from '../api/api.js';
import { NAME } from '../api/names.js';
import { may } from '../api/rights.js';
import { askByName } from '../ui/confirming.js';
import { ago, moment, size } from '../ui/format.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, byKey, emptyView, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { erasureLink, mayPurge } from './deleting.js';
import './words-deleting.js';

/** @typedef {import('../api/types.js').Database} Database */

/** @param {string} label @param {string} name @param {string} value */
function nameField(label, name, value) {
  return html`<label>${label}<input name=${name} value=${value} required pattern=${NAME} autocomplete="off" spellcheck="false" /></label>`;
}

/** @param {Database} database */
async function askToUndelete(database) {
  const tenant = await get(`/v2/tenants/${encodeURIComponent(database.tenant)}`).catch(() => undefined);
  // A tenant that is younger than the database has only taken the name of the deleted one.
  const hasTenant = tenant && Date.parse(tenant.created_at) <= Date.parse(database.created_at);
  ask({
    title: t('undelete_question', database),
    action: t('undelete'),
    view: () => html`<p>${t('undelete_hint')}</p>
      ${nameField(t('name'), 'name', database.name)} ${hasTenant ? nothing : nameField(t('undelete_tenant'), 'tenant', database.tenant)}`,
    work: async (form) => {
      const back = await post(`${pathOf(database)}/undelete`, Object.fromEntries(form));
      say(t('undeleted', back));
      location.hash = addressOf(back);
    },
  });
}

export class DeletedPage {
  /** @type {PagedList<{items: Database[], total: number}>} */
  deleted = new PagedList((page) => get(`/v2/dbs?deleted=true&${page}`), {
    concerns: ({ kind, from, to }) => kind === 'operation' || from === 'deleted' || to === 'deleted',
  });

  open() {
    this.deleted.open();
  }

  close() {
    this.deleted.close();
  }

  view() {
    return html`<header class="title"><h1>${t('recently_deleted')}</h1></header>
      ${this.deleted.view(({ items }) => (items.length === 0 ? emptyView(t('no_deleted'), t('no_deleted_hint')) : this.listView(items)))}`;
  }

  /** @param {Database[]} items */
  listView(items) {
    return html`<table class="list">
        <thead>
          <tr><th>${t('name')}</th><th>${t('deleted_at')}</th><th class="wide">${t('purge_at')}</th><th class="wide">${t('storage')}</th><th><span class="unseen">${t('actions')}</span></th></tr>
        </thead>
        <tbody>
          ${byKey(
            items,
            ({ id }) => id,
            (database) => this.rowView(database),
          )}
        </tbody>
      </table>`;
  }

  /** @param {Database} database */
  rowView(database) {
    return html`<tr>
      <td class="name">${database.tenant} / ${database.name}</td>
      <td title=${moment(database.deleted_at)}>${ago(database.deleted_at)}</td>
      <td class="wide">${moment(database.purge_at)}</td>
      <td class="wide">${size(database.storage_bytes)}</td>
      <td class="actions">
        ${may('can_create_db') ? html`<button class="quiet small" @click=${() => attempt(() => askToUndelete(database))}>${t('undelete')}</button>` : nothing}
        ${mayPurge() ? html`<button class="quiet small bad" @click=${() => this.askToPurge(database)}>${t('purge')}</button>` : nothing}
      </td>
    </tr>`;
  }

  /** @param {Database} database */
  askToPurge(database) {
    askByName({
      title: t('purge_question', database),
      hint: t('purge_hint', database),
      name: database.name,
      action: t('purge'),
      more: erasureLink(database),
      work: async () => {
        await remove(`${pathOf(database)}?purge=true`);
        say(t('purging', database));
      },
    });
  }
}
