// Finds out whether a change has been committed although the user has pressed Cancel.

import { get } from '../api/api.js';
import { Refusal } from '../ui/ui.js';
import { t } from '../ui/words.js';

const POLL_MS = 500;

/** The server ends a cancelled request within seconds, unless its node has died. */
const POLLS = 60;

/** Returns a name under which the server keeps the outcome of one request. */
export const newRequestName = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/**
 * Waits for the end of a request whose connection the browser has closed. It returns only if the request has committed,
 * and throws the reason of the signal only if nothing has changed.
 *
 * @param {string} name of the request
 * @param {AbortSignal} cancelled
 * @param {() => Promise<unknown>} [stop] is called while the request still runs
 */
export async function awaitLateCommit(name, cancelled, stop) {
  for (let i = 0; i < POLLS; i++) {
    const { state, status } = await get(`/v2/keys/current/requests/${name}`).catch(() => ({ state: 'running' }));
    if (state === 'none') {
      throw cancelled.reason;
    }
    if (status === 200) {
      return;
    }
    if (state !== 'running') {
      break;
    }
    await stop?.().catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  throw new Refusal(t('sql_check'));
}
