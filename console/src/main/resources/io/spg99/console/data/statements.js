// The statements that read and change a table's rows. Names are quoted, and values are parameters. They run with the
// database's search path, so each function, operator and type has its schema.

/** @typedef {import('../api/types.js').Column} Column */
/** @typedef {import('../api/types.js').Statement} Statement */
/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {{column: string, operator: string, value: string}} Filter */
/** @typedef {{column: string, descending: boolean, asText?: boolean}} Sort  asText is for a type that has no order */
/** @typedef {{filters: Filter[], sort?: Sort}} Selection */
/** @typedef {{column: string, value: string | null | undefined}} Assignment  undefined is the column's default */

export const PAGE_ROWS = 50;

/** A longer value is cut in the grid. The database cuts it, so that a page stays small. */
export const SHOWN_LENGTH = 200;

/** A longer value cannot be edited. */
export const EDITED_LENGTH = 200_000;

/** The name in the error of a change whose keys did not match one row each. Its detail is the number of rows. */
export const ONE_ROW = 'console_one_row';

/** A role can create arrays, composite types, enums and ranges, and its own function that casts them to text. */
const CATEGORIES_OF_ROLES = ['A', 'C', 'E', 'R'];

/** @type {Record<string, (column: Column, value: () => string) => string>} */
export const OPERATORS = {
  '=': (column, value) => compare(column, '=', value()),
  '≠': (column, value) => `(${compare(column, '=', value())}) IS NOT TRUE`,
  '<': (column, value) => compare(column, '<', value()),
  '≤': (column, value) => compare(column, '<=', value()),
  '>': (column, value) => compare(column, '>', value()),
  '≥': (column, value) => compare(column, '>=', value()),
  contains: (column, value) => `pg_catalog.strpos(pg_catalog.lower(${textOf(column)}), pg_catalog.lower(${value()})) OPERATOR(pg_catalog.>) 0`,
  'IS NULL': ({ name }) => `${of(name)} IS NULL`,
  'IS NOT NULL': ({ name }) => `${of(name)} IS NOT NULL`,
};

/** @param {string} name */
export function quoted(name) {
  return `"${name.replaceAll('"', '""')}"`;
}

/** @param {Table} table */
const nameOf = (table) => `${quoted(table.schema)}.${quoted(table.name)}`;

/** With its table's alias, so that ORDER BY cannot mean an output column of the same name. @param {string} column */
const of = (column) => `t.${quoted(column)}`;

/** @param {Table} table @param {string} name */
const columnOf = (table, name) => /** @type {Column} */ (table.columns.find((column) => column.name === name));

/**
 * Both sides have exactly the operator's type, so that no other operator matches better. PostgreSQL has quoted the names.
 *
 * @param {Column} column
 * @param {string} operator
 * @param {string} value
 */
function compare({ name, plainType, operators }, operator, value) {
  return `${of(name)}::${plainType} OPERATOR(${operators[operator] ?? 'pg_catalog'}.${operator}) ${value}::${plainType}`;
}

/** concat uses the type's output function instead of a cast, but turns NULL into an empty text. @param {Column} column */
function textOf({ name, category }) {
  return CATEGORIES_OF_ROLES.includes(category)
    ? `CASE WHEN pg_catalog.num_nulls(${of(name)}) OPERATOR(pg_catalog.=) 0 THEN pg_catalog.concat(${of(name)}) END`
    : `${of(name)}::pg_catalog.text`;
}

/** @param {(parameter: (value: string | null) => string) => string} write @returns {Statement} */
function statement(write) {
  /** @type {(string | null)[]} */
  const params = [];
  return { query: write((value) => `$${params.push(value)}`), params };
}

/**
 * Leaves no two different rows equal, so that no row is on two pages. The key alone lets an index give the order, but it is
 * not unique among inheriting tables. A stored row has its place in the file, and a row of a view has only its values.
 *
 * @param {Table} table
 * @param {Selection} selection
 * @returns {string} empty for unsorted rows without a key
 */
function order(table, { sort }) {
  const { key, kind, hasChildren } = table;
  if (!sort && key.length === 0) {
    return '';
  }
  const first = sort ? [sort.asText ? textOf(columnOf(table, sort.column)) : of(sort.column)] : [];
  const last = key.length > 0 && !hasChildren ? [] : ['r', 'p', 'm'].includes(kind) ? ['t.tableoid', 't.ctid'] : ['pg_catalog.concat(t.*) COLLATE pg_catalog."C"'];
  return ` ORDER BY ${[...new Set([...first, ...key.map(of), ...last])].map((one) => one + (sort?.descending ? ' DESC' : '')).join(', ')}`;
}

/** @param {Table} table @param {Selection} selection @param {(value: string) => string} parameter */
function from(table, { filters }, parameter) {
  const conditions = filters.map(({ column, operator, value }) => OPERATORS[operator](columnOf(table, column), () => parameter(value)));
  return `FROM ${nameOf(table)} t${conditions.length ? ` WHERE ${conditions.join(' AND ')}` : ''}`;
}

/** One character more than is used shows that a value was cut. @param {Table} table @param {number} length */
const cut = (table, length) => table.columns.map((column) => `pg_catalog.left(${textOf(column)}, ${length + 1})`);

/**
 * A page, and one row more if there is another page. Each row has the cut values, and then the whole key.
 *
 * @param {Table} table
 * @param {Selection} selection
 * @param {number} offset
 * @param {{rows: number, length: number}} [limits] of the rows and of each value
 * @returns {Statement[]}
 */
export function page(table, selection, offset, { rows, length } = { rows: PAGE_ROWS + 1, length: SHOWN_LENGTH }) {
  const sorted = order(table, selection);
  const values = [...cut(table, length), ...table.key.map(of)].join(', ');
  if (sorted) {
    return [
      statement((parameter) => `SELECT ${values} FROM (SELECT * ${from(table, selection, parameter)}${sorted} LIMIT ${rows} OFFSET ${parameter(String(offset))}) t`),
    ];
  }
  // Unsorted pages fit together only if each is read in the same way. With LIMIT, the plan and the sorts of a view depend on the page.
  const cursor = statement((parameter) => ownStatement(`DECLARE page NO SCROLL CURSOR FOR SELECT ${values} ${from(table, selection, parameter)}`));
  const own = (/** @type {string} */ query) => ({ query: ownStatement(query) });
  return [own('SET LOCAL synchronize_seqscans = off'), own('SET LOCAL cursor_tuple_fraction = 0'), cursor, own(`MOVE ${offset} IN page`), own(`FETCH ${rows} FROM page`)];
}

/** @param {Table} table @param {Selection} selection */
export function allRows(table, selection) {
  return statement((parameter) => `SELECT * ${from(table, selection, parameter)}${order(table, selection)}`);
}

/** @param {Table} table @param {Selection} selection */
export function countRows(table, selection) {
  return statement((parameter) => `SELECT pg_catalog.count(*) ${from(table, selection, parameter)}`);
}

/** @param {Table} table @param {string[][]} keys @param {(value: string) => string} parameter */
function byKeys(table, keys, parameter) {
  const conditions = keys.map((key) => table.key.map((column, i) => compare(columnOf(table, column), '=', parameter(key[i]))).join(' AND '));
  return `WHERE ${conditions.join(' OR ')}`;
}

/** @param {Table} table @param {Selection} selection gives their order @param {string[][]} keys */
export function someRows(table, selection, keys) {
  return statement((parameter) => `SELECT * FROM ${nameOf(table)} t ${byKeys(table, keys, parameter)}${order(table, selection)}`);
}

/** @param {Table} table @param {string[]} key */
export function oneRow(table, key) {
  return statement((parameter) => `SELECT ${cut(table, EDITED_LENGTH).join(', ')} FROM ${nameOf(table)} t ${byKeys(table, [key], parameter)} LIMIT 2`);
}

/**
 * Rolls a change back unless it affects that many rows. Somebody may have deleted a row, and the key of a table is
 * not unique among the tables that inherit from it.
 *
 * @param {number} rows
 * @param {Statement} change
 * @returns {Statement[]}
 */
function onExactly(rows, { query, params }) {
  const check = `DO $$ BEGIN IF pg_catalog.current_setting('console.rows') OPERATOR(pg_catalog.<>) '${rows}' THEN RAISE cardinality_violation
    USING MESSAGE = 'the change must affect exactly the chosen rows', CONSTRAINT = '${ONE_ROW}', DETAIL = pg_catalog.current_setting('console.rows'); END IF; END $$`;
  const counted = `SELECT pg_catalog.set_config('console.rows', pg_catalog.count(*)::pg_catalog.text, true) FROM changed`;
  return [{ query: `WITH changed AS (${query} RETURNING 1) ${counted}`, params }, { query: ownStatement(check) }];
}

/** @param {Table} table @param {string[]} key @param {Assignment[]} assignments */
export function updateRow(table, key, assignments) {
  return onExactly(
    1,
    statement((parameter) => {
      const set = assignments.map(({ column, value }) => `${quoted(column)} = ${value === undefined ? 'DEFAULT' : parameter(value)}`);
      return `UPDATE ${nameOf(table)} t SET ${set.join(', ')} ${byKeys(table, [key], parameter)}`;
    }),
  );
}

/** @param {Table} table @param {string[][]} keys */
export function deleteRows(table, keys) {
  return onExactly(keys.length, statement((parameter) => `DELETE FROM ${nameOf(table)} t ${byKeys(table, keys, parameter)}`));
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
