// Events in words.

import { html, nothing } from 'lit-html';
import { ago, moment } from './format.js';
import { PROFILES, profileText } from './profiles.js';
import { stateView } from './ui.js';
import { hasText, t } from './words.js';

/** @typedef {import('./types.js').Happening} Happening */

/** The texts for values of settings. @type {Record<string, string>} */
const VALUES = { true: 'on', false: 'off' };

/**
 * @param {Happening} event
 * @param {boolean} named whether to say which database it was
 */
export function happeningView(event, named) {
  return html`<li>
    <time datetime=${event.at} title=${moment(event.at)}>${ago(event.at)}</time>
    <span>${event.kind === 'operation' ? operationView(event, named) : changeView(event, named)}</span>
  </li>`;
}

/** @param {Happening} event @param {boolean} named */
function operationView(event, named) {
  const about = named ? [event.tenant, event.name].filter(Boolean).join(' / ') : event.name;
  return html`<b>${event.by}</b> ${t(`o_${event.operation}`)} <b>${about}</b>
    <small class="tag">${t(`via_${event.via}`)}</small> ${event.changes?.map(settingView)}`;
}

/** @param {{setting: string, from: string, to: string}} change */
function settingView({ setting, from, to }) {
  /** @param {string} value */
  const text = (value) => (PROFILES.includes(value) ? profileText(value) : t(VALUES[value] ?? value));
  return html`<span class="change">${t(setting)}: ${text(from)} → <b>${text(to)}</b></span>`;
}

/** The server's reason is English, so the kind of the change says in the user's language what happened. @param {Happening} event */
function reasonView({ from, to, reason = '' }) {
  const cause = /\b(idle|autoscaler)\b/i.exec(reason)?.[1].toLowerCase();
  const word = [`why_${to}_${cause}`, `why_${from}_${to}`, `why_${to}`].find(hasText);
  return html`<span class="change">${word ? t(word) : nothing} <small lang="en">${reason}</small></span>`;
}

/** @param {Happening} event @param {boolean} named */
function changeView(event, named) {
  const name = named ? html`<b>${event.tenant} / ${event.name}</b> ` : nothing;
  if (event.kind === 'state') {
    return html`${name}${stateView(event.to ?? '')} ${reasonView(event)}`;
  }
  const phase = event.to === 'STEADY' ? t('profile') : t(`p_${event.to}`);
  return html`${name}${phase} ${reasonView(event)}`;
}
