// The page People: who has access through a sign-in, and the grants that give it.

import { html, nothing } from 'lit-html';
import { get, remove } from '../api/api.js';
import { holder, mayCreateKeys, mayDeleteGrants, mayRevokeKeys } from '../api/rights.js';
import { ago, count, duration, moment } from '../ui/format.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, listView, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { askToCreateGrant, askToDeleteGrant, claimsView } from './grants.js';
import { limitsText, permissionsText, personView, scopeText } from './key-rights.js';
import './words-sign-in.js';

/** @typedef {import('../api/types.js').Grant} Grant */
/** @typedef {{id: string, grant: string, expires_at: string, last_used_at: string | null, run: string | null}} PersonKey */
/** @typedef {{person: string, issuer: string, subject: string, keys: PersonKey[], logins: number}} Person */

/** A key expires without an event. */
const REFRESH_MS = 30_000;

const PEOPLE_HEADINGS = ['person', 'grants', 'sql_logins', 'last_used', 'access_ends', 'actions'];

const GRANT_HEADINGS = ['name', 'grant_who', 'scope', 'permissions', 'key_lifetime', 'actions'];

/** @param {(string | null)[]} times */
function latest(times) {
  return times.filter((time) => time !== null).sort((a, b) => Date.parse(b) - Date.parse(a))[0];
}

export class PeoplePage {
  /** @type {PagedList<{items: Person[], total: number}>} */
  people = new PagedList((page) => get(`/v2/people?${page}`), { everyMs: () => REFRESH_MS });
  /** @type {PagedList<{items: Grant[], total: number}>} */
  grants = new PagedList((page) => get(`/v2/grants?${page}`));

  open() {
    this.people.open();
    this.grants.open();
  }

  close() {
    this.people.close();
    this.grants.close();
  }

  view() {
    const create = () => attempt(askToCreateGrant);
    return html`<header class="title">
        <h1>${t('people')}</h1>
        ${mayDeleteGrants() && mayCreateKeys() ? html`<button class="primary" @click=${create}>${t('create_grant')}</button>` : nothing}
      </header>
      <section class="access people">
        <h2>${t('signed_in_now')}</h2>
        ${this.people.view(({ items }) => this.peopleView(items))}
      </section>
      <section class="access grants">
        <h2>${t('grants')}</h2>
        ${this.grants.view(({ items }) => this.grantsView(items))}
      </section>`;
  }

  /** @param {Person[]} people */
  peopleView(people) {
    return people.length === 0
      ? html`<p class="card">${t('no_people')}</p>`
      : listView(
          PEOPLE_HEADINGS,
          people.map((person) => this.personRow(person)),
          people.map(({ issuer, subject, person }) => `${issuer} ${subject} ${person}`),
        );
  }

  /** @param {Person} row */
  personRow({ person, issuer, subject, keys, logins }) {
    const used = latest(keys.map((key) => key.last_used_at));
    const ends = latest(keys.map((key) => key.expires_at));
    return [
      html`<a href="#/audit?${new URLSearchParams({ person })}" title=${t('person_audit')}>${personView(person)}</a>
        ${person === holder().person ? html`<span class="tag hint">${t('you')}</span>` : nothing} <small title=${subject}>${issuer}</small>`,
      html`${[...new Set(keys.map(({ grant }) => grant))].join(', ')} <small>${keys[0]?.run}</small>`,
      count(logins),
      html`<span title=${moment(used)}>${ago(used)}</span>`,
      html`<span title=${moment(ends)}>${ago(ends)}</span>`,
      mayRevokeKeys()
        ? html`<button class="quiet small bad" aria-label="${t('end_access')}: ${person}" @click=${() => this.askToEnd(person)}>${t('end_access')}</button>`
        : nothing,
    ];
  }

  /** @param {string} person */
  askToEnd(person) {
    ask({
      title: t('end_access_of', { person }),
      action: t('end_access'),
      dangerous: true,
      view: () => html`<p>${t('end_access_hint')}</p><p><b>${t('end_access_provider')}</b></p>`,
      work: async () => {
        say(t('access_ended', await remove(`/v2/people/${encodeURIComponent(person)}`)));
      },
    });
  }

  /** @param {Grant[]} grants */
  grantsView(grants) {
    return grants.length === 0
      ? html`<p class="card">${t('no_grants')}</p>`
      : listView(
          GRANT_HEADINGS,
          grants.map((grant) => this.grantRow(grant)),
          grants.map(({ name }) => name),
        );
  }

  /** @param {Grant} grant */
  grantRow(grant) {
    const askToDelete = () => askToDeleteGrant(grant);
    return [
      grant.name,
      html`${claimsView(grant)}<small>${grant.provider}</small>${grant.too_wide ? html`<small class="problem">${t('grant_too_wide')}</small>` : nothing}`,
      scopeText(grant),
      html`${permissionsText(grant)} <small>${limitsText(grant)}</small>`,
      duration(grant.key_lifetime),
      mayDeleteGrants()
        ? html`<button class="quiet small bad" aria-label="${t('delete')}: ${grant.name}" @click=${askToDelete}>${t('delete')}</button>`
        : nothing,
    ];
  }
}
