// Arranges databases by their parents. It goes by IDs, because a new database can take the name of a deleted parent.

import { HOUR } from './local-time.js';

/** @typedef {import('./types.js').Database} Database */

/**
 * @typedef {object} TreeRow
 * @property {string} id
 * @property {string} name
 * @property {number} depth
 * @property {Database} [database] missing for a deleted parent
 */

export const PREVIEW_LIFE_MS = HOUR;

/**
 * The API knows only branches. A preview is recognized by its name and its short life, so every browser marks it.
 *
 * @param {Database} database
 */
export function isPreview({ name, parent, created_at, expires_at }) {
  return !!parent && !!expires_at && /_preview_[\da-f]{4}$/.test(name) && Date.parse(expires_at) - Date.parse(created_at) < PREVIEW_LIFE_MS + 60_000;
}

/**
 * Puts each branch below its parent, if that is in the list, and keeps the order otherwise.
 *
 * @param {Database[]} databases
 * @returns {Required<TreeRow>[]}
 */
export function nested(databases) {
  const ids = new Set(databases.map(({ id }) => id));
  return descend(
    databases.filter(({ parent_id }) => !parent_id || !ids.has(parent_id)),
    0,
    databases,
  );
}

/**
 * @param {Database[]} roots
 * @param {number} depth of the roots
 * @param {Database[]} all
 */
export function descend(roots, depth, all) {
  /** @type {Map<string | null, Database[]>} */
  const children = new Map();
  for (const one of all) {
    const siblings = children.get(one.parent_id) ?? [];
    siblings.push(one);
    children.set(one.parent_id, siblings);
  }
  /** @type {(databases: Database[], depth: number) => Required<TreeRow>[]} */
  const rowsOf = (databases, depth) => databases.map((database) => ({ id: database.id, name: database.name, depth, database })).reverse();
  const waiting = rowsOf(roots, depth);
  const rows = [];
  for (let row = waiting.pop(); row; row = waiting.pop()) {
    rows.push(row);
    waiting.push(...rowsOf(children.get(row.id) ?? [], row.depth + 1));
    children.delete(row.id);
  }
  return rows;
}
