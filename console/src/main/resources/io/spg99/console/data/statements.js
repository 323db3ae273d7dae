// The statements that read a table's rows. Names are quoted, and values are parameters. They run with the
// database's search path, so each function, operator and type has its schema.

/** @typedef {import('../api/types.js').Column} Column */
/** @typedef {import('../api/types.js').Statement} Statement */
/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {{column: string, operator: string, value: string}} Filter */
/** @typedef {{column: string, descending: boolean}} Sort */
/** @typedef {{filters: Filter[], sort?: Sort}} Selection */

export const PAGE_ROWS = 50;

/** A longer value is cut in the grid. The database cuts it, so that a page stays small. */
export const SHOWN_LENGTH = 200;

/** A longer value cannot be edited. */
export const EDITED_LENGTH = 200_000;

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
  // For a composite value, IS NULL would test the fields.
  'IS NULL': ({ name }) => `${of(name)} IS NOT DISTINCT FROM NULL`,
  'IS NOT NULL': ({ name }) => `${of(name)} IS DISTINCT FROM NULL`,
};

/** @param {string} name */
export function quoted(name) {
  return `"${name.replaceAll('"', '""')}"`;
}

/** @param {Table} table */
export const nameOf = (table) => `${quoted(table.schema)}.${quoted(table.name)}`;

/** With its table's alias, so that ORDER BY cannot mean an output column of the same name. @param {string} column */
const of = (column) => `t.${quoted(column)}`;

/** @param {Table} table @param {string} name */
const columnOf = (table, name) => /** @type {Column} */ (table.columns.find((column) => column.name === name));

/**
 * Both sides have exactly the operator's type, so that no other operator matches better. PostgreSQL has quoted the names.
 * A type without an order is compared as text: json has no =, and that of box compares areas.
 *
 * @param {Column} column
 * @param {string} operator
 * @param {string} value
 */
function compare(column, operator, value) {
  const { name, plainType, operators, hasOrder } = column;
  return hasOrder
    ? `${of(name)}::${plainType} OPERATOR(${operators[operator] ?? 'pg_catalog'}.${operator}) ${value}::${plainType}`
    : `(${textOf(column)}) OPERATOR(pg_catalog.${operator}) ${value}::pg_catalog.text`;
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
  const first = sort ? [columnOf(table, sort.column).hasOrder ? of(sort.column) : textOf(columnOf(table, sort.column))] : [];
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
 * A page, and one row more if there is another page. Each row has the cut values, and then the whole key. Among inheriting
 * tables, a key ends with the OID of the row's table.
 *
 * @param {Table} table
 * @param {Selection} selection
 * @param {number} offset
 * @param {{rows: number, length: number}} [limits] of the rows and of each value
 * @returns {Statement[]}
 */
export function page(table, selection, offset, { rows, length } = { rows: PAGE_ROWS + 1, length: SHOWN_LENGTH }) {
  const sorted = order(table, selection);
  const origin = table.hasChildren && table.key.length > 0 ? ['t.tableoid'] : [];
  const values = [...cut(table, length), ...table.key.map(of), ...origin].join(', ');
  if (sorted) {
    return [
      statement((parameter) => `SELECT ${values} FROM (SELECT ${['*', ...origin].join(', ')} ${from(table, selection, parameter)}${sorted} LIMIT ${rows} OFFSET ${parameter(String(offset))}) t`),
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

/** @param {Table} table @param {string[][]} keys @param {(value: string, type: string) => string} parameter */
export function byKeys(table, keys, parameter) {
  const origin = /** @type {Column} */ ({ name: 'tableoid', plainType: 'pg_catalog.oid', operators: {}, hasOrder: true });
  const columns = [...table.key.map((name) => columnOf(table, name)), ...(table.hasChildren ? [origin] : [])];
  const conditions = keys.map((key) => columns.map((column, i) => compare(column, '=', parameter(key[i], column.plainType))).join(' AND '));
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

/** Marks a statement that the Console runs for itself, so that the tab Queries can hide it. @param {string} query */
export function ownStatement(query) {
  return `/* spg99 */ ${query}`;
}
