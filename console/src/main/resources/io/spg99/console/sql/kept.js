// What the browser keeps for a database's SQL tab. It never keeps a statement that may contain a password.

import { holder } from '../api/rights.js';

/** @typedef {{name: string, text: string}} Saved */
/** @typedef {{at: string, text: string}} Run */

/** A longer text would soon fill the browser's storage. */
export const KEPT_LENGTH = 200_000;

const MAX_RUNS = 100;

/** A word that introduces a secret, in a text with a string constant; or a URL with a password. */
const SECRET_WORD = /passw|pwd|secret|crypt|pgp_|scram-sha/i;
const CONSTANT = /'|\$[^\s$]*\$/;
const URL_WITH_PASSWORD = /:\/\/[^\s/:]*:[^\s@/]/;

/** Errs on the safe side. @param {string} text */
export function mayHavePassword(text) {
  return (SECRET_WORD.test(text) && CONSTANT.test(text)) || URL_WITH_PASSWORD.test(text.replace(/:\d+\b(?![^\s/]*@)/g, ''));
}

/**
 * Returns the name under which something is kept for this user. A person has a new key after each sign-in, and another database
 * can take a database's name. `api/browser-session.js` deletes all but the saved queries when the session ends.
 *
 * @param {'text' | 'schema' | 'history' | 'saved'} kind
 * @param {string} databaseId
 */
export function storageKey(kind, databaseId) {
  const { id, issuer, subject } = holder();
  return `spg99.sql.${kind}.${JSON.stringify([databaseId, ...(subject ? [issuer, subject] : [id])])}`;
}

/** @param {string} key @param {string} text @returns {boolean} false if the storage is full or not allowed */
export function keep(key, text) {
  try {
    localStorage.setItem(key, text);
    return true;
  } catch {
    return false;
  }
}

/** @param {string} key @returns {string} */
export function kept(key) {
  try {
    return localStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}

/** @param {string} key @returns {any[]} */
function keptList(key) {
  try {
    return JSON.parse(kept(key)).filter((/** @type {any} */ entry) => typeof entry.text === 'string');
  } catch {
    return [];
  }
}

/** The history and the saved queries. They are read for each use, because other browser tabs change them too. */
export class KeptQueries {
  /** @param {string} databaseId */
  constructor(databaseId) {
    this.historyKey = storageKey('history', databaseId);
    this.savedKey = storageKey('saved', databaseId);
  }

  /** @returns {Run[]} newest first */
  history() {
    return keptList(this.historyKey);
  }

  /** @param {string} text that was run */
  remember(text) {
    if (!mayHavePassword(text) && text.length <= KEPT_LENGTH) {
      let room = KEPT_LENGTH;
      const runs = [{ at: new Date().toISOString(), text }, ...this.history().filter((run) => run.text !== text)];
      keep(this.historyKey, JSON.stringify(runs.slice(0, MAX_RUNS).filter((run) => (room -= run.text.length) >= 0)));
    }
  }

  clearHistory() {
    keep(this.historyKey, '[]');
  }

  /** @returns {Saved[]} */
  saved() {
    return keptList(this.savedKey);
  }

  /** Replaces a query of the same name. @param {Saved} query @returns {boolean} whether it was kept */
  save(query) {
    const all = [...this.saved().filter(({ name }) => name !== query.name), query].sort((one, other) => one.name.localeCompare(other.name));
    return !mayHavePassword(query.text) && keep(this.savedKey, JSON.stringify(all));
  }

  /** @param {string} name of a saved query */
  forget(name) {
    keep(this.savedKey, JSON.stringify(this.saved().filter((query) => query.name !== name)));
  }
}
