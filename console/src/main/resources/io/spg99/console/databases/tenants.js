// Tenants: who owns databases, and what they log in with.

import { html, nothing } from 'lit-html';
import { get, post, remove } from '../api/api.js';
import { NAME } from '../api/names.js';
import { askByName } from '../ui/confirming.js';
import { moment } from '../ui/format.js';
import { holder, may, seesPasswords } from '../api/rights.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, byKey, copyButton, emptyView, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import '../access/words-access.js';

/** @typedef {import('../api/types.js').Tenant} Tenant */
/** @typedef {import('../api/types.js').Credentials} Credentials */

const DELETING_MS = 2000;

/** The message after a deletion names this many databases. */
const NAMED = 3;

/** @param {Tenant} tenant */
function pathTo(tenant) {
  return `/v2/tenants/${encodeURIComponent(tenant.name)}`;
}

/** @param {URLSearchParams} page @returns {Promise<{items: Tenant[], total: number}>} */
function readTenants(page) {
  return get(`/v2/tenants?${page}`);
}

export class TenantsPage {
  tenants = new PagedList(readTenants, {
    // A deletion ends without an event.
    everyMs: (page) => (page?.items.some(({ state }) => state === 'deleting') ? DELETING_MS : Infinity),
    concerns: ({ operation }) => operation?.endsWith('Tenant'),
  });

  open() {
    this.tenants.open();
  }

  close() {
    this.tenants.close();
  }

  view() {
    const create =
      may('can_create_tenant') && holder().scope !== 'tenant'
        ? html`<button class="primary" @click=${() => this.create()}>${t('create_tenant')}</button>`
        : nothing;
    return html`<header class="title"><h1>${t('tenants')}</h1>${create}</header>
      ${this.tenants.view(({ items }) => (items.length === 0 ? emptyView(t('no_tenants'), t('no_tenants_hint'), create) : this.listView(items)))}`;
  }

  /** @param {Tenant[]} items */
  listView(items) {
    return html`<table class="list">
        <thead>
          <tr><th>${t('name')}</th><th class="wide">${t('user')}</th><th class="wide">${t('created')}</th><th><span class="unseen">${t('actions')}</span></th></tr>
        </thead>
        <tbody>
          ${byKey(items, ({ id }) => id, (tenant) => this.rowView(tenant))}
        </tbody>
      </table>`;
  }

  /** @param {Tenant} tenant */
  rowView(tenant) {
    return html`<tr>
      <td class="name"><a href="#/databases?tenant=${encodeURIComponent(tenant.name)}">${tenant.name}</a></td>
      <td class="wide"><code>${tenant.pg_user}</code></td>
      <td class="wide">${moment(tenant.created_at)}</td>
      <td class="actions">
        ${tenant.state === 'deleting'
          ? t('s_deleting')
          : html`${seesPasswords() ? html`<button class="quiet small" @click=${() => attempt(() => this.show(tenant))}>${t('credentials')}</button>` : nothing}
            ${seesPasswords() && may('can_create_db') ? html`<button class="quiet small" @click=${() => this.rotate(tenant)}>${t('rotate')}</button>` : nothing}
            ${may('can_delete') ? html`<button class="quiet small bad" @click=${() => attempt(() => this.delete(tenant))}>${t('delete')}</button>` : nothing}`}
      </td>
    </tr>`;
  }

  create() {
    ask({
      title: t('create_tenant'),
      action: t('create'),
      view: () => html`<label
        >${t('name')}<input name="name" required pattern=${NAME} autocomplete="off" spellcheck="false" autofocus /><small>${t('name_rule')}</small></label
      >`,
      work: async (form) => {
        const made = await post('/v2/tenants', { name: form.get('name') });
        if (made.pg_password) {
          showCredentials(made.name, made);
        }
      },
    });
  }

  /** @param {Tenant} tenant */
  async show(tenant) {
    showCredentials(tenant.name, await get(`${pathTo(tenant)}/credentials`));
  }

  /** @param {Tenant} tenant */
  rotate(tenant) {
    ask({
      title: t('rotate_question', tenant),
      action: t('rotate'),
      dangerous: true,
      view: () => html`<p>${t('rotate_tenant_hint')} ${t('rotate_hint')}</p>`,
      work: async () => showCredentials(tenant.name, await post(`${pathTo({ ...tenant, name: tenant.id })}/credentials/rotate`)),
    });
  }

  /** @param {Tenant} tenant */
  async delete(tenant) {
    const { keepingText, keptText } = await import('./deleting.js');
    // The period is the platform's, so any database that has been created tells it.
    const { items, total } = await get(`${pathTo(tenant)}/dbs`).catch(() => ({ items: [] }));
    const sample = items.find((/** @type {{state: string}} */ { state }) => state !== 'creating' && state !== 'deleting');
    const keeping = sample ? await keepingText(sample, 'delete_all') : '';
    const names = items.slice(0, NAMED).map((/** @type {{name: string}} */ { name }) => name);
    const doomed = total > 0 ? t('delete_tenant_databases', { count: total, names: names.join(', ') + (total > names.length ? ', …' : '') }) : '';
    askByName({
      title: t('delete_tenant', tenant),
      hint: `${t('delete_tenant_hint')} ${doomed} ${keeping} ${t('delete_confirm', tenant)}`,
      name: tenant.name,
      work: async () => {
        const { databases = [], databases_not_listed: more = 0 } = await remove(`${pathTo({ ...tenant, name: tenant.id })}?cascade=true`);
        const others = Math.max(0, databases.length - NAMED) + more;
        const sentences = [t('deleting_tenant', tenant), ...databases.slice(0, NAMED).map(keptText), others > 0 && t('deleting_others', { count: others })];
        say(sentences.filter(Boolean).join(' '));
      },
    });
  }
}

/**
 * @param {string} name
 * @param {Credentials} credentials
 */
function showCredentials(name, credentials) {
  ask({
    title: t('credentials_of', { name }),
    view: () => html`<dl class="facts">
      <dt>${t('user')}</dt>
      <dd><code>${credentials.pg_user}</code> ${copyButton(credentials.pg_user)}</dd>
      <dt>${t('password')}</dt>
      <dd><code>${credentials.pg_password}</code> ${copyButton(credentials.pg_password)}</dd>
    </dl>`,
  });
}
