// The tab Roles: who can log in to a database, with which password and which connection string.

import { html, nothing } from 'lit-html';
import { get, pathOf } from './api.js';
import { access, libpq } from './connect.js';
import { count } from './format.js';
import { newPassword, PASSWORD, verifierOf } from './scram.js';
import { administer, checkName, readCatalog, wakeView } from './session.js';
import { quoted } from './statements.js';
import { ask, copyButton, failedView, listView, Refusal, update } from './ui.js';
import { t } from './words.js';

/** @typedef {{name: string, canLogin: boolean, isOwner: boolean, mayChange: boolean, memberOf: string[]}} Role */

const MAX_LISTED = 1000;

const ROLES = `SELECT r.rolname AS name, r.rolcanlogin AS "canLogin", r.rolname = session_user AS "isOwner",
    pg_has_role(r.oid, 'MEMBER WITH ADMIN OPTION') AS "mayChange",
    (SELECT coalesce(json_agg(DISTINCT pg_get_userbyid(m.roleid)), '[]') FROM pg_auth_members m WHERE m.member = r.oid AND r.rolname <> session_user) AS "memberOf"
  FROM pg_roles r WHERE r.rolname !~ '^(pg|spg99)_' AND NOT r.rolsuper ORDER BY 3 DESC, 1 LIMIT ${MAX_LISTED}`;

/** The predefined roles that a new role gets. @type {Record<string, string[]>} */
const RIGHTS = { role_read: ['pg_read_all_data'], role_write: ['pg_read_all_data', 'pg_write_all_data'], role_none: [] };

/**
 * ALTER ROLE takes no parameters, and statistics and logs keep the text of a statement. So the verifier travels as the
 * parameter of a setting that ends with the transaction.
 *
 * @param {string} role
 * @param {string} password
 * @returns {Promise<import('./types.js').Statement[]>}
 */
async function setPassword(role, password) {
  if (!crypto.subtle) {
    throw new Refusal(t('role_needs_https'));
  }
  return [
    { query: `SELECT FROM set_config('console.role', $1, true) AS a, set_config('console.verifier', $2, true) AS b`, params: [role, await verifierOf(password)] },
    { query: `DO $$ BEGIN EXECUTE format('ALTER ROLE %I PASSWORD %L', current_setting('console.role'), current_setting('console.verifier')); END $$` },
  ];
}

/** @param {string} password that is offered */
function passwordView(password) {
  return html`<label
    >${t('password')}<input name="password" required pattern=${PASSWORD} value=${password} autocomplete="off" spellcheck="false" />
    <small>${t('role_password_hint')}</small></label
  >`;
}

export class RolesPage {
  /**
   * @param {string} tenant
   * @param {string} name
   */
  constructor(tenant, name) {
    this.path = pathOf({ tenant, name });
    this.name = name;
    /** @type {{roles: Role[], owner: import('./connect.js').Access} | undefined} */
    this.found = undefined;
    /** @type {unknown} */
    this.problem = undefined;
  }

  async open() {
    try {
      const [[roles], credentials] = await Promise.all([
        readCatalog(this.path, [{ query: ROLES }]),
        get(`${this.path}/credentials`),
      ]);
      this.found = { roles, owner: access(credentials, this.name, false) };
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    update();
  }

  close() {}

  askToCreate() {
    const offered = newPassword();
    ask({
      title: t('role_create'),
      action: t('create'),
      view: () => html`<label>${t('name')}<input name="name" required autofocus autocomplete="off" spellcheck="false" /></label>
        ${passwordView(offered)}
        <label>${t('role_rights')}<select name="rights">${Object.keys(RIGHTS).map((one) => html`<option value=${one}>${t(one)}</option>`)}</select></label>`,
      work: async (form) => {
        const [name, password, rights] = ['name', 'password', 'rights'].map((field) => String(form.get(field)));
        checkName(name);
        const grants = RIGHTS[rights].map((role) => ({ query: `GRANT ${role} TO ${quoted(name)}` }));
        await administer(this.path, [{ query: `CREATE ROLE ${quoted(name)} LOGIN` }, ...grants, ...(await setPassword(name, password))]);
        this.open();
        this.showDsn(name, password);
      },
    });
  }

  /** @param {string} name of a role */
  askForPassword(name) {
    const offered = newPassword();
    ask({
      title: t('rotate_question', { name }),
      action: t('save'),
      view: () => html`<p>${t('rotate_hint')}</p>${passwordView(offered)}`,
      work: async (form) => {
        const password = String(form.get('password'));
        await administer(this.path, await setPassword(name, password));
        this.showDsn(name, password);
      },
    });
  }

  /** @param {string} name of a role @param {string} [password] known only just after it was set */
  showDsn(name, password) {
    const owner = this.found?.owner;
    if (owner) {
      const isOwner = name === owner.user;
      const dsn = libpq(isOwner ? owner : { ...owner, user: `${name}.${owner.user}`, password: password ?? 'PASSWORD' });
      ask({
        title: t('role_dsn_of', { name }),
        view: () => html`<div class="code"><pre tabindex="0">${dsn.replace(owner.password, '••••••••')}</pre>${copyButton(dsn)}</div>
          <p>${t(isOwner ? 'role_dsn_owner' : password ? 'role_dsn_once' : 'role_dsn_fill')}</p>`,
      });
    }
  }

  view() {
    if (this.problem) {
      return failedView(this.problem, () => this.open());
    }
    if (!this.found) {
      return wakeView(true);
    }
    const { roles } = this.found;
    const rows = roles.map((role) => [
      html`${role.name} ${role.isOwner ? html`<small class="tag">${t('role_owner')}</small>` : nothing}`,
      t(role.canLogin ? 'yes' : 'no'),
      role.memberOf.join(', '),
      role.canLogin ? this.actionsView(role) : '',
    ]);
    return html`<div class="row">${wakeView(false)}<button class="primary" @click=${() => this.askToCreate()}>${t('role_create')}</button></div>
      ${listView(['name', 'role_login', 'role_member_of', 'actions'], rows)}
      ${roles.length === MAX_LISTED ? html`<p class="hint">${t('roles_cut', { count: count(MAX_LISTED) })}</p>` : nothing}`;
  }

  /** @param {Role} role */
  actionsView({ name, isOwner, mayChange }) {
    /** @param {string} word @param {() => void} action */
    const button = (word, action) => html`<button class="quiet small" aria-label="${t(word)}: ${name}" @click=${action}>${t(word)}</button>`;
    return html`${mayChange && !isOwner ? button('rotate', () => this.askForPassword(name)) : nothing} ${button('role_dsn', () => this.showDsn(name))}`;
  }
}
