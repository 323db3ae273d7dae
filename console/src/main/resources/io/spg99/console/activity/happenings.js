// Shows the rows of a list of activity.

import { html, nothing } from 'lit-html';
import { causesOf, hasRoutineReason, reasonWords } from './activity-rows.js';
import { ago, moment } from '../ui/format.js';
import { PROFILES, profileText } from '../ui/profiles.js';
import { recordedStateView } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Happening} Happening */

/** The texts for values of settings. @type {Record<string, string>} */
const VALUES = { true: 'on', false: 'off', none: 'value_none', any: 'value_any' };

/** What an operation is called if it copies another database. @type {Record<string, string>} */
const FROM_ANOTHER = { createDatabase: 'createBranch', restoreDatabase: 'resetDatabase' };

const TIME = /^\d{4}-\d\d-\d\dT/;

/** @type {typeof import('./operation-texts.js') | undefined} */
let operationTexts;

/** Call this before showing rows. The first page loads without most of their texts. @param {import('./activity-rows.js').Row[]} rows */
export async function loadTexts(rows) {
  /** @param {Happening} event */
  const isCommon = ({ kind, operation, source }) => kind === 'state' || (hasText(`o_${operation}`) && !source);
  if (!rows.every((row) => 'event' in row && isCommon(row.event))) {
    [operationTexts] = await Promise.all([import('./operation-texts.js'), import('./words-activity.js')]);
  }
}

/**
 * @param {import('./activity-rows.js').Row} row
 * @param {boolean} named whether to say which database it was
 */
export function happeningView(row, named) {
  const what =
    'operation' in row
      ? html`${operationTexts?.recordView(row, named)} ${row.requests.map(requesterView)}`
      : (row.event.kind === 'operation' ? requestView : changeView)(row.event, named);
  return html`<li>
    <time datetime=${row.at} title=${moment(row.at)}>${ago(row.at)}</time>
    <div>${what}</div>
  </li>`;
}

/** The record says what came of this request, so only its sender and its details are shown. @param {Happening} event */
function requesterView(event) {
  return html`<span class="change">${t('requested_by')} <b>${event.by}</b> ${detailsView(event)}</span>`;
}

/** @param {Happening} event @param {boolean} named */
function requestView(event, named) {
  const about = named ? [event.tenant, event.name].filter(Boolean).join(' / ') : event.name;
  const { source } = event;
  const operation = (source && source.database !== event.name && FROM_ANOTHER[event.operation ?? '']) || event.operation;
  return html`<b>${event.by}</b> ${t(`o_${operation}`)} <b>${about}</b> ${detailsView(event)}`;
}

/** @param {Happening} request */
function detailsView({ via, changes, source }) {
  return html`<small class="tag">${t(`via_${via}`)}</small> ${changes?.map(settingView)} ${source ? sourceView(source) : nothing}`;
}

/** @param {import('../api/types.js').Source} source */
function sourceView({ database, at, at_lsn }) {
  return html`<span class="change">${t('from_moment', { database, moment: at ? moment(at) : `LSN ${at_lsn}` })}</span>`;
}

/** @param {{setting: string, from: string, to: string}} change */
function settingView({ setting, from, to }) {
  /** @param {string} value */
  const text = (value) => (setting === 'name' ? value : PROFILES.includes(value) ? profileText(value) : TIME.test(value) ? moment(value) : t(VALUES[value] ?? value));
  return html`<span class="change">${t(setting)}: ${text(from)} → <b>${text(to)}</b></span>`;
}

/** The server's reason is English, so the kind of the change says in the user's language what happened. @param {Happening} event */
function reasonView(event) {
  const word = reasonWords(event).find(hasText);
  return html`<span class="change">${word ? t(word) : nothing}</span>
    ${word && hasRoutineReason(event) ? nothing : html`<small class="change">${t('reason')}: <span lang="en">${event.reason}</span></small>`}`;
}

/** @param {Happening} event @param {boolean} named */
function changeView(event, named) {
  const name = named ? html`<b>${event.tenant} / ${event.name}</b> ` : nothing;
  if (event.kind === 'state') {
    const state = event.to === 'creating' && causesOf(event).includes('restore') ? 'restoring' : (event.to ?? '');
    return html`${name}${recordedStateView(state)} ${reasonView(event)}`;
  }
  if (event.kind !== 'scale_state') {
    return html`${name}${reasonView(event)}`;
  }
  return html`${name}${t(`p_${event.to}`)} ${reasonView(event)}`;
}
