// Finds and shortens the tree of branches that a database belongs to.

import { ApiError, get, pathOf } from '../api/api.js';
import { descend } from '../api/lineage.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/lineage.js').TreeRow} TreeRow */

/** Another database can take the parent's name, so this asks for its ID. @param {Database} branch @returns {Promise<Database | null>} null if it is deleted */
export async function findParent({ tenant, parent_id }) {
  const found =
    parent_id &&
    (await get(pathOf({ tenant, id: parent_id })).catch((error) => {
      if (!(error instanceof ApiError && error.status === 404)) {
        throw error;
      }
    }));
  return found && !['deleting', 'deleted'].includes(found.state) ? found : null;
}

/**
 * Returns the tree that a database belongs to.
 *
 * @param {Database[]} databases of its tenant
 * @param {Database} database
 * @returns {TreeRow[]} from the root down
 */
export function familyOf(databases, database) {
  const byId = new Map([...databases, database].map((one) => [one.id, one]));
  const all = [...byId.values()].sort((one, other) => one.name.localeCompare(other.name, 'en', { numeric: true }));
  const root = ancestors(byId, database).at(-1) ?? database;
  if (!root.parent_id) {
    return descend([root], 0, all);
  }
  const orphans = all.filter(({ parent_id }) => parent_id === root.parent_id);
  return [{ id: root.parent_id, name: root.parent ?? '', depth: 0 }, ...descend(orphans, 1, all)];
}

/**
 * Shortens a tree to the first rows that match, and the path from the root to each of them.
 *
 * @param {TreeRow[]} rows
 * @param {{search: string, limit: number, always: string}} wanted `always` is the ID of a row that is never left out
 * @returns {{shown: TreeRow[], hidden: number}} `hidden` counts the matches beyond the limit
 */
export function shortened(rows, { search, limit, always }) {
  const matches = rows.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase()));
  const kept = new Set([always, ...matches.slice(0, limit).map(({ id }) => id)]);
  for (const { id, database } of rows.toReversed()) {
    if (kept.has(id) && database?.parent_id) {
      kept.add(database.parent_id);
    }
  }
  return { shown: rows.filter(({ id }) => kept.has(id)), hidden: matches.filter(({ id }) => !kept.has(id)).length };
}

/** @param {Map<string, Database>} byId @param {Database} database @returns {Database[]} the parent first */
function ancestors(byId, database) {
  /** @type {Set<Database>} */
  const found = new Set();
  for (let next = byId.get(database.parent_id ?? ''); next && !found.has(next); next = byId.get(next.parent_id ?? '')) {
    found.add(next);
  }
  return [...found];
}
