// The statements that insert, update and delete rows, and that find out what PostgreSQL has really done.
//
// A cursor takes the values as parameters, and a DO block makes the change. So the values are read as they were shown, while
// triggers see the database's own settings. The block can also count the rows before the commit, even if the table has rules.

import { withExactText } from '../data/exact-text.js';
import { byKeys, nameOf, ownStatement, quoted } from '../data/statements.js';

/** @typedef {import('../api/types.js').Statement} Statement */
/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {{column: string, value: string | null | undefined}} Assignment  undefined is the column's default */

/**
 * @typedef {object} Change
 * @property {Statement[]} statements the last one returns the {@link Outcome}
 * @property {string[]} columns those that get a value, in the order of their parameters
 * @property {number} rows how many it is meant to affect
 * @property {boolean} hasRule whether a rule may do something else instead
 */

/** @typedef {{rows: number, altered: string[]}} Outcome  a trigger has replaced the values of the altered columns */

/** The name in the error of a change whose keys did not match one row each. Its detail is the number of rows. */
export const NOT_MATCHED = 'console_not_matched';

/** The name in the error of a change that has left out a row which its keys matched. */
export const SKIPPED = 'console_skipped';

/** @param {number} rows @param {string} name of the error */
const failUnless = (rows, name) => `IF affected OPERATOR(pg_catalog.<>) ${rows} THEN
    RAISE cardinality_violation USING MESSAGE = 'the change must affect exactly the chosen rows', CONSTRAINT = '${name}', DETAIL = affected; END IF;`;

/** An assignment rounds a value as its column does, so only a trigger makes the two differ. @param {string} _ @param {number} i */
const compareStored = (_, i) => `wanted.v${i} := given.v${i};
  IF pg_catalog.record_image_ne(ROW(wanted.v${i}), ROW(stored.v${i})) THEN altered := pg_catalog.concat(altered, ' ${i}'); END IF;`;

/**
 * @param {Table} table
 * @param {'INSERT' | 'UPDATE' | 'DELETE'} command
 * @param {Assignment[]} assignments
 * @param {string[][]} keys the change is rolled back unless it affects one row for each; none for an insert
 * @param {(values: string[], where: string) => string} write the rest of the statement
 * @returns {Change}
 */
function change(table, command, assignments, keys, write) {
  /** @type {(string | null)[]} */
  const params = [];
  /** @type {string[]} */
  const fields = [];
  /** @param {string | null} value @param {string} sample a NULL of its type */
  const give = (value, sample) => {
    const name = `v${params.length}`;
    fields.push(`COALESCE($${params.push(value)}, ${sample}) AS ${name}`);
    return `given.${name}`;
  };
  /** A role may write a column without being allowed to name its type. @param {string} column */
  const sampleOf = (column) => `(NULL::${nameOf(table)}).${quoted(column)}`;
  const values = assignments.map(({ column, value }) => (value === undefined ? 'DEFAULT' : give(value, sampleOf(column))));
  const where = keys.length > 0 ? byKeys(table, keys, (value, type) => give(value, `NULL::${type}`)) : '';

  const columns = assignments.filter(({ value }) => value !== undefined).map(({ column }) => column);
  const hasRule = table.replacedByRules.includes(command);
  // RETURNING fails with such a rule, and for a new row that the user may not read.
  const compared = hasRule || (command === 'INSERT' && (table.hidesRows || !table.mayRead)) ? [] : columns;
  const returning = compared.length > 0 ? ` RETURNING ${compared.map((column, i) => `t.${quoted(column)} AS v${i}`).join(', ')} INTO stored` : '';
  const steps = [
    'FETCH source INTO given;',
    where && `SELECT pg_catalog.count(*) INTO affected FROM ${nameOf(table)} t ${where}; ${failUnless(keys.length, NOT_MATCHED)}`,
    `${command} ${write(values, where)}${returning}; GET DIAGNOSTICS affected = ROW_COUNT;`,
    where && failUnless(keys.length, SKIPPED),
    returning && `wanted := stored; ${compared.map(compareStored).join(' ')}`,
    `PERFORM pg_catalog.set_config('console.outcome', pg_catalog.concat(affected, altered), true);`,
  ];
  const block = `DECLARE source pg_catalog.refcursor := 'console_values'; affected bigint; altered pg_catalog.text;
  given pg_catalog.record; stored pg_catalog.record; wanted pg_catalog.record;
BEGIN ${steps.filter(Boolean).join('\n  ')} END`;
  const statements = [
    ...withExactText(table.settings, { query: ownStatement(`DECLARE console_values CURSOR FOR SELECT ${[...fields, 'NULL'].join(', ')}`), params }),
    { query: `DO E'${block.replace(/['\\]/g, '$&$&')}'` },
    { query: ownStatement(`SELECT pg_catalog.current_setting('console.outcome')`) },
  ];
  return { statements, columns, rows: keys.length || 1, hasRule };
}

/** @param {Change} made @param {(string | null)[][]} result of its last statement @returns {Outcome} */
export function outcomeOf({ columns }, [[text]]) {
  const [rows, ...altered] = String(text).split(' ').map(Number);
  return { rows, altered: altered.map((i) => columns[i]) };
}

/** It is committed even without a new row, because a trigger may store the row in another table. @param {Table} table @param {Assignment[]} assignments */
export function insertRow(table, assignments) {
  const columns = assignments.map(({ column }) => quoted(column)).join(', ');
  return change(
    table,
    'INSERT',
    assignments,
    [],
    (values) => `INTO ${nameOf(table)} AS t ${columns ? `(${columns}) VALUES (${values.join(', ')})` : 'DEFAULT VALUES'}`,
  );
}

/** @param {Table} table @param {string[]} key @param {Assignment[]} assignments */
export function updateRow(table, key, assignments) {
  return change(table, 'UPDATE', assignments, [key], (values, where) => {
    return `${nameOf(table)} t SET ${assignments.map(({ column }, i) => `${quoted(column)} = ${values[i]}`).join(', ')} ${where}`;
  });
}

/** @param {Table} table @param {string[][]} keys */
export function deleteRows(table, keys) {
  return change(table, 'DELETE', [], keys, (_, where) => `FROM ${nameOf(table)} t ${where}`);
}
