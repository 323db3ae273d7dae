// How programs connect to a database: texts that work as they are pasted.

import { t } from '../ui/words.js';

/**
 * @typedef {object} Access
 * @property {string} user
 * @property {string} password
 * @property {string} host
 * @property {string} port
 * @property {string} database
 * @property {boolean} verified
 * @property {string} [caFile] the CA's certificate on the platform's machine, if only that machine can connect
 * @property {string} [ca] the CA's certificate; absent if the Gateway shows the operator's, which the system's CAs verify
 */

/** The CA's certificate, as it is downloaded. */
export const CA_FILE = 'spg99-ca.crt';

const escaped = (/** @type {string} */ text) => encodeURIComponent(text).replaceAll("'", '%27');

const address = (/** @type {Access} */ { user, password, host, port, database }) => `postgres://${escaped(user)}:${escaped(password)}@${host}:${port}/${database}`;

/** @param {Access} access @param {string} [system] the parameter that makes the driver trust the system's CAs */
function tls({ verified, ca }, system = '&sslrootcert=system') {
  return verified ? `sslmode=verify-full${ca ? `&sslrootcert=${CA_FILE}` : system}` : 'sslmode=require';
}

const libpq = (/** @type {Access} */ access) => `${address(access)}?${tls(access)}`;

/** A URL for any driver. node-postgres checks the certificate even with sslmode=require, so it names the CA. @param {Access} access */
export function plainUrl(access) {
  const file = escaped(access.caFile ?? CA_FILE).replaceAll('%2F', '/');
  return `${address(access)}?${tls(access, '')}${access.ca && !access.verified ? `&sslrootcert=${file}` : ''}`;
}

/** Says how a program gets the file that {@link plainUrl} names. @param {Access} access */
export function certificateNote({ ca, caFile, verified }) {
  return ca ? t(caFile && !verified ? 'ca_elsewhere' : 'ca_needed', { url: `${location.origin}/v2/ca.crt`, file: CA_FILE }) : '';
}

/** @param {Access} access */
function env(access) {
  const note = certificateNote(access);
  return `DATABASE_URL='${plainUrl(access)}'${note ? `\n# ${note}` : access.verified ? '\nPGSSLROOTCERT=system' : ''}`;
}

/** @param {Access} access */
function jdbc(access) {
  const { user, password, host, port, database } = access;
  const parameters = tls(access, '&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory');
  return `jdbc:postgresql://${host}:${port}/${database}?user=${escaped(user)}&password=${escaped(password)}&${parameters}`;
}

/** The certificate is part of the text, so that it works on any machine. @param {Access} access */
function node(access) {
  return `const { Pool } = require('pg');

const pool = new Pool({
  connectionString: '${address(access)}',
  ssl: ${access.ca ? `{ ca: \`${access.ca.trim()}\` }` : true},
});`;
}

/** By the name of its tab. Single quotes: a shell takes a $ in a name for a variable. */
export const CLIENTS = {
  psql: (/** @type {Access} */ access) => `psql '${access.caFile ? plainUrl(access) : libpq(access)}'`,
  JDBC: jdbc,
  Node: node,
  Python: (/** @type {Access} */ access) => `import psycopg

connection = psycopg.connect("${libpq(access)}")`,
  Go: (/** @type {Access} */ access) => `connection, err := pgx.Connect(ctx, "${address(access)}?${tls(access, '')}")`,
  Rails: (/** @type {Access} */ access) => `production:
  adapter: postgresql
  url: "${libpq(access)}"`,
  '.env': env,
};

/**
 * @param {import('../api/types.js').DatabaseCredentials} credentials
 * @param {string} database
 * @param {boolean} verified
 * @returns {Access}
 */
export function access(credentials, database, verified) {
  const gateway = /@(.+):(\d+)\//.exec(credentials.dsn);
  return {
    user: credentials.pg_user,
    password: credentials.pg_password,
    host: gateway?.[1] ?? '',
    port: gateway?.[2] ?? '',
    database,
    verified,
    ca: credentials.ca_certificate,
    caFile: credentials.ca_file,
  };
}
