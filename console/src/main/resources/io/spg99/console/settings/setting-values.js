// Converts a database's settings between the API and the fields of a form.

import { localText } from '../api/local-time.js';

/** @typedef {import('../api/types.js').Setting} Setting */

/** The API's word for the value that a setting has if nobody chooses one. */
export const DEFAULT = 'default';

/** The groups that have a heading, in the order of the page. */
const GROUPS = ['compute', 'connections', 'limits', 'postgres', 'replication', 'other', 'deletion'];

/** These come first in their groups, because the others depend on them or matter less. */
const FIRST = ['size', 'autoscale', 'min_profile', 'max_profile', 'standby', 'replicas', 'jobs', 'preload_libraries', 'protected'];

/** What an empty field means. The API refuses any other empty field, whereas it would ignore null. @type {Record<string, string | string[]>} */
const EMPTY = {
  allowed_addresses: [],
  labels: 'none',
  max_storage_bytes: 'none',
  max_wal_rate: 'none',
  point_schedule: 'none',
  preload_libraries: [],
  replicas: '0',
};

/** @type {[string, number][]} */
const UNITS = ['k', 'M', 'G', 'T'].flatMap((prefix, i) => [
  [`${prefix}B`, 1000 ** (i + 1)],
  [`${prefix.toUpperCase()}iB`, 1024 ** (i + 1)],
]);

/** A node of another release may name no group, or one without a heading here. @param {Setting[]} declared @returns {[string, Setting[]][]} */
export function grouped(declared) {
  const rank = (/** @type {Setting} */ { name }) => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length);
  const sorted = declared.toSorted((one, other) => rank(one) - rank(other));
  return GROUPS.map((name) => [name, sorted.filter(({ group = '' }) => (GROUPS.includes(group) ? group : 'other') === name)]);
}

/** A limit is not rounded, so it has the largest unit that divides it. @param {number} bytes */
function exactSize(bytes) {
  const [unit, size] = UNITS.findLast(([, size]) => bytes % size === 0) ?? ['B', 1];
  return `${bytes / size} ${unit}`;
}

/**
 * Returns what the field of a setting shows. A limit of autoscaling that nobody has chosen is shown as the default,
 * because its number changes when autoscaling is turned on.
 *
 * @param {Record<string, any>} database
 * @param {Pick<Setting, 'name' | 'form'>} setting
 * @returns {string | boolean}
 */
export function fieldValue(database, { name, form }) {
  const value = database[name === 'size' ? 'target_profile' : name];
  if (form === 'on|off') {
    return !!value;
  }
  if (name === 'point_schedule' && value === 'none') {
    return '';
  }
  if (name === 'labels') {
    return Object.entries(value ?? {})
      .map((pair) => pair.join('='))
      .join(', ');
  }
  if (database[`${name}_chosen`] === false) {
    return DEFAULT;
  }
  if (value && (form === 'SIZE' || form === 'RATE')) {
    return exactSize(value) + (form === 'RATE' ? '/s' : '');
  }
  return value && name === 'expires_at' ? localText(Date.parse(value)) : [value].flat().join(', ');
}

/**
 * Returns the limits that autoscaling has by default, once the changes are saved.
 *
 * @param {import('../api/types.js').Database} database
 * @param {Map<string, string | boolean>} changes
 * @param {string} largest profile
 * @returns {Record<string, string>}
 */
export function defaultLimits(database, changes, largest) {
  const max = String(changes.get('max_profile') ?? (database.max_profile_chosen ? database.max_profile : DEFAULT));
  const size = String(changes.get('size') ?? (database.autoscale ? database.size : database.target_profile));
  return { min_profile: max !== DEFAULT && max < size ? max : size, max_profile: largest };
}

/** Returns a field's value as the API takes it. @param {string} name @param {string | boolean} value */
export function sentValue(name, value) {
  return value === '' ? (EMPTY[name] ?? '') : value;
}
