// What can be done to a database, wherever it is shown.

import { html, nothing } from 'lit-html';
import { addressOf, get, pathOf, post, put, remove } from './api.js';
import { PROFILES, profileText } from './profiles.js';
import { holder, may } from './rights.js';
import { ask, askByName, attempt, say } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Database} Database */

/** As the API has it; told before anything is sent. */
export const NAME = '[A-Za-z_][A-Za-z0-9_$\\-]{0,62}';

/** @param {Database} database */
export function canWake(database) {
  return may('can_scale') && ['stopped', 'stopping', 'error'].includes(database.state);
}

/** @param {Database} database */
export function canStop(database) {
  return may('can_scale') && ['ready', 'booting'].includes(database.state);
}

/** @param {Database} database */
export function wake(database) {
  return attempt(async () => {
    await post(`${pathOf(database)}/start`);
    say(t('waking', database));
  });
}

/** @param {Database} database */
export function stop(database) {
  return attempt(async () => {
    await post(`${pathOf(database)}/stop`);
    say(t('falling_asleep', database));
  });
}

/**
 * @param {Database} database
 * @param {string} profile
 */
export function scale(database, profile) {
  return attempt(async () => {
    await post(`${pathOf(database)}/scale`, { profile });
    say(t('scaling', { name: database.name, profile: profileText(profile) }));
  });
}

/**
 * @param {Database} database
 * @param {() => void} then
 */
export async function askToDelete(database, then) {
  const connections = database.active_connections;
  const query = new URLSearchParams({ parent: database.name, limit: '1' });
  const branches = await get(`/v2/tenants/${encodeURIComponent(database.tenant)}/dbs?${query}`).catch(() => ({ total: 0 }));
  const hints = [
    t('delete_database_hint', database),
    database.import?.status === 'following' && (await import('./moving-in.js')).deleteWarning(database),
    connections > 0 && t('delete_connected', { count: connections }),
    branches.total > 0 && t('delete_keeps_branches', { count: branches.total }),
  ];
  askByName({
    title: t('delete_database', database),
    hint: hints.filter(Boolean).join(' '),
    name: database.name,
    work: async () => {
      await remove(`${pathOf(database)}?force=true`);
      say(t('deleting_database', database));
      then();
    },
  });
}

/** @param {Database} database */
export function branch(database) {
  return attempt(async () => (await import('./branching.js')).askToBranch(database));
}

/** Asks for a new database, of an old or a new tenant, and goes to it. */
export async function askToCreate() {
  /** @type {{items: {name: string}[]}} */
  const tenants = await get('/v2/tenants?limit=500').catch(() => ({ items: [] }));
  const one = tenants.items.length === 1 ? tenants.items[0].name : '';
  ask({
    title: t('create_database'),
    action: t('create'),
    view: () => html`<label
        >${t('tenant')}<input name="tenant" list="tenants" value=${one} required pattern=${NAME} autocomplete="off" spellcheck="false" ?autofocus=${!one} />
        <small>${may('can_create_tenant') ? t('new_tenant_hint') : nothing}</small></label
      >
      <datalist id="tenants">${tenants.items.map(({ name }) => html`<option value=${name}></option>`)}</datalist>
      <label
        >${t('name')}<input name="name" required pattern=${NAME} autocomplete="off" spellcheck="false" ?autofocus=${!!one} />
        <small>${t('name_rule')}</small></label
      >
      <label>${t('profile')}<select name="size">${PROFILES.map((profile) => html`<option value=${profile}>${profileText(profile)}</option>`)}</select></label>`,
    work: async (form) => {
      const tenant = String(form.get('tenant'));
      const name = String(form.get('name'));
      if (holder().scope !== 'tenant' && may('can_create_tenant') && !tenants.items.some((other) => other.name === tenant)) {
        await put(`/v2/tenants/${encodeURIComponent(tenant)}`);
      }
      await post(`/v2/tenants/${encodeURIComponent(tenant)}/dbs`, { name, size: form.get('size') });
      say(t('created_database', { name }));
      location.hash = addressOf({ tenant, name });
    },
  });
}
