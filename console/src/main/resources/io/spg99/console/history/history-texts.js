// Describes moments, commits and restores in the user's language.

import { html, nothing } from 'lit-html';
import { DAY, HOUR, localText } from '../api/local-time.js';
import { count, duration, moment as localMoment } from '../ui/format.js';
import { hasText, t } from '../ui/words.js';
import { isLsn, momentAt, NOW, utcText } from './moments.js';
import './words-history.js';

/** @typedef {import('./moments.js').Moment} Moment */

/** Shows a moment in local time and in UTC, as far as its time is known. @param {Moment & {text?: string}} moment */
export function momentView({ at, time, text }) {
  if (at === NOW.at) {
    return html`<span class="moment"><b>${t('moment_now')}</b></span>`;
  }
  const lsn = isLsn(at) ? `LSN ${at}` : undefined;
  const times = time === undefined ? [] : [exactText({ at, time }), utcText({ at, time })];
  const [first, ...others] = [...new Set([text, ...times, lsn])].filter(Boolean);
  return html`<span class="moment"><b>${first}</b> ${others.length ? html`<span>${others.map((other) => html`<span>${other}</span> `)}</span>` : nothing}</span>`;
}

/** @param {Required<Moment>} moment @returns {string} the local time, with the fraction of a second that is sent */
export function exactText(moment) {
  return localText(moment.time).replace(' UTC', `${/\.\d+/.exec(utcText(moment))?.[0] ?? ''} UTC`);
}

/** A restore can be undone for ten minutes, however short the retention is. @param {string} retention */
export function undoTimeText(retention) {
  return retentionText(/^(0|(\dm)?(\d+s)?)$/.test(retention) ? '10m' : retention);
}

/** @param {import('../api/types.js').BroughtBack | null | undefined} back */
export function broughtBackView(back) {
  if (!back) {
    return nothing;
  }
  const lists = Object.entries({
    back_logins: back.logins,
    back_passwords: back.passwords,
    back_locked: back.locked ?? [],
    still_prepared: back.prepared_transactions,
  });
  return html`${lists.map(([word, names]) => (names.length > 0 ? html`<p class="hint">${t(word, { names: names.join(', ') })}</p>` : nothing))}
    ${back.omitted_names > 0 ? html`<p class="hint">${t('back_omitted', { count: count(back.omitted_names) })}</p>` : nothing}`;
}

/** @param {string} retention like `7d` or `1h30m` @returns {string} like "7 days" */
export function retentionText(retention) {
  return duration(retention) || t('off');
}

/** @param {number} span in milliseconds @returns {string} like "2 days 3 hours" */
export function spanText(span) {
  const parts = { d: span / DAY, h: (span % DAY) / HOUR, m: (span % HOUR) / 60_000, s: (span % 60_000) / 1000 };
  const largest = Object.entries(parts)
    .filter(([, amount]) => amount >= 1)
    .slice(0, 2);
  return retentionText(largest.map(([unit, amount]) => Math.floor(amount) + unit).join(''));
}

/** @param {import('../api/types.js').Change} change @returns {string} like "deleted 5,000 rows from public.sale" */
export function changeText({ kind, object_type, name, rows }) {
  const typeWord = `object_${object_type.replaceAll(' ', '_')}`;
  const word = [rows === 1 ? `c_${kind}_one` : '', `c_${kind}_${object_type}`, `c_${kind}`].find(hasText) ?? 'c_other';
  return t(word, { kind, name, type: hasText(typeWord) ? t(typeWord) : object_type, count: count(rows ?? 0) });
}

/** The moment just before a commit. @param {import('../api/types.js').Commit} commit @returns {import('./marks.js').Mark} */
export function commitMark({ at, before_lsn, role, changes, omitted_changes }) {
  const more = Math.max(0, changes.length - 1) + omitted_changes;
  const what = [...changes.slice(0, 1).map(changeText), ...(more > 0 ? [t('more_changes', { count: count(more) })] : [])].join(' ');
  return { kind: 'commit', at: before_lsn, time: Date.parse(at), text: t('before_commit', { role, what }) };
}

/** The moment just before a restore. @param {import('../api/types.js').Restore} restore @returns {import('./marks.js').Mark | undefined} */
export function restoreMark({ kind, at, undo_lsn }) {
  return undo_lsn ? { kind: 'restore', at: undo_lsn, time: Date.parse(at), text: t(`before_${kind}`) } : undefined;
}

/** The moment of its parent at which a branch begins. @param {import('../api/types.js').Database} branch @returns {Moment | undefined} */
export function branchPoint({ branched_at, branched_lsn }) {
  const time = branched_at ? Date.parse(branched_at) : undefined;
  return branched_lsn ? { at: branched_lsn, time } : time === undefined ? undefined : momentAt(time);
}

/** @param {import('../api/types.js').Restore} restore */
export function restoreText({ kind, database, to_time, to_lsn }) {
  return t(`did_${kind}`, { database, moment: to_time ? localMoment(to_time) : `LSN ${to_lsn}` });
}
