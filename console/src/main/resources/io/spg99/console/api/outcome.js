// Waits for the outcome of a long operation, or cancels it.

import { ApiError, get, pathOf, post } from './api.js';
import { isOwner } from './rights.js';

const POLL_MS = 500;

/** The operation goes on while the API answers with these, or does not answer. */
const AWAY = [0, 502, 503, 504];

/**
 * Returns the record of the operation that an answer names, once it has ended. Without a record, the
 * caller must watch the object itself.
 *
 * @param {{operation_id?: string | null}} answer
 * @param {(progress: string) => void} [onProgress]
 * @returns {Promise<import('./types.js').Operation | undefined>}
 */
export async function awaitEnd({ operation_id: id }, onProgress) {
  while (id) {
    try {
      const record = await get(`/v2/operations/${encodeURIComponent(id)}`);
      if (record.state !== 'running') {
        return record;
      }
      onProgress?.(record.progress ?? '');
    } catch (error) {
      const status = error instanceof ApiError ? error.status : 0;
      if (status === 404) {
        return undefined;
      }
      if (!AWAY.includes(status)) {
        throw error;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return undefined;
}

/**
 * The API answers a restore only at its end, or after 20 seconds. This finds its record meanwhile, so that it can be cancelled.
 *
 * @param {{tenant: string, name: string}} database
 * @param {string} kind
 * @param {Promise<unknown>} answer
 * @returns {Promise<string | undefined>} the operation's ID, unless the answer comes first
 */
export async function findRunning({ tenant, name }, kind, answer) {
  const query = new URLSearchParams({ database: `${tenant}/${name}`, kind, state: 'running' });
  const answered = Promise.allSettled([answer]);
  while (!(await Promise.race([answered, new Promise((resolve) => setTimeout(resolve, POLL_MS))]))) {
    const found = await Promise.race([answered, get(`/v2/operations?${query}`).catch(() => undefined)]);
    if (found?.items?.length > 0) {
      return found.items[0].id;
    }
  }
  return undefined;
}

/** The kinds whose cancellation needs only permissions, each with those permissions. @type {Record<string, string[]>} */
const CANCELLED_WITH = {
  branch: ['can_create_db'],
  restore_point: ['can_create_db'],
  restore: ['can_delete'],
  reset: ['can_delete'],
  build_change: ['can_scale', 'can_delete'],
  upgrade: ['can_scale', 'can_delete'],
  move: ['can_scale'],
  verify: ['can_scale'],
  repair: ['can_scale'],
};

/** @param {import('./types.js').Operation} operation @param {(permission: string) => boolean} may @param {boolean} managesNodes */
export function mayCancel({ kind, state }, may, managesNodes) {
  if (kind === 'table_restore') {
    return state === 'running' && isOwner();
  }
  return state === 'running' && (['node_drain', 'group_drain'].includes(kind) ? managesNodes : !!CANCELLED_WITH[kind]?.every((permission) => may(permission)));
}

/** @param {string} id of an operation */
export function cancel(id) {
  return post(`/v2/operations/${encodeURIComponent(id)}/cancel`);
}

/**
 * Waits for the end of an operation that the API has accepted but not finished.
 *
 * @param {import('./types.js').Database} database as the API answered
 * @param {(database: import('./types.js').Database) => boolean} isDone
 */
export async function settled(database, isDone) {
  let latest = database;
  while (!isDone(latest)) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    latest = await get(pathOf(database));
  }
  return latest;
}
