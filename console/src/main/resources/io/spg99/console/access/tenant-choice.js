// The field in which a dialog asks for a tenant.

import { html, nothing } from 'lit-html';
import { get } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { NAME } from '../api/names.js';
import { count } from '../ui/format.js';
import { PAGE_ROWS } from '../ui/paged-list.js';
import { byKey, valueOf as inputValue, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-access.js';

const WAIT_FOR_TYPING_MS = 150;

/** @extends {Loader<{names: string[], total: number, isAll: boolean}>} */
export class TenantChoice extends Loader {
  typed = '';

  constructor() {
    super(async () => {
      const search = this.typed;
      /** @type {{items: {name: string}[], total: number}} */
      const { items, total } = await get(`/v2/tenants?${new URLSearchParams({ limit: String(PAGE_ROWS), ...(search ? { search } : {}) })}`);
      return { names: items.map(({ name }) => name), total, isAll: !search && total === items.length };
    });
  }

  /** Offers a list if one page has all tenants, and otherwise a text field. @param {boolean} choosesFirst */
  view(choosesFirst) {
    const found = this.answer;
    if (!found && !this.problem && !this.typed) {
      return html`<label>${t('tenant')}<select required aria-busy="true"></select></label>`;
    }
    if (!found?.isAll) {
      return this.fieldView();
    }
    const names = choosesFirst ? found.names : ['', ...found.names];
    const optionView = (/** @type {string} */ name) => html`<option>${name}</option>`;
    return html`<label>${t('tenant')}<select name="tenant" required>${byKey(names, (name) => name, optionView)}</select></label>`;
  }

  /** The field suggests the tenants that match its text. @param {{value?: string, hint?: string, autofocus?: boolean}} [field] */
  fieldView({ value = '', hint = '', autofocus = false } = {}) {
    const { names = [], total = 0 } = this.value ?? {};
    const onInput = (/** @type {Event} */ event) => {
      this.typed = inputValue(event).trim().slice(0, 63);
      this.load(WAIT_FOR_TYPING_MS);
    };
    return html`<label
        >${t('tenant')}<input name="tenant" list="tenants" value=${value} required pattern=${NAME} autocomplete="off" spellcheck="false" ?autofocus=${autofocus} @input=${onInput} />
        <small>${hint} ${total > names.length ? t('tenants_suggested', { shown: count(names.length), total: count(total) }) : nothing}</small>
        ${this.problem ? html`<small class="problem">${why(this.problem)}</small>` : nothing}</label
      >
      <datalist id="tenants">${names.map((name) => html`<option value=${name}></option>`)}</datalist>`;
  }
}
