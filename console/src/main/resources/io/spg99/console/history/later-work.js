// Says how much later work a restore undoes.

import { html, nothing } from 'lit-html';
import { serverTime } from '../api/api.js';
import { moment as localMoment, size } from '../ui/format.js';
import { t } from '../ui/words.js';
import { changeText, spanText } from './history-texts.js';
import { lsnDistance } from './lsn.js';
import { commitsAfter } from './marks.js';
import { isLsn, NOW } from './moments.js';

/** @typedef {import('../api/types.js').History} History */
/** @typedef {import('./moments.js').Moment} Moment */

const SHOWN_CHANGES = 5;

/**
 * The history lacks the newest seconds, so the view never says that nothing is lost.
 *
 * @param {Moment & {pointTime?: number}} chosen a restore point has no `time`, because it may be outside the time line
 * @param {History | undefined} history
 */
export function laterWorkView(chosen, history) {
  const moment = { at: chosen.at, time: chosen.time ?? chosen.pointTime };
  if (moment.at === NOW.at) {
    return nothing;
  }
  const commits = commitsAfter(history?.notable_commits ?? [], moment);
  const changes = commits.flatMap((commit) => commit.changes.map((change) => `${commit.role} ${changeText(change)}`));
  const last = history?.last_commit_at;
  return html`<div class="losses">
    <p><b>${amountText(moment, history)}</b> ${last ? t('later_last_commit', { moment: localMoment(last) }) : nothing} ${changes.length > 0 ? t('later_notable') : nothing}</p>
    <ul>${changes.slice(0, SHOWN_CHANGES).map((change) => html`<li>${change}</li>`)} ${changes.length > SHOWN_CHANGES ? html`<li>…</li>` : nothing}</ul>
  </div>`;
}

/** @param {Moment} moment @param {History | undefined} history */
function amountText({ at, time }, history) {
  if (time !== undefined) {
    return t('later_time', { length: spanText(Math.max(1000, serverTime() - time)) });
  }
  const bytes = history && isLsn(at) ? lsnDistance(at, history.latest_lsn) : 0;
  return bytes > 0 ? t('later_wal', { size: size(bytes) }) : t('later_all');
}
