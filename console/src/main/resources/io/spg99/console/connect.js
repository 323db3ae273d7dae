// How programs connect to a database: texts that work as they are pasted.

/** @typedef {{user: string, password: string, host: string, port: string, database: string, verified: boolean}} Access */

/** The CA's certificate, as it is downloaded. */
export const CA_FILE = 'spg99-ca.crt';

const escaped = (/** @type {string} */ text) => encodeURIComponent(text).replaceAll("'", '%27');

/** @param {Access} access */
export function libpq({ user, password, host, port, database, verified }) {
  const tls = verified ? `sslmode=verify-full&sslrootcert=${CA_FILE}` : 'sslmode=require';
  return `postgres://${escaped(user)}:${escaped(password)}@${host}:${port}/${database}?${tls}`;
}

/** @param {Access} access */
function jdbc({ user, password, host, port, database, verified }) {
  const tls = verified ? `sslmode=verify-full&sslrootcert=${CA_FILE}` : 'sslmode=require';
  return `jdbc:postgresql://${host}:${port}/${database}?user=${user}&password=${escaped(password)}&${tls}`;
}

/**
 * node-postgres takes sslmode=require for a verification by the system's CAs: so it is told in its own words.
 *
 * @param {Access} access
 */
function node({ user, password, host, port, database, verified }) {
  const tls = verified ? `{ ca: require('fs').readFileSync('${CA_FILE}', 'utf8') }` : '{ rejectUnauthorized: false }';
  return `const { Pool } = require('pg');

const pool = new Pool({
  connectionString: 'postgres://${user}:${escaped(password)}@${host}:${port}/${database}',
  ssl: ${tls},
});`;
}

/** By the name of its tab. Single quotes: a shell takes a $ in a name for a variable. */
export const CLIENTS = {
  psql: (/** @type {Access} */ access) => `psql '${libpq(access)}'`,
  JDBC: jdbc,
  Node: node,
  Python: (/** @type {Access} */ access) => `import psycopg

connection = psycopg.connect("${libpq(access)}")`,
  Go: (/** @type {Access} */ access) => `connection, err := pgx.Connect(ctx, "${libpq(access)}")`,
  Rails: (/** @type {Access} */ access) => `production:
  adapter: postgresql
  url: "${libpq(access)}"`,
  '.env': (/** @type {Access} */ access) => `DATABASE_URL='${libpq(access)}'`,
};

/**
 * @param {import('./types.js').DatabaseCredentials} credentials
 * @param {string} database
 * @param {boolean} verified
 * @returns {Access}
 */
export function access(credentials, database, verified) {
  const address = /@(.+):(\d+)\//.exec(credentials.dsn);
  return {
    user: credentials.pg_user,
    password: credentials.pg_password,
    host: address?.[1] ?? '',
    port: address?.[2] ?? '',
    database,
    verified,
  };
}
