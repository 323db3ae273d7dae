// The card Connect on a database's overview.

import { html, nothing } from 'lit-html';
import { access, CA_FILE, CLIENTS } from '../access/connect.js';
import { get, pathOf, serverTime } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { DAY } from '../api/local-time.js';
import { may, mayRunSql } from '../api/rights.js';
import { moment } from '../ui/format.js';
import { attempt, copyButton, loadedView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */

const LEAST_PAUSE_MS = 5000;

/**
 * Each read is audited, and may create a temporary login. So only a new password or the end of that login repeats it.
 *
 * @param {{tenant: string, name: string}} database
 * @returns {Loader<import('../api/types.js').DatabaseCredentials | null>} has null if the key may not run SQL
 */
export function credentialsLoader(database) {
  return new Loader(async () => (mayRunSql() ? get(`${pathOf(database)}/credentials`) : null), {
    everyMs: (found) => (found?.login ? Math.min(Math.max(Date.parse(found.login.expires_at) - serverTime(), LEAST_PAUSE_MS), DAY) : Infinity),
    concerns: ({ tenant, name, operation }) => operation?.startsWith('rotate') && tenant === database.tenant && (!name || name === database.name),
    onlyAfter: /\/rotate$/,
  });
}

export class ConnectCard {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.path = pathOf(host);
    this.credentials = credentialsLoader(host);
    this.client = 'psql';
    this.verified = false;
    this.shown = false;
  }

  open() {
    this.credentials.open();
  }

  close() {
    this.credentials.close();
  }

  /** @param {Database} database */
  view(database) {
    const noAccess = html`<section class="card"><h2>${t('connect')}</h2><p>${t('no_credentials')}</p></section>`;
    return loadedView(
      this.credentials,
      (credentials) => (credentials ? this.cardView(database, credentials) : noAccess),
      () => nothing,
    );
  }

  /** @param {Database} database @param {import('../api/types.js').DatabaseCredentials} credentials */
  cardView(database, credentials) {
    /** @type {Record<string, (access: import('../access/connect.js').Access) => string>} */
    const clients = CLIENTS;
    const text = clients[this.client](access(credentials, database.name, this.verified));
    const shown = this.shown ? text : text.replaceAll(credentials.pg_password, '••••••••');
    const { login } = credentials;
    /** @param {Partial<ConnectCard>} change */
    const set = (change) => () => {
      Object.assign(this, change);
      update();
    };
    return html`<section class="card connect">
      <h2>${t('connect')}</h2>
      <div class="chips" role="group" aria-label=${t('connect')}>
        ${Object.keys(CLIENTS).map((client) => html`<button class="chip" aria-pressed=${client === this.client} @click=${set({ client })}>${client}</button>`)}
      </div>
      <div class="code"><pre tabindex="0">${shown}</pre>${copyButton(text)}</div>
      <div class="row">
        <label class="check"><input type="checkbox" .checked=${this.verified} @change=${set({ verified: !this.verified })} />${t('verify_ca')}</label>
        <span>
          <button class="quiet small" @click=${() => attempt(() => this.askForLogin(credentials))}>${t('temporary_login')}</button>
          <button class="quiet small" @click=${set({ shown: !this.shown })}>${t(this.shown ? 'hide_password' : 'show_password')}</button>
        </span>
      </div>
      ${login ? html`<p class="hint ends" role="status">${t(login.sql === 'read' ? 'reader_ends' : 'login_ends', { moment: moment(login.expires_at) })}</p>` : nothing}
      ${this.verified && credentials.ca_certificate ? html`<p class="hint">${t('verify_hint')} <a href="/v2/ca.crt" download=${CA_FILE}>${t('download_ca')}</a></p>` : nothing}
      ${
        database.parent && !login
          ? html`<div class="row">
            <span class="hint">${t('branch_password')}</span>
            ${may('can_create_db') ? html`<button class="quiet small" @click=${() => attempt(() => this.askToRotate(database))}>${t('rotate')}</button>` : nothing}
          </div>`
          : nothing
      }
    </section>`;
  }

  /** @param {import('../api/types.js').DatabaseCredentials} credentials */
  async askForLogin(credentials) {
    (await import('../access/logins.js')).askForLogin(this.path, (login) =>
      this.credentials.show({ ...credentials, pg_user: login.user, pg_password: login.password, login }),
    );
  }

  /** @param {Database} database a branch */
  async askToRotate(database) {
    (await import('../access/logins.js')).askToRotate(database, (credentials) => this.credentials.show(credentials));
  }
}
