// What the holder of this session may do. The API enforces it; here it only decides which buttons are there.

/** @typedef {import('./types.js').Key} Key */

/** @type {Key} */
let key = { id: '', name: '', scope: 'tenant', tenant: null, permissions: [], created_at: '', expires_at: null, last_used_at: null };

export const PERMISSIONS = ['can_create_tenant', 'can_create_db', 'can_scale', 'can_delete'];

/** @param {Key} found */
export function setHolder(found) {
  key = found;
}

/** Pages that outlive a change of tab, oldest first. @type {Map<string, {discard: () => void}>} */
export const keptPages = new Map();

/** The next user of this browser must not see their data. */
export function forgetSession() {
  keptPages.forEach((page) => page.discard());
  keptPages.clear();
}

export function holder() {
  return key;
}

/** @param {string} permission */
export function may(permission) {
  return key.permissions.includes(permission);
}

/** @param {string} page its name in the menu */
export function maySee(page) {
  return key.scope !== 'tenant' || !['keys', 'cluster', 'page_reads'].includes(page);
}

export function mayManageNodes() {
  return key.scope === 'global' && PERMISSIONS.every(may);
}

export function mayManageKeys() {
  return key.scope !== 'tenant' && PERMISSIONS.every(may);
}
