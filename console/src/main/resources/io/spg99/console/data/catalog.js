// What a database contains, read from PostgreSQL's catalogs.

import { readCatalog } from './session.js';

/** Holds for a schema n that is neither PostgreSQL's nor the platform's. */
export const USERS_SCHEMA = `n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema', 'spg99', 'cron_internal')`;

/** Holds for a relation c in a schema n, unless the scheduler of jobs keeps it for itself. */
export const USERS_RELATION = `NOT (n.nspname = 'cron' AND c.relname ~ '^job_(change|plan)')`;

const OWN_SCHEMA = `${USERS_SCHEMA} AND has_schema_privilege(n.oid, 'USAGE')`;

const SCHEMAS = `SELECT n.nspname AS name, has_schema_privilege(n.oid, 'CREATE') AS "mayCreate" FROM pg_namespace n WHERE ${OWN_SCHEMA} ORDER BY 1`;

/** Measuring a table would wait for a migration that has locked it, so such a table gets no size. */
const LOCKED = `SELECT relation FROM pg_locks WHERE mode = 'AccessExclusiveLock' AND relation IS NOT NULL`;

const RELATIONS = `SELECT schema, name, kind,
    CASE WHEN kind IN ('v', 'f') OR oid IN (${LOCKED}) THEN NULL
      WHEN kind = 'p' THEN (SELECT sum(pg_total_relation_size(relid)) FROM pg_partition_tree(oid))
      ELSE pg_total_relation_size(oid) END::float8 AS bytes
  FROM (SELECT c.oid, n.nspname AS schema, c.relname AS name, c.relkind::text AS kind
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND ${OWN_SCHEMA} AND ${USERS_RELATION}
      AND strpos(lower(n.nspname || '.' || c.relname), lower($1)) > 0
    ORDER BY n.nspname <> 'public', 2, 3 LIMIT $2) listed
  ORDER BY schema <> 'public', 1, 2`;

const OID = `to_regclass(format('%I.%I', $1::text, $2::text))`;

/** A view with security_invoker reads its tables under the policies for its user. */
const HIDES_ROWS = `row_security_active(c.oid) OR EXISTS (SELECT FROM pg_options_to_table(c.reloptions), pg_rewrite r
    JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid AND d.refclassid = 'pg_class'::regclass
  WHERE CASE WHEN option_name = 'security_invoker' THEN option_value::boolean END AND r.ev_class = c.oid AND row_security_active(d.refobjid))`;

const REPLACED_BY_RULES = `SELECT coalesce(json_agg(CASE ev_type WHEN '2' THEN 'UPDATE' WHEN '3' THEN 'INSERT' ELSE 'DELETE' END), '[]')
  FROM pg_rewrite WHERE ev_class = c.oid AND is_instead AND ev_type <> '1' AND ev_enabled <> 'D'`;

/** The key is the primary key, or else a unique index that covers all rows and has no nullable column. */
const TABLE = `SELECT c.relkind::text AS kind, c.reltuples::float8 AS estimate, c.relkind = 'r' AND c.relhassubclass AS "hasChildren",
    ${HIDES_ROWS} AS "hidesRows", has_table_privilege(c.oid, 'SELECT') AS "mayRead", (${REPLACED_BY_RULES}) AS "replacedByRules",
    json_build_object('lc_monetary', current_setting('lc_monetary')) AS settings,
    CASE WHEN c.relkind IN ('v', 'm') THEN pg_get_viewdef(c.oid, true) END AS definition,
    coalesce((SELECT k.names FROM pg_index i, LATERAL (
        SELECT json_agg(a.attname ORDER BY u.place) AS names, bool_and(a.attnotnull AND NOT EXISTS (SELECT FROM pg_constraint
            WHERE conrelid = c.oid AND contype = 'n' AND conkey[1] = a.attnum AND NOT convalidated)) AS filled
        FROM unnest(i.indkey::int2[]) WITH ORDINALITY u (number, place)
          JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = u.number
        WHERE u.place <= i.indnkeyatts) k
      WHERE i.indrelid = c.oid AND i.indisunique AND i.indisvalid AND i.indpred IS NULL AND i.indexprs IS NULL AND k.filled
      ORDER BY i.indisprimary DESC, i.indnkeyatts, i.indexrelid LIMIT 1), '[]') AS key
  FROM pg_class c WHERE c.oid = ${OID}`;

const IS_ARRAY = `p.typsubscript = 'array_subscript_handler'::regproc`;

/** An array or a composite type has an order if all its parts have one. Each enum and each range has one. */
const HAS_ORDER = `NOT EXISTS (WITH RECURSIVE part (oid) AS (
      SELECT base.oid UNION SELECT inside.oid FROM part JOIN pg_type p USING (oid), LATERAL (
        SELECT p.typbasetype WHERE p.typtype = 'd' UNION ALL SELECT p.typelem WHERE ${IS_ARRAY}
        UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = p.typrelid AND attnum > 0 AND NOT attisdropped) inside (oid))
    SELECT FROM part JOIN pg_type p USING (oid) WHERE p.typtype = 'b' AND NOT ${IS_ARRAY} AND NOT EXISTS (
      SELECT FROM pg_opclass JOIN pg_am m ON m.oid = opcmethod WHERE amname = 'btree' AND opcdefault
        AND (opcintype = p.oid OR opcintype IN (SELECT casttarget FROM pg_cast WHERE castsource = p.oid AND castmethod = 'b' AND castcontext = 'i'))))`;

/** Only the operators of a superuser count, which are those of an extension. */
const COLUMNS = `SELECT a.attname AS name, format_type(a.atttypid, a.atttypmod) AS type,
    format('%s.%I', base.typnamespace::regnamespace, base.typname) AS "plainType", format_type(base.oid, base.modifier) AS "baseType",
    (SELECT coalesce(json_object_agg(oprname, oprnamespace::regnamespace), '{}') FROM pg_operator JOIN pg_roles r ON r.oid = oprowner
      WHERE oprleft = base.oid AND oprright = base.oid AND r.rolsuper) AS operators,
    ${HAS_ORDER} AS "hasOrder",
    t.typcategory::text AS category, NOT a.attnotnull AS "isNullable", a.attgenerated <> '' AS "isGenerated",
    a.attgenerated <> '' OR a.attidentity = 'a' AS "isFixed",
    CASE WHEN a.attidentity = 'a' THEN 'GENERATED ALWAYS AS IDENTITY' WHEN a.attidentity = 'd' THEN 'GENERATED BY DEFAULT AS IDENTITY'
      WHEN a.attgenerated <> '' THEN 'GENERATED ALWAYS AS ' || pg_get_expr(d.adbin, d.adrelid)
      ELSE coalesce(pg_get_expr(d.adbin, d.adrelid), t.typdefault) END AS "default",
    CASE WHEN t.typcategory = 'B' THEN '["true", "false"]'
      ELSE (SELECT json_agg(enumlabel ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid) END AS choices
  FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum,
    LATERAL (WITH RECURSIVE chain (oid, modifier) AS (
        SELECT t.oid, a.atttypmod UNION ALL SELECT typbasetype, typtypmod FROM chain JOIN pg_type USING (oid) WHERE typtype = 'd')
      SELECT oid, modifier, typname, typnamespace FROM chain JOIN pg_type USING (oid) WHERE typtype <> 'd') base
  WHERE a.attrelid = ${OID} AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum`;

const INDEXES = `SELECT c.relname AS name, pg_get_indexdef(c.oid) AS definition, pg_relation_size(c.oid)::float8 AS bytes
  FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid WHERE i.indrelid = ${OID} ORDER BY i.indisprimary DESC, 1`;

/** The list of columns already shows a valid NOT NULL. */
const CONSTRAINTS = `SELECT conname AS name, pg_get_constraintdef(oid, true) AS definition FROM pg_constraint
  WHERE conrelid = ${OID} AND NOT (contype = 'n' AND convalidated) ORDER BY 1`;

/** @param {string} relation @param {string} numbers of its columns */
const namesOf = (relation, numbers) => `(SELECT json_agg(attname ORDER BY place) FROM unnest(${numbers}) WITH ORDINALITY u (number, place)
    JOIN pg_attribute ON attrelid = ${relation} AND attnum = number)`;

/** PostgreSQL repeats a foreign key for each partition that it refers to. */
const REFERENCES = `SELECT n.nspname AS schema, c.relname AS name, ${namesOf('k.conrelid', 'k.conkey')} AS columns, ${namesOf('k.confrelid', 'k.confkey')} AS targets
  FROM pg_constraint k JOIN pg_class c ON c.oid = k.confrelid JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE k.conrelid = ${OID} AND k.contype = 'f' AND NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = k.conparentid AND p.conrelid = k.conrelid)
  ORDER BY cardinality(k.conkey), k.conname`;

const DEPENDENTS = `WITH RECURSIVE reached (relation, deletes, is_start) AS (
    SELECT ${OID}::oid, true, true
    UNION SELECT conrelid, confdeltype = 'c', false FROM reached JOIN pg_constraint ON confrelid = relation
      WHERE deletes AND contype = 'f' AND confdeltype IN ('c', 'n', 'd'))
  SELECT relation::regclass::text AS name, deletes FROM reached JOIN pg_class c ON c.oid = relation WHERE NOT is_start
    AND NOT (c.relispartition AND pg_partition_root(c.oid)::oid IN (SELECT relation FROM reached WHERE NOT is_start)) ORDER BY 1`;

/**
 * @param {string} path of the database
 * @param {string} search a part of schema.table
 * @param {number} limit of the relations
 * @returns {Promise<{schemas: {name: string, mayCreate: boolean}[], relations: import('../api/types.js').Relation[]}>}
 */
export async function listTables(path, search, limit) {
  const [schemas, relations] = await readCatalog(path, [{ query: SCHEMAS }, { query: RELATIONS, params: [search, String(limit)] }]);
  return { schemas, relations };
}

/**
 * @param {string} path of the database
 * @param {string} schema
 * @param {string} name
 * @param {AbortSignal} [signal]
 * @returns {Promise<import('../api/types.js').Table | undefined>} undefined if there is none
 */
export async function describeTable(path, schema, name, signal) {
  const queries = [TABLE, COLUMNS, INDEXES, CONSTRAINTS, REFERENCES, DEPENDENTS].map((query) => ({ query, params: [schema, name] }));
  const [[table], columns, indexes, constraints, references, dependents] = await readCatalog(path, queries, signal);
  return table && { ...table, schema, name, columns, indexes, constraints, references, dependents };
}
