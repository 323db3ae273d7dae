// The dialogs for a temporary login and for a branch's new password, and the list of a database's temporary logins.

import { html, nothing } from 'lit-html';
import { get, pathOf, post, remove } from '../api/api.js';
import { holder, isOwner, mayRunSql } from '../api/rights.js';
import { ago, duration, moment } from '../ui/format.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, listView, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { sqlText } from './key-rights.js';
import './words-access.js';

/** @typedef {{id: string, user: string, sql: string, key_name: string, person?: string | null, expires_at: string}} Login */

const LIFETIMES = ['1h', '8h', '1d', '7d', '30d'];

/** A login ends without an event. */
const REFRESH_MS = 5000;

const HEADINGS = ['login_holder', 'sql_access', 'expires', 'actions'];

/** @param {string} path of the database @param {(login: Login & {password: string}) => void} created */
export function askForLogin(path, created) {
  const keyEnd = holder().expires_at;
  ask({
    title: t('temporary_login'),
    action: t('create'),
    view: () => html`<p>${t('temporary_login_hint')}</p>
      <label
        >${t('login_lifetime')}<select name="expires_in" autofocus>${LIFETIMES.map((time) => html`<option value=${time}>${duration(time)}</option>`)}</select>
        <small>${keyEnd ? t('login_at_most', { moment: moment(keyEnd) }) : nothing}</small></label
      >
      ${isOwner() ? html`<label class="check"><input type="checkbox" name="read_only" />${t('sql_access_read')}</label>` : nothing}`,
    work: async (form) => created(await post(`${path}/logins`, { expires_in: form.get('expires_in'), sql: form.has('read_only') ? 'read' : undefined })),
  });
}

/** @param {import('../api/types.js').Database} branch @param {(credentials: import('../api/types.js').DatabaseCredentials) => void} rotated */
export function askToRotate(branch, rotated) {
  ask({
    title: t('rotate_question', branch),
    action: t('rotate'),
    dangerous: true,
    view: () => html`<p>${t('rotate_hint')}</p>`,
    work: async () => {
      rotated(await post(`${pathOf(branch)}/credentials/rotate`));
      say(t('rotated', branch));
    },
  });
}

export class LoginList {
  /** @param {string} path of the database */
  constructor(path) {
    this.path = `${path}/logins`;
    /** @type {PagedList<{items: Login[], total: number}>} */
    this.list = new PagedList((page) => get(`${this.path}?${page}`), { everyMs: () => REFRESH_MS });
  }

  open() {
    if (mayRunSql()) {
      this.list.open();
    }
  }

  close() {
    this.list.close();
  }

  view() {
    if (!this.list.value?.total && !this.list.problem) {
      return nothing;
    }
    /** @param {Login[]} logins */
    const loginsView = (logins) =>
      listView(
        HEADINGS,
        logins.map((login) => this.row(login)),
        logins.map(({ id }) => id),
      );
    return html`<section class="access logins"><h2>${t('temporary_logins')}</h2>${this.list.view(({ items }) => loginsView(items))}</section>`;
  }

  /** @param {Login} login */
  row(login) {
    return [
      html`${login.person ?? login.key_name} <small><code>${login.user}</code></small>`,
      sqlText(login.sql),
      html`<time datetime=${login.expires_at} title=${ago(login.expires_at)}>${moment(login.expires_at)}</time>`,
      html`<button class="quiet small bad" aria-label="${t('revoke')}: ${login.user}" @click=${() => this.askToRevoke(login)}>${t('revoke')}</button>`,
    ];
  }

  /** @param {Login} login */
  askToRevoke({ id, user }) {
    ask({
      title: t('revoke_key', { name: user }),
      action: t('revoke'),
      dangerous: true,
      view: () => html`<p>${t('revoke_login_hint')}</p>`,
      work: async () => {
        await remove(`${this.path}/${id}`);
        say(t('revoked', { name: user }));
      },
    });
  }
}
