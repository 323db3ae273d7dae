// What can be done to a database, wherever it is shown.

import { pathOf, post } from '../api/api.js';
import { may } from '../api/rights.js';
import { withStyle } from '../ui/later.js';
import { attempt, say } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */

/** @param {Database} database */
export function canWake(database) {
  return may('can_scale') && ['stopped', 'stopping', 'error'].includes(database.state);
}

/** @param {Database} database */
export function canStop(database) {
  return may('can_scale') && ['ready', 'booting'].includes(database.state);
}

/** @param {Database} database */
export function canRestart(database) {
  return may('can_scale') && database.state === 'ready' && !database.restoring;
}

/** @param {Database} database */
export function wake(database) {
  return attempt(async () => {
    await post(`${pathOf(database)}/start`);
    say(t('waking', database));
  });
}

/** @param {Database} database */
export function stop(database) {
  return attempt(async () => (await import('./stopping.js')).stopOrAsk(database));
}

/** @param {Database} database */
export function askToRestart(database) {
  return attempt(async () => (await import('./stopping.js')).askToRestart(database));
}

/**
 * @param {Database} database
 * @param {() => void} [then]
 */
export function askToDelete(database, then) {
  return attempt(async () => (await import('./deleting.js')).askToDelete(database, then));
}

/** @param {Database} database */
export function branch(database) {
  return attempt(async () => (await withStyle('history/history.css', import('../history/branching.js'))).askToBranch(database));
}

export function create() {
  return attempt(async () => (await import('./creating.js')).askToCreate());
}
