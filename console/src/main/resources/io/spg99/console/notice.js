// The notice above every page, while the platform is lost or degraded.

import { html, nothing } from 'lit-html';
import { contact, isLost } from './contact.js';
import { moment } from './format.js';
import { hasText, t } from './words.js';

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

/** @param {import('./types.js').Problem} problem @returns {string} like "Disk nearly full: db2" */
export function problemTitle({ kind, node }) {
  const what = t(hasText(`problem_${kind}`) ? `problem_${kind}` : 'problem_other');
  return node ? `${what}: ${node}` : what;
}
