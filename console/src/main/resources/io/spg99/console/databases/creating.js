// The dialog that creates a database.

import { html, nothing } from 'lit-html';
import { TenantChoice } from '../access/tenant-choice.js';
import { ApiError, addressOf, get, post, put } from '../api/api.js';
import { NAME } from '../api/names.js';
import { holder, may } from '../api/rights.js';
import { PROFILES, profileText } from '../ui/profiles.js';
import { ask, Refusal, say } from '../ui/ui.js';
import { offeredVersions, versionOf, versionView } from '../ui/versions.js';
import { t } from '../ui/words.js';
import '../access/words-access.js';

/** Suggestions only. The server accepts any locale that ICU knows. */
const LOCALES = ['C.UTF-8', 'und', 'en-US', 'de-DE', 'es-ES', 'fr-FR', 'ru-RU'];

/** @param {string} tenant */
function isMissing(tenant) {
  return get(`/v2/tenants/${encodeURIComponent(tenant)}`).then(
    () => false,
    (error) => (error instanceof ApiError && error.status === 404) || Promise.reject(error),
  );
}

/** Asks for a new database of an existing or a new tenant, and opens its page. */
export async function askToCreate() {
  const tenants = new TenantChoice();
  const [{ postgres_version: usual = 0, postgres_versions: versions = [] }] = await Promise.all([offeredVersions(), tenants.open()]);
  const others = versions.filter((version) => version !== usual);
  const one = tenants.value?.total === 1 ? tenants.value.names[0] : '';
  /** The typed tenant, once it is known not to exist. */
  let missing = '';
  ask({
    title: t('create_database'),
    action: t('create'),
    loader: tenants,
    view: () => html`${tenants.fieldView({ value: one, hint: may('can_create_tenant') ? t('new_tenant_hint') : '', autofocus: !one })}
      ${missing ? html`<label class="check"><input type="checkbox" name="new_tenant" value=${missing} />${t('new_tenant_wanted', { name: missing })}</label>` : nothing}
      <label
        >${t('name')}<input name="name" required pattern=${NAME} autocomplete="off" spellcheck="false" ?autofocus=${!!one} />
        <small>${t('name_rule')}</small></label
      >
      <label>${t('profile')}<select name="size">${PROFILES.map((profile) => html`<option value=${profile}>${profileText(profile)}</option>`)}</select></label>
      ${versionView(versions.includes(usual) ? String(usual) : '', others)}
      <label
        >${t('locale')}<input name="locale" list="locales"  autocomplete="off" spellcheck="false" />
        <small>${t('new_locale_hint')}</small></label
      >
      <datalist id="locales">${LOCALES.map((locale) => html`<option value=${locale}></option>`)}</datalist>`,
    work: async (form) => {
      const tenant = String(form.get('tenant'));
      const name = String(form.get('name'));
      if (holder().scope !== 'tenant' && may('can_create_tenant') && !tenants.value?.names.includes(tenant) && (await isMissing(tenant))) {
        if (form.get('new_tenant') !== tenant) {
          missing = tenant;
          throw new Refusal(t('tenant_missing', { name: tenant }));
        }
        await put(`/v2/tenants/${encodeURIComponent(tenant)}`);
      }
      const locale = String(form.get('locale')).trim() || undefined;
      await post(`/v2/tenants/${encodeURIComponent(tenant)}/dbs`, { name, size: form.get('size'), locale, postgres_version: versionOf(form) });
      say(t('created_database', { name }));
      location.hash = addressOf({ tenant, name });
    },
  });
}
