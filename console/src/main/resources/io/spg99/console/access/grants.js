// The dialogs that create and delete a grant.

import { html } from 'lit-html';
import { get, post, remove } from '../api/api.js';
import { ask, valueOf as inputValue, Refusal, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { RightsFields } from './key-rights.js';
import './words-sign-in.js';

/** @typedef {import('../api/types.js').Grant} Grant */

/** @param {Grant} grant */
export function claimsView({ claims }) {
  return Object.entries(claims).map(([name, value]) => html`<code>${name}=${value}</code>`);
}

/** @param {string} text with one NAME=VALUE on each line */
function claimsIn(text) {
  /** @type {Map<string, string>} */
  const claims = new Map();
  for (const line of text.split('\n').filter((one) => one.trim())) {
    const [name, value] = line.split(/=(.*)/s, 2).map((part) => part.trim());
    if (!name || !value || claims.has(name)) {
      throw new Refusal(t(claims.has(name) ? 'claim_twice' : 'claim_wrong', { line: line.trim(), name }));
    }
    claims.set(name, value);
  }
  return Object.fromEntries(claims);
}

export async function askToCreateGrant() {
  /** @type {{items: {name: string, identifying_claims?: string[]}[]}} */
  const providers = await get('/v2/providers');
  const rights = new RightsFields(true);
  if (providers.items.length === 0) {
    throw new Refusal(t('no_providers'));
  }
  let chosen = providers.items[0].name;
  const ownerHint = () => {
    const forms = providers.items.find(({ name }) => name === chosen)?.identifying_claims;
    return forms ? t('claims_owner_hint', { claims: forms.join(', ') }) : '';
  };
  ask({
    title: t('create_grant'),
    action: t('create'),
    loader: rights.tenant,
    view: () => html`<label>${t('name')}<input name="name" required autocomplete="off" spellcheck="false" autofocus /></label>
      <label
        >${t('provider')}<select name="provider" @input=${(/** @type {Event} */ event) => (chosen = inputValue(event))}>
          ${providers.items.map(({ name }) => html`<option>${name}</option>`)}
        </select></label
      >
      <label
        >${t('claims')}<textarea name="claims" rows="2" required placeholder="groups=developers" spellcheck="false" autocapitalize="off"></textarea
        ><small class="claims">${t('claims_hint')} ${ownerHint()}</small></label
      >
      ${rights.view()}
      <label>${t('key_lifetime')}<input name="key_lifetime" autocomplete="off" spellcheck="false" /><small>${t('key_lifetime_hint')}</small></label>`,
    work: async (form) => {
      const [name, provider, claims, lifetime] = ['name', 'provider', 'claims', 'key_lifetime'].map((field) => String(form.get(field)).trim());
      await post('/v2/grants', { name, provider, claims: claimsIn(claims), key_lifetime: lifetime || undefined, ...rights.values(form) });
      say(t('grant_created', { name }));
    },
  });
}

/** @param {Grant} grant */
export function askToDeleteGrant(grant) {
  ask({
    title: t('delete_grant', grant),
    action: t('delete'),
    dangerous: true,
    view: () => html`<p>${t('delete_grant_hint')}</p>`,
    work: async () => {
      await remove(`/v2/grants/${encodeURIComponent(grant.name)}`);
      say(t('grant_deleted', grant));
    },
  });
}
