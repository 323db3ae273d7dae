// The card Connect on a database's overview.

import { html, nothing } from 'lit-html';
import { access, CA_FILE, CLIENTS } from '../access/connect.js';
import { get, pathOf, post, serverTime } from '../api/api.js';
import { may, mayRunSql } from '../api/rights.js';
import { moment } from '../ui/format.js';
import { ask, attempt, copyButton, say, update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */

export class ConnectCard {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.path = pathOf(host);
    /** @type {import('../api/types.js').DatabaseCredentials | undefined} */
    this.credentials = undefined;
    this.client = 'psql';
    this.verified = false;
    this.shown = false;
  }

  async load() {
    if (mayRunSql()) {
      // After a failure, the page says that there is no such database.
      this.credentials = await get(`${this.path}/credentials`).catch(() => undefined);
      update();
    }
  }

  /** A login that has ended makes room for what the key gets without asking. */
  refresh() {
    if (Date.parse(this.credentials?.login?.expires_at ?? '') < serverTime()) {
      this.load();
    }
  }

  /** @param {Database} database */
  view(database) {
    if (!this.credentials) {
      return mayRunSql() ? nothing : html`<section class="card"><h2>${t('connect')}</h2><p>${t('no_credentials')}</p></section>`;
    }
    /** @type {Record<string, (access: import('../access/connect.js').Access) => string>} */
    const clients = CLIENTS;
    const text = clients[this.client](access(this.credentials, database.name, this.verified));
    const shown = this.shown ? text : text.replaceAll(this.credentials.pg_password, '••••••••');
    const { login } = this.credentials;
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
          <button class="quiet small" @click=${() => attempt(() => this.askForLogin())}>${t('temporary_login')}</button>
          <button class="quiet small" @click=${set({ shown: !this.shown })}>${t(this.shown ? 'hide_password' : 'show_password')}</button>
        </span>
      </div>
      ${login ? html`<p class="hint ends" role="status">${t(login.sql === 'read' ? 'reader_ends' : 'login_ends', { moment: moment(login.expires_at) })}</p>` : nothing}
      ${this.verified && this.credentials.ca_certificate ? html`<p class="hint">${t('verify_hint')} <a href="/v2/ca.crt" download=${CA_FILE}>${t('download_ca')}</a></p>` : nothing}
      ${
        database.parent && !login
          ? html`<div class="row">
            <span class="hint">${t('branch_password')}</span>
            ${may('can_create_db') ? html`<button class="quiet small" @click=${() => this.askToRotate(database)}>${t('rotate')}</button>` : nothing}
          </div>`
          : nothing
      }
    </section>`;
  }

  async askForLogin() {
    (await import('../access/logins.js')).askForLogin(this.path, (login) => {
      this.credentials &&= { ...this.credentials, pg_user: login.user, pg_password: login.password, login };
      update();
    });
  }

  /** @param {Database} database a branch */
  askToRotate(database) {
    ask({
      title: t('rotate_question', database),
      action: t('rotate'),
      dangerous: true,
      view: () => html`<p>${t('rotate_hint')}</p>`,
      work: async () => {
        this.credentials = await post(`${this.path}/credentials/rotate`);
        say(t('rotated', database));
      },
    });
  }
}
