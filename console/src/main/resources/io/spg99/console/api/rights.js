// What the holder of this session may do. The API enforces it; here it only decides which buttons are there.

/** @typedef {import('./types.js').Key} Key */

/** @type {Key} */
let key = { id: '', name: '', scope: 'tenant', tenant: null, permissions: [], created_at: '', expires_at: null, last_used_at: null };

export const PERMISSIONS = ['can_create_tenant', 'can_create_db', 'can_scale', 'can_delete'];

/** @param {Key} found */
export function setHolder(found) {
  key = found;
}

/** The providers at which people sign in, and whether anybody signs in, be it only a CI job. */
export const platform = { providers: /** @type {{name: string}[]} */ ([]), hasSignIns: false };

export function holder() {
  return key;
}

/** @param {string} permission */
export function may(permission) {
  return key.permissions.includes(permission);
}

/** Returns none, read, owner or role:NAME. For a key without limits, can_create_db decides that. */
export function sqlAccess() {
  return key.sql ?? (may('can_create_db') ? 'owner' : 'none');
}

export const mayRunSql = () => sqlAccess() !== 'none';

export const mayWrite = () => mayRunSql() && sqlAccess() !== 'read';

/** A diff and the lists of jobs and roles show what the owner sees. */
export const mayReadAll = () => ['read', 'owner'].includes(sqlAccess());

export const isOwner = () => sqlAccess() === 'owner';

export const seesPasswords = () => isOwner() && key.lasting !== false;

/** A grant for branches opens no page. Its session only confirms a login of the command line. */
export const onlyConfirms = () => key.scope === 'branches';

/** @param {string} page its name in the menu */
export function maySee(page) {
  if (onlyConfirms()) {
    return false;
  }
  if (page === 'people') {
    return platform.hasSignIns && key.scope !== 'tenant';
  }
  return key.scope !== 'tenant' || !['keys', 'cluster', 'page_reads'].includes(page);
}

export function mayManageNodes() {
  return key.scope === 'global' && PERMISSIONS.every(may);
}

export function mayRevokeKeys() {
  return key.scope !== 'tenant' && PERMISSIONS.every(may);
}

/** A new key would outlive a limited one. */
export function mayCreateKeys() {
  return mayRevokeKeys() && seesPasswords();
}

export function mayDeleteGrants() {
  return mayRevokeKeys() && key.scope === 'global';
}
