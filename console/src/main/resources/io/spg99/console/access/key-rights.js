// The rights of a key or a grant: their texts, and the fields that choose them.

import { html, nothing } from 'lit-html';
import { holder, PERMISSIONS } from '../api/rights.js';
import { byKey, valueOf as inputValue } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { TenantChoice } from './tenant-choice.js';
import './words-access.js';

/** @typedef {import('../api/types.js').Rights} Rights */

const ROLE = 'role:';

/** A narrow column breaks an address before its domain, and not inside a word. @param {string} person */
export function personView(person) {
  return person.split(/(?=@)/).map((part) => html`${part}<wbr />`);
}

/** @param {Rights} rights */
export function scopeText(rights) {
  return rights.database ? t('branches_of', rights) : (rights.tenant ?? t(`sc_${rights.scope}`));
}

/** For a limited key, can_create_db says nothing about passwords and SQL. @param {string} permission @param {unknown} isLimited */
function permissionText(permission, isLimited) {
  return t(isLimited && permission === 'can_create_db' ? 'can_create_db_limited' : permission);
}

/** @param {Rights} rights */
export function permissionsText({ database, permissions, sql }) {
  if (database) {
    return t('own_branches');
  }
  if (permissions.length === 0) {
    return t(sql ? 'only_views' : 'only_looks');
  }
  return permissions.length === PERMISSIONS.length ? t('everything') : permissions.map((permission) => permissionText(permission, sql)).join(', ');
}

/** @param {string} sql none, read, owner or role:NAME */
export function sqlText(sql) {
  return sql.startsWith(ROLE) ? t('sql_as_role', { role: sql.slice(ROLE.length) }) : t(`sql_access_${sql}`);
}

/** Is empty for a key without limits. @param {Rights} rights */
export function limitsText({ sql, lasting }) {
  return sql ? [sqlText(sql), ...(lasting ? [t('lasting')] : [])].join(' · ') : '';
}

/** @param {Rights} rights */
export function rightsText(rights) {
  return [scopeText(rights), permissionsText(rights), limitsText(rights)].filter(Boolean).join(' · ');
}

/** A dialog draws itself again after each input, which shows the fields that depend on a choice. */
export class RightsFields {
  /** @param {boolean} isGrant a grant is always limited */
  constructor(isGrant) {
    this.tenant = new TenantChoice();
    this.accesses = isGrant ? ['read', 'owner', 'role', 'none'] : ['', 'read', 'owner', 'role', 'none'];
    this.isGrant = isGrant;
    this.scope = isGrant ? 'tenant' : 'account';
    /** The server limits a key that expires, unless that key is lasting. */
    this.expires = false;
    this.sql = this.accesses[0];
  }

  view() {
    const { scope } = this;
    // A grant admits people whom nobody names one by one, so the form chooses no tenant for it.
    const tenantView = () => this.tenant.view(!this.isGrant);
    const scopes = ['account', 'tenant', 'branches', ...(holder().scope === 'global' ? ['global'] : [])];
    return html`<label
        >${t('scope')}<select name="scope" @input=${(/** @type {Event} */ event) => (this.scope = inputValue(event))}>
          ${scopes.map((word) => html`<option value=${word} ?selected=${word === scope}>${t(`sc_${word}`)}</option>`)}
        </select></label
      >
      ${scope === 'tenant' || scope === 'branches' ? tenantView() : nothing}
      ${
        scope === 'branches'
          ? html`<label>${t('key_parent')}<input name="database" required autocomplete="off" spellcheck="false" /><small>${t('key_parent_hint')}</small></label>`
          : this.permissionsView()
      }
      ${this.sqlView()}`;
  }

  permissionsView() {
    return html`<fieldset>
      <legend>${t('permissions')}</legend>
      ${byKey(
        PERMISSIONS.filter((permission) => this.scope !== 'tenant' || permission !== 'can_create_tenant'),
        (permission) => permission,
        (permission) =>
          html`<label class="check"><input type="checkbox" name="permissions" value=${permission} />${permissionText(permission, this.sql)}</label>`,
      )}
    </fieldset>`;
  }

  sqlView() {
    const { sql } = this;
    return html`<label
        >${t('sql_access')}<select name="sql" @input=${(/** @type {Event} */ event) => (this.sql = inputValue(event))}>
          ${this.accesses.map((word) => html`<option value=${word}>${t(`sql_access_${word || 'unlimited'}`)}</option>`)}
        </select>
        <small>${sql ? t('limited_hint') : this.expires ? t('expiring_hint') : nothing}</small></label
      >
      ${sql === 'role' ? html`<label>${t('sql_role')}<input name="role" required autocomplete="off" spellcheck="false" /></label>` : nothing}
      ${
        sql === 'owner' || (!sql && this.expires)
          ? html`<label class="check"><input type="checkbox" name="lasting" /><span>${t('lasting')}<small>${t('lasting_hint')}</small></span></label>`
          : nothing
      }`;
  }

  /** Returns the fields of the request. JSON leaves the undefined ones out. @param {FormData} form */
  values(form) {
    return {
      scope: this.scope,
      tenant: form.get('tenant') ?? undefined,
      database: form.get('database') ?? undefined,
      permissions: form.getAll('permissions'),
      sql: this.sql === 'role' ? ROLE + form.get('role') : this.sql || undefined,
      lasting: form.has('lasting') || undefined,
    };
  }
}
