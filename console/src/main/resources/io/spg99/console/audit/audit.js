// The audit log: who changed what, newest first.

import { html, nothing } from 'lit-html';
import { platform } from '../api/rights.js';
import { periodOf, periodView } from '../monitoring/period.js';
import { CursorList, pageById } from '../ui/cursor-list.js';
import { count, moment } from '../ui/format.js';
import { byKey, emptyView, listView } from '../ui/ui.js';
import { hasText, t, WORDS } from '../ui/words.js';
import './words-audit.js';
import '../settings/words-settings.js';

/**
 * @typedef {object} Entry
 * @property {string} at
 * @property {string | null} key_id
 * @property {string | null} key_name
 * @property {string | null} [person]
 * @property {string | null} [run] of a CI job
 * @property {string} client
 * @property {string | null} address
 * @property {string | null} forwarded_for
 * @property {string} action
 * @property {string | null} tenant
 * @property {string | null} database
 * @property {string | null} target
 * @property {{name: string, value: string | null}[]} fields
 * @property {{setting: string, from: string, to: string}[]} changes
 * @property {string} result
 * @property {string | null} error
 * @property {number} count
 */

/** These fields carry SQL, whose commands the entry names. */
const CARRIERS = ['query', 'queries', 'script', 'params'];

/** These fields say nothing about what was done. */
const INCIDENTAL = ['id', 'limit', 'offset', 'link', 'code', 'state', 'iss', 'challenge', 'secret', 'id_token'];

const HEADINGS = ['audit_action', 'audit_object', 'api_key', 'audit_origin', 'audit_result', 'when'];

export class AuditPage {
  /** @param {URLSearchParams} query can name a person */
  constructor(query) {
    this.person = query.get('person') ?? '';
    this.filter = new URLSearchParams(this.person ? { person: this.person } : {});
    /** @type {CursorList<{items: Entry[]}>} */
    this.entries = new CursorList((cursor) => pageById('/v2/audit', this.filter, 'before', cursor));
  }

  open() {
    this.entries.open();
  }

  close() {
    this.entries.close();
  }

  /** @param {Event} event */
  applyFilter(event) {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.currentTarget));
    const object = String(form.get('object')).replace(/\s*\/\s*/, '/');
    this.filter = new URLSearchParams({
      [object.includes('/') ? 'database' : 'name']: object,
      key: String(form.get('key')),
      action: String(form.get('action')),
      result: String(form.get('result')),
      ...periodOf(form),
    });
    if (form.get('person')) {
      this.filter.set('person', String(form.get('person')).trim());
    }
    this.entries.reset();
  }

  view() {
    const apply = (/** @type {Event} */ event) => this.applyFilter(event);
    return html`<header class="title"><h1>${t('audit')}</h1></header>
      <form class="filters audit-filters" @submit=${apply} @change=${apply}>
        ${['object', 'key'].map(
          (name) =>
            html`<input name=${name} placeholder=${t(`audit_filter_${name}`)} aria-label=${t(`audit_filter_${name}`)} autocomplete="off" spellcheck="false" />`,
        )}
        ${platform.hasSignIns || this.person ? this.personView() : nothing}
        ${actionView()}
        <select name="result" aria-label=${t('audit_result')}>
          <option value="">${t('audit_all_results')}</option>
          ${['ok', 'refused', 'failed'].map((result) => html`<option value=${result}>${t(`audit_${result}`)}</option>`)}
        </select>
        ${periodView()}
        <button class="quiet" type="submit">${t('search')}</button>
      </form>
      ${this.entries.view(({ items }) => entriesView(items))}`;
  }

  personView() {
    const label = t('audit_filter_person');
    return html`<input name="person" value=${this.person} placeholder=${label} aria-label=${label} autocomplete="off" spellcheck="false" />`;
  }
}

/** @param {Entry[]} entries */
function entriesView(entries) {
  return entries.length === 0 ? emptyView(t('audit_none'), t('audit_none_hint')) : html`<div class="audit">${listView(HEADINGS, entries.map(cells))}</div>`;
}

/** The name of an action has two words or more, as no other text of this page has. */
function actionView() {
  const words = Object.keys(WORDS.en).filter((word) => /^audit_[a-z]+[A-Z]/.test(word));
  return html`<select name="action" aria-label=${t('audit_action')}>
    <option value="">${t('audit_all_actions')}</option>
    ${byKey(
      words.toSorted((one, other) => t(one).localeCompare(t(other))),
      (word) => word,
      (word) => html`<option value=${word.slice('audit_'.length)}>${t(word)}</option>`,
    )}
  </select>`;
}

/** Two keys can have one name, so a key is shown with its ID. @param {Entry} entry */
function callerView({ person, key_name: name, key_id: id, run, client }) {
  const below = person ? `${name ?? ''} ${run ?? ''}` : id !== 'sql' && id;
  return html`<span class="text" title=${id ?? nothing}>${person ?? name ?? (client === 'platform' ? 'SPG99' : t('audit_no_key'))}</span>
    ${below ? html`<small class="key">${below}</small>` : nothing}`;
}

/** @param {Entry} entry */
function cells(entry) {
  const object = [entry.tenant, entry.database, entry.target].filter(Boolean).join(' / ');
  const address = entry.forwarded_for ? t('audit_proxy', { client: entry.forwarded_for, proxy: entry.address }) : entry.address;
  return [
    html`<span title=${entry.action}>${hasText(`audit_${entry.action}`) ? t(`audit_${entry.action}`) : entry.action}</span>${details(entry).map((line) => html`<small>${line}</small>`)}`,
    object ? html`<span class="text">${object}</span>` : '',
    callerView(entry),
    html`${t(`via_${entry.client}`)}<small>${address}</small>`,
    html`<span class=${entry.result}>${t(`audit_${entry.result}`)}</span><small>${entry.error}</small>
      ${entry.count > 1 ? html`<small>${t('audit_times', { count: count(entry.count) })}</small>` : nothing}`,
    html`<time datetime=${entry.at}>${moment(entry.at)}</time>`,
  ];
}

/** @param {string} name of a field of the API */
function readable(name) {
  return name === 'commands' ? t('audit_commands') : name.replaceAll('_', ' ');
}

/** A changed setting is shown with its old and new value, and not again as a field. @param {Entry} entry */
function details({ changes, fields }) {
  return [
    ...changes.map(({ setting, from, to }) => `${hasText(setting) ? t(setting) : readable(setting)}: ${from} → ${to}`),
    ...fields
      .filter(({ name }) => !INCIDENTAL.includes(name) && !CARRIERS.includes(name) && !changes.some(({ setting }) => setting === name))
      .map(({ name, value }) => (value === null ? readable(name) : `${readable(name)}: ${value}`)),
  ];
}
