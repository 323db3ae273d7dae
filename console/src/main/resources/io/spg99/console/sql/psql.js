// Answers the usual backslash commands of psql, which PostgreSQL itself does not know.

import { describeTable, USERS_RELATION, USERS_SCHEMA } from '../data/catalog.js';
import { readCatalog } from '../data/session.js';

/** @typedef {import('../api/types.js').Table} Table */

/** A pattern with \d can match many tables, and each takes a request. */
const MAX_DESCRIBED = 10;

const MAX_ROWS = 1000;

/** $1 and $2 are the patterns of the schema and the name. PostgreSQL's own objects need a pattern or an S, which is $3. */
const matches = (/** @type {string} */ name) => `n.nspname ~ $1 AND ${name} ~ $2 AND ($3::boolean OR ${USERS_SCHEMA})`;

/** @param {string} kinds of pg_class.relkind */
const relations = (kinds) => `SELECT n.nspname AS "Schema", c.relname AS "Name",
    CASE c.relkind WHEN 'r' THEN 'table' WHEN 'p' THEN 'partitioned table' WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view'
      WHEN 'S' THEN 'sequence' WHEN 'f' THEN 'foreign table' ELSE 'index' END AS "Type",
    pg_get_userbyid(c.relowner) AS "Owner", CASE WHEN $4::boolean THEN pg_size_pretty(pg_table_size(c.oid)) END AS "Size+",
    obj_description(c.oid, 'pg_class') AS "Description+"
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE strpos('${kinds}', c.relkind::text) > 0 AND ${matches('c.relname')} AND ($3 OR ${USERS_RELATION}) ORDER BY 1, 2`;

const ROLES = `SELECT rolname AS "Role name", rolcanlogin AS "Can log in", rolcreaterole AS "Create role", rolcreatedb AS "Create DB",
    (SELECT string_agg(DISTINCT roleid::regrole::text, ', ') FROM pg_auth_members WHERE member = r.oid) AS "Member of"
  FROM pg_roles r WHERE rolname ~ $2 AND ($3 OR rolname !~ '^pg_') ORDER BY 1`;

/** The query of each command. A column whose name ends with + is shown only if the command has one too. @type {Record<string, string>} */
const COMMANDS = {
  d: relations('rpvmSf'),
  dt: relations('rp'),
  dv: relations('v'),
  dm: relations('m'),
  di: relations('iI'),
  ds: relations('S'),
  dn: `SELECT n.nspname AS "Name", pg_get_userbyid(nspowner) AS "Owner" FROM pg_namespace n WHERE ${matches('n.nspname')} ORDER BY 1`,
  df: `SELECT n.nspname AS "Schema", proname AS "Name", pg_get_function_result(p.oid) AS "Result data type",
      pg_get_function_arguments(p.oid) AS "Argument data types", prosrc AS "Source code+"
    FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE ${matches('proname')} ORDER BY 1, 2, 4`,
  dT: `SELECT n.nspname AS "Schema", typname AS "Name",
      (SELECT string_agg(enumlabel, ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid) AS "Elements"
    FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE ${matches('typname')} AND typcategory <> 'A'
      AND (typrelid = 0 OR (SELECT relkind = 'c' FROM pg_class WHERE oid = typrelid)) ORDER BY 1, 2`,
  dp: `SELECT n.nspname AS "Schema", c.relname AS "Name", array_to_string(c.relacl, E'\\n') AS "Access privileges"
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'v', 'm', 'S', 'f') AND ${matches('c.relname')} AND ($3 OR ${USERS_RELATION}) ORDER BY 1, 2`,
  du: ROLES,
  dg: ROLES,
  dx: `SELECT extname AS "Name", extversion AS "Version", extnamespace::regnamespace AS "Schema", obj_description(oid, 'pg_extension') AS "Description"
    FROM pg_extension WHERE extname ~ $2 ORDER BY 1`,
  l: `SELECT datname AS "Name", pg_get_userbyid(datdba) AS "Owner", pg_encoding_to_char(encoding) AS "Encoding", datcollate AS "Collate"
    FROM pg_database WHERE datname ~ $2 ORDER BY 1`,
};

export const KNOWN_COMMANDS = Object.keys(COMMANDS)
  .map((name) => `\\${name}`)
  .join(', ');

/** @param {string} text */
export const isBackslashCommand = (text) => text.trimStart().startsWith('\\');

/**
 * Reads a pattern as psql does: * and ? are wildcards, a dot ends the schema, and only quotes keep capital letters.
 *
 * @param {string} pattern
 * @returns {string[]} regular expressions for the schema and the name
 */
function expressionsOf(pattern) {
  const parts = [''];
  for (const [token, inQuotes] of pattern.matchAll(/"((?:[^"]|"")*)"|./gsu)) {
    if (token === '.') {
      parts.push('');
    } else {
      const literal = (inQuotes?.replaceAll('""', '"') ?? token.toLowerCase()).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
      parts[parts.length - 1] += token === '*' ? '.*' : token === '?' ? '.' : literal;
    }
  }
  return ['', ...parts].slice(-2).map((part) => (part ? `^${part}$` : ''));
}

/**
 * @param {string} path of the database
 * @param {string} text
 * @param {AbortSignal} [signal]
 * @returns {Promise<{tables: Table[]} | {names: string[], rows: (string | null)[][], isCut: boolean} | undefined>} undefined for an unknown command
 */
export async function runBackslashCommand(path, text, signal) {
  const [, name = '', options, pattern = ''] = /^\\([a-zA-RT-Z]+)([S+]*)(?:[ \t]+((?:"[^"]*"|[^\s";\\])+))?\s*;?$/.exec(text.trim()) ?? [];
  if (!Object.hasOwn(COMMANDS, name)) {
    return undefined;
  }
  const isVerbose = options.includes('+');
  const params = [...expressionsOf(pattern), String(options.includes('S') || !!pattern), String(isVerbose)];
  // The first line gives each parameter a type, also where the command does not use it.
  const query = `WITH given AS (SELECT $1::text, $2::text, $3::boolean, $4::boolean) ${COMMANDS[name]} LIMIT ${MAX_ROWS + 1}`;
  const [found] = await readCatalog(path, [{ query, params }], signal);
  if (name === 'd' && pattern && found.length > 0 && found.length <= MAX_DESCRIBED) {
    /** @type {Table[]} */
    const tables = [];
    for (const { Schema, Name } of found) {
      signal?.throwIfAborted();
      const table = await describeTable(path, Schema, Name);
      tables.push(...(table ? [table] : []));
    }
    return { tables };
  }
  const names = Object.keys(found[0] ?? {}).filter((column) => isVerbose || !column.endsWith('+'));
  return {
    names: names.map((column) => column.replace('+', '')),
    rows: found.slice(0, MAX_ROWS).map((row) => names.map((column) => (row[column] === null ? null : String(row[column])))),
    isCut: found.length > MAX_ROWS,
  };
}
