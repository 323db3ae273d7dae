// The statements that read and change a table's rows. Names are quoted, and values are parameters.

/** @typedef {import('./types.js').Statement} Statement */
/** @typedef {import('./types.js').Table} Table */
/** @typedef {{column: string, operator: string, value: string}} Filter */
/** @typedef {{filters: Filter[], sort?: {column: string, descending: boolean}}} Selection */
/** @typedef {{column: string, value: string | null | undefined}} Assignment  undefined is the column's default */

export const PAGE_ROWS = 50;

/** A longer value is cut in the grid. The database cuts it, so that a page stays small. */
export const SHOWN_LENGTH = 200;

/** A longer value cannot be edited. */
export const EDITED_LENGTH = 200_000;

/** The name in the error of a change whose key did not match exactly one row. Its detail is the number of rows. */
export const ONE_ROW = 'console_one_row';

/** @type {Record<string, (column: string, value: () => string) => string>} */
export const OPERATORS = {
  '=': (column, value) => `${column} = ${value()}`,
  '≠': (column, value) => `${column} IS DISTINCT FROM ${value()}`,
  '<': (column, value) => `${column} < ${value()}`,
  '≤': (column, value) => `${column} <= ${value()}`,
  '>': (column, value) => `${column} > ${value()}`,
  '≥': (column, value) => `${column} >= ${value()}`,
  contains: (column, value) => `strpos(lower(${column}::text), lower(${value()})) > 0`,
  'IS NULL': (column) => `${column} IS NULL`,
  'IS NOT NULL': (column) => `${column} IS NOT NULL`,
};

/** @param {string} name */
export function quoted(name) {
  return `"${name.replaceAll('"', '""')}"`;
}

/** @param {Table} table */
const nameOf = (table) => `${quoted(table.schema)}.${quoted(table.name)}`;

/** With its table's alias, so that ORDER BY cannot mean an output column of the same name. @param {string} column */
const of = (column) => `t.${quoted(column)}`;

/** @param {(parameter: (value: string | null) => string) => string} write @returns {Statement} */
function statement(write) {
  /** @type {(string | null)[]} */
  const params = [];
  return { query: write((value) => `$${params.push(value)}`), params };
}

/** The key breaks ties, so that no row is on two pages. Alone, it lets an index give the order. @param {Table} table @param {Selection} selection */
function order({ key }, { sort }) {
  const columns = [...new Set([...(sort ? [sort.column] : []), ...key])];
  return columns.length ? ` ORDER BY ${columns.map((column) => of(column) + (sort?.descending ? ' DESC' : '')).join(', ')}` : '';
}

/** @param {Table} table @param {Selection} selection @param {(value: string) => string} parameter */
function from(table, { filters }, parameter) {
  const conditions = filters.map(({ column, operator, value }) => OPERATORS[operator](of(column), () => parameter(value)));
  return `FROM ${nameOf(table)} t${conditions.length ? ` WHERE ${conditions.join(' AND ')}` : ''}`;
}

/** One character more than is used shows that a value was cut. @param {Table} table @param {number} length */
const cut = (table, length) => table.columns.map(({ name }) => `left(${of(name)}::text, ${length + 1})`);

/**
 * A page, and one row more if there is another page. Each row has the cut values, and then the whole key.
 *
 * @param {Table} table
 * @param {Selection} selection
 * @param {number} offset
 * @returns {Statement[]}
 */
export function page(table, selection, offset) {
  const sorted = order(table, selection);
  const rows = statement(
    (parameter) =>
      `SELECT ${[...cut(table, SHOWN_LENGTH), ...table.key.map(of)].join(', ')} FROM (SELECT * ${from(table, selection, parameter)}${sorted}` +
      ` LIMIT ${PAGE_ROWS + 1} OFFSET ${parameter(String(offset))}) t${sorted}`,
  );
  // Without a key, pages fit together only if each scan reads the table in the same order.
  const steady = ['SET LOCAL synchronize_seqscans = off', 'SET LOCAL max_parallel_workers_per_gather = 0'];
  return [...(table.key.length ? [] : steady.map((query) => ({ query: ownStatement(query) }))), rows];
}

/** @param {Table} table @param {Selection} selection */
export function allRows(table, selection) {
  return statement((parameter) => `SELECT * ${from(table, selection, parameter)}${order(table, selection)}`);
}

/** @param {Table} table @param {Selection} selection */
export function countRows(table, selection) {
  return statement((parameter) => `SELECT count(*) ${from(table, selection, parameter)}`);
}

/** @param {Table} table @param {string[]} key @param {(value: string) => string} parameter */
function byKey(table, key, parameter) {
  // PostgreSQL has quoted the name of the type.
  const type = (/** @type {string} */ column) => table.columns.find(({ name }) => name === column)?.plainType;
  return `WHERE ${table.key.map((column, i) => `${of(column)} = ${parameter(key[i])}::${type(column)}`).join(' AND ')}`;
}

/** @param {Table} table @param {string[]} key */
export function oneRow(table, key) {
  return statement((parameter) => `SELECT ${cut(table, EDITED_LENGTH).join(', ')} FROM ${nameOf(table)} t ${byKey(table, key, parameter)} LIMIT 2`);
}

/**
 * Rolls a change back unless it hits exactly one row. Somebody may have deleted the row, and the key of a table is
 * not unique among the tables that inherit from it.
 *
 * @param {Statement} change
 * @returns {Statement[]}
 */
function onOneRow({ query, params }) {
  const check = `DO $$ BEGIN IF current_setting('console.rows') <> '1' THEN RAISE cardinality_violation
    USING MESSAGE = 'the change must affect exactly one row', CONSTRAINT = '${ONE_ROW}', DETAIL = current_setting('console.rows'); END IF; END $$`;
  return [{ query: `WITH changed AS (${query} RETURNING 1) SELECT set_config('console.rows', count(*)::text, true) FROM changed`, params }, { query: check }];
}

/** @param {Table} table @param {string[]} key @param {Assignment[]} assignments */
export function updateRow(table, key, assignments) {
  return onOneRow(
    statement((parameter) => {
      const set = assignments.map(({ column, value }) => `${quoted(column)} = ${value === undefined ? 'DEFAULT' : parameter(value)}`);
      return `UPDATE ${nameOf(table)} t SET ${set.join(', ')} ${byKey(table, key, parameter)}`;
    }),
  );
}

/** @param {Table} table @param {string[]} key */
export function deleteRow(table, key) {
  return onOneRow(statement((parameter) => `DELETE FROM ${nameOf(table)} t ${byKey(table, key, parameter)}`));
}

/** @param {Table} table @param {Assignment[]} assignments @returns {Statement[]} */
export function insertRow(table, assignments) {
  return [
    statement((parameter) => {
      const values = assignments.map(({ value }) => (value === undefined ? 'DEFAULT' : parameter(value)));
      const columns = assignments.map(({ column }) => quoted(column));
      return `INSERT INTO ${nameOf(table)} ${columns.length ? `(${columns.join(', ')}) VALUES (${values.join(', ')})` : 'DEFAULT VALUES'}`;
    }),
  ];
}

/** Marks a statement that the Console runs for itself, so that the tab Queries can hide it. @param {string} query */
export function ownStatement(query) {
  return `/* spg99 */ ${query}`;
}
