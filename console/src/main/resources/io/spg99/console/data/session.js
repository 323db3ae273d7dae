// Runs the statements of the pages that work inside a database. Each call wakes the database, so no page polls with it.

import { html, nothing } from 'lit-html';
import { ApiError, post } from '../api/api.js';
import { exactText } from './exact-text.js';
import { ownStatement } from './statements.js';
import { loadingView, Refusal } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-data.js';

/** @typedef {import('../api/types.js').Statement} Statement */

/** PostgreSQL would cut a longer name, and only say so in a notice. */
const MAX_NAME_BYTES = 63;

/** A role that owns the database chooses its search path, and could otherwise have its own functions run. */
const BUILT_IN_PATH = { query: ownStatement('SET LOCAL search_path = pg_catalog, pg_temp') };

/** The pages recognise types by their usual names. Compiling a catalog query would take longer than running it. */
const CATALOG_SETTINGS = exactText({ quote_all_identifiers: 'off', standard_conforming_strings: 'on', jit: 'off' });

/** A change of a role or a job has no Cancel. While it waits, it would also keep the locks that it has taken, such as those of a role's tables. */
const SHORT_WAITS = { query: ownStatement(`SET LOCAL lock_timeout = '5s'`) };

/** pg_catalog stays first, because pg_get_viewdef runs a query of its own. */
const USUAL_PATH = {
  query: ownStatement(`SELECT set_config(name, concat_ws(', ', 'pg_catalog', nullif(reset_val, '')), true) FROM pg_settings WHERE name = 'search_path'`),
};

/**
 * Reads PostgreSQL's catalogs. A cursor resolves the names of each query among the built-in objects. It is read with the
 * database's search path, by which PostgreSQL shortens the names in the result.
 *
 * @param {string} path of the database
 * @param {Statement[]} queries
 * @param {AbortSignal} [signal]
 * @returns {Promise<any[][]>} the rows of each query, as objects
 */
export async function readCatalog(path, queries, signal) {
  const cursors = queries.map((statement, i) => ({ ...statement, query: ownStatement(`DECLARE own_${i} CURSOR FOR ${statement.query}`) }));
  const fetches = queries.map((_, i) => ({ query: ownStatement(`FETCH ALL FROM own_${i}`) }));
  const { results } = await post(`${path}/sql`, { queries: [BUILT_IN_PATH, CATALOG_SETTINGS, ...cursors, USUAL_PATH, ...fetches], read_only: true }, undefined, signal);
  return results.slice(-queries.length).map((/** @type {{rows: any[]}} */ result) => result.rows);
}

/**
 * Runs statements that need only built-in objects in one transaction.
 *
 * @param {string} path of the database
 * @param {Statement[]} queries
 */
export function administer(path, queries) {
  return transact(path, [BUILT_IN_PATH, SHORT_WAITS, ...queries]);
}

/**
 * Runs statements in one transaction. Values stay PostgreSQL's text, because JavaScript would round large numbers.
 * The database's search path applies, because its triggers and views need it. So qualify every function, operator and type.
 *
 * @param {string} path of the database
 * @param {Statement[]} queries
 * @param {{readOnly?: boolean, signal?: AbortSignal, name?: string}} [options] the server keeps the outcome under the name
 * @returns {Promise<(string | null)[][]>} the rows of the last one
 */
export async function transact(path, queries, { readOnly = false, signal, name } = {}) {
  const headers = { 'Neon-Array-Mode': 'true', 'Neon-Raw-Text-Output': 'true', ...(name ? { 'Idempotency-Key': name } : {}) };
  const { results } = await post(`${path}/sql`, { queries, read_only: readOnly }, headers, signal);
  return results.at(-1).rows;
}

/**
 * Reads rows of a table in their exact text, which can go back as a key, a filter or an edited value.
 *
 * @param {string} path of the database
 * @param {import('../api/types.js').Table} table
 * @param {Statement[]} queries
 * @param {AbortSignal} [signal]
 */
export function readRows(path, table, queries, signal) {
  return transact(path, [exactText(table.settings), ...queries], { readOnly: true, signal });
}

/** Only a refusal of the API or of PostgreSQL shows that, and the error of a proxy does not. @param {unknown} error of a statement */
export function hasChangedNothing(error) {
  return error instanceof ApiError && !!(error.body.error || error.body.code) && !error.body.outcome;
}

/** @param {string} name of something that is to be created */
export function checkName(name) {
  if (new TextEncoder().encode(name).length > MAX_NAME_BYTES) {
    throw new Refusal(t('name_too_long', { name, count: MAX_NAME_BYTES }));
  }
}

/** Says that the page wakes the database. @param {boolean} isLoading */
export function wakeView(isLoading) {
  return html`<p class="hint wakes-it">${t('page_wakes')}</p>${isLoading ? loadingView() : nothing}`;
}
