// The tab Roles: who can log in to a database, with which password and which connection string.

import { html, nothing } from 'lit-html';
import { get, pathOf } from '../api/api.js';
import { access, certificateNote, plainUrl } from './connect.js';
import { unlessLeft } from '../ui/confirming.js';
import { count } from '../ui/format.js';
import { mayWrite } from '../api/rights.js';
import { newPassword, PASSWORD, verifierOf } from './scram.js';
import { administer, checkName, readCatalog, wakeView } from '../data/session.js';
import { ownStatement, quoted } from '../data/statements.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, attempt, copyButton, listView, loadedView, Refusal, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-access.js';
import './words-roles.js';

/** @typedef {{name: string, canLogin: boolean, isOwner: boolean, mayChange: boolean, memberOf: string[]}} Role */
/** @typedef {{shared_roles: string[], shared: boolean, other_databases: string[], other_database_count: number, drop_is_shared: boolean}} Sharing */
/** @typedef {{roles: Role[], total: number, ownerName: string, shared: Set<string>, owner: import('./connect.js').Access}} Found */

const LISTED = `FROM pg_roles r WHERE r.rolname !~ '^(pg|spg99)_' AND NOT r.rolsuper`;

const ROLES = `SELECT r.rolname AS name, r.rolcanlogin AS "canLogin", r.rolname = session_user AS "isOwner",
    pg_has_role(r.oid, 'MEMBER WITH ADMIN OPTION') AS "mayChange",
    (SELECT coalesce(json_agg(DISTINCT pg_get_userbyid(m.roleid)), '[]') FROM pg_auth_members m WHERE m.member = r.oid AND r.rolname <> session_user) AS "memberOf"
  ${LISTED} ORDER BY 3 DESC, 1 LIMIT $1::int OFFSET $2::int`;

/** The user of a temporary login is not the owner's name. */
const SUMMARY = `SELECT count(*)::int AS total, session_user::text AS "ownerName" ${LISTED}`;

/** What a role owns in this database, and how many policies name it. */
const HOLDINGS = `SELECT count(*) FILTER (WHERE deptype = 'o')::int AS objects, count(*) FILTER (WHERE deptype = 'r')::int AS policies
  FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = (SELECT oid FROM pg_roles WHERE rolname = $1)
    AND (SELECT oid FROM pg_database WHERE datname = current_database()) = CASE classid WHEN 'pg_database'::regclass THEN objid ELSE dbid END`;

/** The predefined roles that a new role gets. @type {Record<string, string[]>} */
const RIGHTS = { role_read: ['pg_read_all_data'], role_write: ['pg_read_all_data', 'pg_write_all_data'], role_none: [] };

/**
 * ALTER ROLE takes no parameters, and statistics and logs keep the text of a statement. So the verifier travels as the
 * parameter of a setting that ends with the transaction.
 *
 * @param {string} role
 * @param {string} password
 * @returns {Promise<import('../api/types.js').Statement[]>}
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

/** Names the other databases in which a change applies. @param {string} word @param {Sharing} sharing */
function sharingView(word, { shared, other_databases: names, other_database_count: total }) {
  if (!shared) {
    return nothing;
  }
  const rest = total > names.length ? ` ${t('role_more_databases', { count: count(total - names.length) })}` : '';
  return html`<p class="shared"><b>${total > 0 ? t(word, { names: names.join(', ') + rest }) : t('role_shared_alone')}</b></p>`;
}

export class RolesPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.path = pathOf(host);
    this.name = host.name;
    this.list = new PagedList((page) => this.read(page), { onlyAfter: /\/sql$/ });
  }

  open() {
    this.list.open();
  }

  close() {
    this.list.close();
  }

  /** @param {URLSearchParams} page @returns {Promise<Found>} */
  async read(page) {
    const [[roles, [summary]], credentials, sharing] = await Promise.all([
      readCatalog(this.path, [{ query: ROLES, params: [page.get('limit'), page.get('offset')] }, { query: SUMMARY }]),
      get(`${this.path}/credentials`),
      this.sharingOf(),
    ]);
    return { roles, ...summary, shared: new Set(sharing.shared_roles), owner: access(credentials, this.name, false) };
  }

  /** @param {import('../api/types.js').Statement[]} statements */
  change(statements) {
    return administer(this.path, statements.map((statement) => ({ ...statement, query: ownStatement(statement.query) })));
  }

  /** @param {string} [role] without one, a new role is meant @returns {Promise<Sharing>} */
  sharingOf(role) {
    return get(`${this.path}/role-sharing${role === undefined ? '' : `?${new URLSearchParams({ role })}`}`);
  }

  async askToCreate() {
    const sharing = await unlessLeft(this.sharingOf());
    const offered = newPassword();
    ask({
      title: t('role_create'),
      action: t('create'),
      view: () => html`<label>${t('name')}<input name="name" required autofocus autocomplete="off" spellcheck="false" /></label>
        ${passwordView(offered)}
        <label>${t('role_rights')}<select name="rights">${Object.keys(RIGHTS).map((one) => html`<option value=${one}>${t(one)}</option>`)}</select><small>${t('role_policies_hint')}</small></label>
        ${sharingView('role_shared_new', sharing)}`,
      work: async (form) => {
        const [name, password, rights] = ['name', 'password', 'rights'].map((field) => String(form.get(field)));
        checkName(name);
        const grants = RIGHTS[rights].map((role) => ({ query: `GRANT ${role} TO ${quoted(name)}` }));
        await this.change([{ query: `CREATE ROLE ${quoted(name)} LOGIN` }, ...grants, ...(await setPassword(name, password))]);
        this.showDsn(name, password);
      },
    });
  }

  /** @param {string} name of a role */
  async askForPassword(name) {
    const sharing = await unlessLeft(this.sharingOf(name));
    const offered = newPassword();
    ask({
      title: t('rotate_question', { name }),
      action: t('save'),
      view: () => html`<p>${t('rotate_hint')}</p>${sharingView('role_shared_change', sharing)}${passwordView(offered)}`,
      work: async (form) => {
        const password = String(form.get('password'));
        await this.change(await setPassword(name, password));
        this.showDsn(name, password);
      },
    });
  }

  /** @param {Role} role */
  async askToSwitchLogin({ name, canLogin }) {
    const sharing = await unlessLeft(this.sharingOf(name));
    const word = canLogin ? 'role_lock' : 'role_unlock';
    ask({
      title: t(`${word}_title`, { name }),
      action: t(word),
      dangerous: canLogin,
      view: () => html`<p>${t(`${word}_hint`)}</p>${sharingView('role_shared_change', sharing)}`,
      work: async () => {
        await this.change([{ query: `ALTER ROLE ${quoted(name)} ${canLogin ? 'NOLOGIN' : 'LOGIN'}` }]);
        say(t(`${word}_done`, { name }));
      },
    });
  }

  /** The role's objects pass to the tenant's user, so no data is dropped. @param {string} name of a role */
  async askToDrop(name) {
    const [sharing, [[{ objects, policies }]]] = await unlessLeft(Promise.all([this.sharingOf(name), readCatalog(this.path, [{ query: HOLDINGS, params: [name] }])]));
    const role = quoted(name);
    // Only a role with the rights of the other one may take over its objects.
    const statements = [`GRANT ${role} TO CURRENT_USER WITH INHERIT TRUE`, `REASSIGN OWNED BY ${role} TO CURRENT_USER`, `DROP OWNED BY ${role}`, `DROP ROLE ${role}`];
    ask({
      title: t('role_drop_title', { name }),
      action: t('role_drop'),
      dangerous: true,
      view: () => html`<p>${t('role_drop_hint')}</p>
        ${objects > 0 ? html`<p>${t('role_drop_objects', { count: count(objects) })}</p>` : nothing}
        ${policies > 0 ? html`<p>${t('role_drop_policies', { count: count(policies) })}</p>` : nothing}
        ${sharingView(sharing.drop_is_shared ? 'role_shared_drop' : 'role_shared_stays', sharing)}`,
      work: async () => {
        await this.change(statements.map((query) => ({ query })));
        say(t('role_drop_done', { name }));
      },
    });
  }

  /** @param {string} name of a role @param {string} [password] known only just after it was set */
  showDsn(name, password) {
    const { owner, ownerName } = this.list.answer ?? {};
    if (owner) {
      const isOwner = name === ownerName;
      const dsn = plainUrl(isOwner ? owner : { ...owner, user: `${name}.${ownerName}`, password: password ?? 'PASSWORD' });
      ask({
        title: t('role_dsn_of', { name }),
        view: () => html`<div class="code"><pre tabindex="0">${dsn.replace(owner.password, '••••••••')}</pre>${copyButton(dsn)}</div>
          <p>${t(isOwner ? 'role_dsn_owner' : password ? 'role_dsn_once' : 'role_dsn_fill')}</p><p class="hint">${certificateNote(owner)}</p>`,
      });
    }
  }

  view() {
    return loadedView(this.list, (found) => this.rolesView(found), () => wakeView(true));
  }

  /** @param {Found & {offset: number}} found */
  rolesView(found) {
    const { roles, shared } = found;
    const rows = roles.map((role) => [
      html`${role.name} ${role.isOwner ? html`<small class="tag">${t('role_owner')}</small>` : nothing}
        ${shared.has(role.name) ? html`<small class="tag">${t('role_shared')}</small>` : nothing}`,
      t(role.canLogin ? 'yes' : 'no'),
      role.memberOf.join(', '),
      this.actionsView(role),
    ]);
    const create = html`<button class="primary" @click=${() => attempt(() => this.askToCreate())}>${t('role_create')}</button>`;
    return html`<div class="row">${wakeView(false)}${mayWrite() ? create : nothing}</div>
      <div class="roles">${listView(['name', 'role_login', 'role_member_of', 'actions'], rows, roles.map(({ name }) => name))}</div>
      ${this.list.pagesView(found)}`;
  }

  /** @param {Role} role */
  actionsView(role) {
    const { name, canLogin } = role;
    /** @param {string} word @param {() => Promise<void>} action @param {string} [style] */
    const button = (word, action, style = '') =>
      html`<button class="quiet small ${style}" aria-label="${t(word)}: ${name}" @click=${() => attempt(action)}>${t(word)}</button>`;
    const mayChange = role.mayChange && !role.isOwner && mayWrite();
    return html`${canLogin ? button('role_dsn', async () => this.showDsn(name)) : nothing}
      ${canLogin && mayChange ? button('rotate', () => this.askForPassword(name)) : nothing}
      ${mayChange ? button(canLogin ? 'role_lock' : 'role_unlock', () => this.askToSwitchLogin(role)) : nothing}
      ${mayChange ? button('role_drop', () => this.askToDrop(name), 'bad') : nothing}`;
  }
}
