// API keys: what each sees and may do.

import { html, nothing } from 'lit-html';
import { get, post, remove, serverTime } from '../api/api.js';
import { ago, moment } from '../ui/format.js';
import { limitsText, permissionsText, personView, RightsFields, scopeText } from './key-rights.js';
import { holder, mayCreateKeys, mayRevokeKeys } from '../api/rights.js';
import { PagedList } from '../ui/paged-list.js';
import { ask, byKey, copyButton, emptyView, say, valueOf as inputValue } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-access.js';

/** @typedef {import('../api/types.js').Key} Key */

const WAIT_FOR_TYPING_MS = 150;

export class KeysPage {
  text = '';
  /** @type {PagedList<{items: Key[], total: number}>} */
  keys = new PagedList((page) => get(`/v2/keys?${page}&${new URLSearchParams({ search: this.text })}`));

  open() {
    this.keys.open();
  }

  close() {
    this.keys.close();
  }

  search() {
    document.querySelector('input')?.focus();
  }

  /** @param {Event} event */
  find(event) {
    this.text = inputValue(event);
    this.keys.turnTo(0, WAIT_FOR_TYPING_MS);
  }

  view() {
    return html`<header class="title">
        <h1>${t('keys')}</h1>
        ${mayCreateKeys() ? html`<button class="primary" @click=${() => this.create()}>${t('create_key')}</button>` : nothing}
      </header>
      <div class="filters">
        <label class="search">
          <input type="search" placeholder=${t('search_keys')} aria-label=${t('search_keys')} maxlength="200" autocomplete="off" spellcheck="false" @input=${(/** @type {Event} */ event) => this.find(event)} />
          <kbd>/</kbd>
        </label>
      </div>
      ${this.keys.view(({ items }) => (items.length > 0 ? this.listView(items) : emptyView(t('no_match'), '')))}`;
  }

  /** @param {Key[]} keys */
  listView(keys) {
    return html`<table class="list">
      <thead>
        <tr>
          <th>${t('name')}</th><th>${t('scope')}</th><th>${t('permissions')}</th>
          <th class="wide">${t('last_used')}</th><th>${t('expires')}</th><th><span class="unseen">${t('actions')}</span></th>
        </tr>
      </thead>
      <tbody>
        ${byKey(keys, ({ id }) => id, (key) => this.rowView(key))}
      </tbody>
    </table>`;
  }

  /** Two keys can have one name, and the logs tell them apart by their IDs. @param {Key} key */
  rowView(key) {
    return html`<tr>
      <td class="name">${key.name} ${key.id === holder().id ? html`<small class="tag">${t('your_key')}</small>` : nothing} <small class="line">${key.id} ${personView(key.person ?? '')}</small></td>
      <td>${scopeText(key)}</td>
      <td data-name=${t('permissions')}>${permissionsText(key)} <small class="line">${limitsText(key)}</small></td>
      <td class="wide" title=${moment(key.last_used_at)}>${ago(key.last_used_at)}</td>
      <td data-name=${t('expires')}>${key.expires_at ? moment(key.expires_at) : '∞'} ${Date.parse(key.expires_at ?? '') <= serverTime() ? html`<small class="tag problem">${t('key_expired')}</small>` : nothing}</td>
      <td class="actions">
        ${mayRevokeKeys() && key.id !== holder().id
          ? html`<button class="quiet small bad" aria-label="${t('revoke')}: ${key.name}" @click=${() => this.revoke(key)}>${t('revoke')}</button>`
          : nothing}
      </td>
    </tr>`;
  }

  create() {
    const rights = new RightsFields(false);
    ask({
      title: t('create_key'),
      action: t('create'),
      loader: rights.tenant,
      view: () => html`<label>${t('name')}<input name="name" required maxlength="200" autocomplete="off" autofocus /><small>${t('key_name_hint')}</small></label>
        ${rights.view()}
        <label>${t('expires')}<input name="expires_at" type="datetime-local" @input=${(/** @type {Event} */ event) => (rights.expires = inputValue(event) !== '')} /><small>${t('expires_hint')}</small></label>`,
      work: async (form) => {
        const until = form.get('expires_at');
        const made = await post('/v2/keys', {
          name: form.get('name'),
          ...rights.values(form),
          expires_at: until ? new Date(String(until)).toISOString() : undefined,
        });
        ask({
          title: t('new_key'),
          view: () => html`<p>${t('new_key_hint')}</p>
            <div class="code"><pre tabindex="0">${made.secret}</pre>${copyButton(made.secret)}</div>`,
        });
      },
    });
  }

  /** @param {Key} key */
  revoke(key) {
    ask({
      title: t('revoke_key', key),
      action: t('revoke'),
      dangerous: true,
      view: () => html`<p>${t('revoke_hint')} ${t(key.database ? 'revoke_branches' : 'revoke_sessions')} ${t('revoke_logins')}</p>`,
      work: async () => {
        await remove(`/v2/keys/${key.id}`);
        say(t('revoked', key));
      },
    });
  }
}
