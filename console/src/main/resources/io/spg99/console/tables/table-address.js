// Writes a table, its filters and its order into the query of an address, and reads them back.

import { OPERATORS } from '../data/statements.js';

/** @typedef {import('../data/statements.js').Selection} Selection */

/** @param {{schema: string, name: string}} table @param {Selection} [selection] */
export function queryFor({ schema, name }, { filters, sort } = { filters: [] }) {
  const query = new URLSearchParams({ schema, table: name });
  for (const filter of filters) {
    for (const [part, text] of Object.entries(filter)) {
      query.append(part, text);
    }
  }
  if (sort) {
    query.set(sort.descending ? 'desc' : 'asc', sort.column);
  }
  return query;
}

/**
 * Leaves out what the table does not have, because an address can be older than a migration.
 *
 * @param {URLSearchParams} query
 * @param {{columns: {name: string}[]}} table
 * @returns {Selection}
 */
export function selectionIn(query, { columns }) {
  const has = (/** @type {string} */ column) => columns.some(({ name }) => name === column);
  const [operators, values] = [query.getAll('operator'), query.getAll('value')];
  const filters = query.getAll('column').map((column, i) => ({ column, operator: operators[i], value: values[i] ?? '' }));
  const column = query.get('desc') ?? query.get('asc') ?? '';
  return {
    filters: filters.filter((filter) => has(filter.column) && Object.hasOwn(OPERATORS, filter.operator)),
    sort: has(column) ? { column, descending: query.has('desc') } : undefined,
  };
}
