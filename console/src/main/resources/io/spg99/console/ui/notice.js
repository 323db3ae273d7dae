// The notice above every page, while the platform is lost or degraded.

import { html, nothing } from 'lit-html';
import { contact, isLost, onContactChange } from '../api/contact.js';
import { moment } from './format.js';
import { update } from './ui.js';
import { hasText, t } from './words.js';

// After a failure, each problem has the general title.
onContactChange(() => contact.health?.problems?.length && import('./words-problems.js').then(update, () => {}));

/** @param {boolean} offersCluster whether the key may see the Cluster page, and another page is open */
export function noticeView(offersCluster) {
  const { status, health, lastAt } = contact;
  const link = offersCluster && health ? html`<a href="#/cluster">${t('open_cluster')}</a>` : nothing;
  if (isLost()) {
    return html`<div class="banner lost" role="alert" data-status=${status}>
      <b>${t(`platform_${status}`)}</b>
      <span>
        ${lastAt ? t(`last_${status}`, { moment: moment(lastAt) }) : nothing} ${t('reconnecting')} ${link}
      </span>
    </div>`;
  }
  if (status !== 'degraded' || !offersCluster) {
    return nothing;
  }
  const [first, ...others] = health?.problems ?? [];
  return html`<div class="banner" role="status" data-status=${status}>
    <b>${t('platform_degraded')}</b>
    <span>
      ${first ? `${problemTitle(first)}.` : nothing}
      ${others.length > 0 ? t('more_problems', { count: others.length }) : nothing} ${link}
    </span>
  </div>`;
}

/** Why a database has failed, or what is wrong with an awake one. @param {import('../api/types.js').Database} database */
export function lastErrorView({ id, state, last_error }) {
  if (!last_error || !['error', 'ready'].includes(state)) {
    return nothing;
  }
  const problem = contact.health?.problems.find(({ cause, message }) => cause && message.includes(id));
  const title = problem ? problemTitle({ ...problem, node: null }) : t('last_error');
  return html`<p class="problem" data-last-error><b>${title}:</b> <span lang="en">${last_error}</span></p>`;
}

/** @param {import('../api/types.js').Problem} problem @returns {string} like "Wrong clock: db2" */
export function problemTitle({ kind, node, cause }) {
  const what = t([`problem_${cause}`, `problem_${kind}`].find(hasText) ?? 'problem_other');
  // A cause concerns a database, and its node only runs that database's actor.
  return !node ? what : cause ? t('reported_by', { what, node }) : `${what}: ${node}`;
}
