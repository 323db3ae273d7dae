// Runs the statements of the pages that work inside a database. Each call wakes the database, so no page polls with it.

import { html, nothing } from 'lit-html';
import { post } from './api.js';
import { ownStatement } from './statements.js';
import { loadingView, Refusal } from './ui.js';
import { t } from './words.js';
import './words-data.js';

/** @typedef {import('./types.js').Statement} Statement */

/** PostgreSQL would cut a longer name, and only say so in a notice. */
const MAX_NAME_BYTES = 63;

/**
 * Reads PostgreSQL's catalogs.
 *
 * @param {string} path of the database
 * @param {Statement[]} queries
 * @returns {Promise<any[][]>} the rows of each query, as objects
 */
export async function readCatalog(path, queries) {
  const marked = queries.map((statement) => ({ ...statement, query: ownStatement(statement.query) }));
  const { results } = await post(`${path}/sql`, { queries: marked, read_only: true });
  return results.map((/** @type {{rows: any[]}} */ result) => result.rows);
}

/**
 * Runs statements in one transaction. Values stay PostgreSQL's text, because JavaScript would round large numbers.
 *
 * @param {string} path of the database
 * @param {Statement[]} queries
 * @param {{readOnly?: boolean, signal?: AbortSignal}} [options]
 * @returns {Promise<(string | null)[][]>} the rows of the last one
 */
export async function transact(path, queries, { readOnly = false, signal } = {}) {
  const headers = { 'Neon-Array-Mode': 'true', 'Neon-Raw-Text-Output': 'true' };
  const { results } = await post(`${path}/sql`, { queries, read_only: readOnly }, headers, signal);
  return results.at(-1).rows;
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
