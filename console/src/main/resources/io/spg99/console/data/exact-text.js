// The form in which values travel between the Console and a database, whatever the database's or the role's settings are.

import { ownStatement } from './statements.js';

/** @typedef {import('../api/types.js').Statement} Statement */

/**
 * Under these settings, PostgreSQL reads each value's text as the same value. CsvExport.java has the same ones. The time zone
 * stays, because the style ISO writes the offset, and so does the order in which a typed 01/02/2026 is read.
 */
const EXACT = { DateStyle: 'ISO', IntervalStyle: 'postgres', extra_float_digits: '3', bytea_output: 'hex', array_nulls: 'on', xmloption: 'content' };

/** @param {string} json an expression for the text of an object, whose settings then last until the transaction ends */
const setAll = (json) => ownStatement(`SELECT pg_catalog.set_config(key, value, true) FROM pg_catalog.json_each_text(${json}::pg_catalog.json)`);

/**
 * Gives values their exact text in the rest of the transaction.
 *
 * @param {Record<string, string>} more settings
 * @returns {Statement}
 */
export function exactText(more) {
  return { query: setAll('$1'), params: [JSON.stringify({ ...EXACT, ...more })] };
}

/**
 * Runs only this statement with the exact text, so that the triggers and defaults of later ones see the database's own settings.
 *
 * @param {Record<string, string>} more settings
 * @param {Statement} statement
 * @returns {Statement[]}
 */
export function withExactText(more, statement) {
  const own = `pg_catalog.json_object_agg(key, pg_catalog.current_setting(key))::pg_catalog.text`;
  const keep = `SELECT pg_catalog.set_config('console.settings', ${own}, true) FROM pg_catalog.json_each_text($1::pg_catalog.json)`;
  const exact = exactText(more);
  return [{ ...exact, query: ownStatement(keep) }, exact, statement, { query: setAll(`pg_catalog.current_setting('console.settings')`) }];
}
