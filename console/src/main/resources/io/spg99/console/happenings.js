// Events in words.

import { html, nothing } from 'lit-html';
import { ago, moment } from './format.js';
import { PROFILES, profileText } from './profiles.js';
import { recordedStateView } from './ui.js';
import { hasText, t } from './words.js';

/** @typedef {import('./types.js').Happening} Happening */

/** The texts for values of settings. @type {Record<string, string>} */
const VALUES = { true: 'on', false: 'off' };

/** What an operation is called if it copies another database. @type {Record<string, string>} */
const FROM_ANOTHER = { createDatabase: 'createBranch', restoreDatabase: 'resetDatabase' };

/** How the server's reason for a change shows its cause. @type {Record<string, RegExp>} */
const CAUSES = { idle: /\bidle\b/i, autoscaler: /\bautoscaler\b/i, restore: /\brestored?\b|^(reset|recovery) to/i, expiry: /\bexpired\b/i };

const TIME = /^\d{4}-\d\d-\d\dT/;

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
  const { source } = event;
  const operation = (source && source.database !== event.name && FROM_ANOTHER[event.operation ?? '']) || event.operation;
  return html`<b>${event.by}</b> ${t(`o_${operation}`)} <b>${about}</b>
    <small class="tag">${t(`via_${event.via}`)}</small> ${event.changes?.map(settingView)} ${source ? sourceView(source) : nothing}`;
}

/** @param {import('./types.js').Source} source */
function sourceView({ database, at, at_lsn }) {
  return html`<span class="change">${t('from_moment', { database, moment: at ? moment(at) : `LSN ${at_lsn}` })}</span>`;
}

/** @param {{setting: string, from: string, to: string}} change */
function settingView({ setting, from, to }) {
  /** @param {string} value */
  const text = (value) => (PROFILES.includes(value) ? profileText(value) : TIME.test(value) ? moment(value) : t(VALUES[value] ?? value));
  return html`<span class="change">${t(setting)}: ${text(from)} → <b>${text(to)}</b></span>`;
}

/** @param {string} [reason] */
function causeOf(reason = '') {
  return Object.keys(CAUSES).find((cause) => CAUSES[cause].test(reason));
}

/** The server's reason is English, so the kind of the change says in the user's language what happened. @param {Happening} event */
function reasonView({ from, to, reason = '' }) {
  const cause = causeOf(reason);
  const word = [`why_${to}_${cause}`, `why_${from}_${to}`, `why_${to}`].find(hasText);
  return html`<span class="change">${word ? t(word) : nothing} <small lang="en">${reason}</small></span>`;
}

/** @param {Happening} event @param {boolean} named */
function changeView(event, named) {
  const name = named ? html`<b>${event.tenant} / ${event.name}</b> ` : nothing;
  if (event.kind === 'state') {
    const state = event.to === 'creating' && causeOf(event.reason) === 'restore' ? 'restoring' : (event.to ?? '');
    return html`${name}${recordedStateView(state)} ${reasonView(event)}`;
  }
  if (event.kind === 'slot') {
    return html`${name}${reasonView(event)}`;
  }
  const phase = event.to === 'STEADY' ? t('profile') : t(`p_${event.to}`);
  return html`${name}${phase} ${reasonView(event)}`;
}
