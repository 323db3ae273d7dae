// Reads the settings that decide when data is deleted, and asks before a change discards history or restore points.

import { html } from 'lit-html';
import { ApiError, get, pathOf, serverTime } from '../api/api.js';
import { localText } from '../api/local-time.js';
import { ask, Refusal } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { spanText } from './history-texts.js';
import { isAmbiguous, parseExpiry, parseSpan } from './moments.js';

/** @param {string} typed */
function requireClear(typed) {
  if (isAmbiguous(typed)) {
    throw new Refusal(t('ambiguous_span', { amount: /\d+/.exec(typed)?.[0] }));
  }
}

/** @param {string} typed @param {string} hint the name of the text for an unreadable value @returns {string | null} */
export function expiryOf(typed, hint) {
  requireClear(typed);
  const expiry = parseExpiry(typed, serverTime());
  if (expiry === undefined) {
    throw new Refusal(t(hint));
  }
  return expiry?.at ?? null;
}

/** Also reads the form of ISO 8601, as the server does. @param {string} text @returns {number | undefined} milliseconds */
function spanOf(text) {
  const plain = text.trim().toLowerCase();
  return plain === '0' ? 0 : parseSpan(plain.startsWith('p') ? plain.replace(/[pt]/g, '') : plain);
}

/**
 * Saves at once, or after a question if the retention gets shorter. The server refuses a retention that is unreadable.
 *
 * @param {import('../api/types.js').Database} database
 * @param {string} retention as typed
 * @param {() => Promise<void>} save
 */
export async function saveRetention(database, retention, save) {
  requireClear(retention);
  const span = spanOf(retention);
  if (span === undefined || span >= (spanOf(database.history_retention) ?? 0)) {
    return save();
  }
  const earliest = Date.parse((await get(`${pathOf(database)}/history?limit=1`)).earliest);
  const keptFrom = serverTime() - span;
  const parts = { length: spanText(keptFrom - earliest), from: localText(earliest), to: localText(keptFrom) };
  ask({
    title: t('shorten_question', database),
    action: t('shorten'),
    dangerous: true,
    view: () => html`<p>${t(keptFrom - earliest >= 1000 ? 'shorten_discards' : 'shorten_discards_nothing', parts)}</p>`,
    work: save,
  });
}

/**
 * Saves at once, or after a question if the schedule would delete restore points.
 *
 * @param {import('../api/types.js').Database} database
 * @param {string} schedule as typed
 * @param {() => Promise<void>} save
 */
export async function saveSchedule(database, schedule, save) {
  /** @type {{items: {name: string}[]}} */
  const { items } = await get(`${pathOf(database)}/restore-points?${new URLSearchParams({ not_kept_by: schedule })}`).catch((error) => {
    // The server refuses to save an unreadable schedule too, and then names the setting.
    if (error instanceof ApiError && error.status === 400) {
      return { items: [] };
    }
    throw error;
  });
  if (items.length === 0) {
    return save();
  }
  ask({
    title: t('schedule_question', database),
    action: t('schedule_shorten'),
    dangerous: true,
    view: () => html`<p>${t('schedule_deletes')} ${items.map(({ name }) => name).join(', ')}</p>`,
    work: save,
  });
}
