// The page at which a person who has signed in confirms `spg99 login --sso`.

import { html, nothing } from 'lit-html';
import { post, remove, serverTime } from '../api/api.js';
import { holder, onlyConfirms, platform } from '../api/rights.js';
import { moment } from '../ui/format.js';
import { attempt, byKey, copyButton, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { rightsText } from './key-rights.js';
import { goToProvider } from './sign-in.js';

export class ConfirmLoginPage {
  /** @param {string} [challenge] the hash of the command's secret; without it, the page shows the command */
  constructor(challenge) {
    this.challenge = challenge;
    /** @type {{code: string, expires_at: string} | undefined} */
    this.issued = undefined;
  }

  open() {}

  close() {}

  title() {
    return t('confirm_login');
  }

  async confirm() {
    this.issued = await post('/console/login-codes', { challenge: this.challenge });
    update();
    requestAnimationFrame(() => /** @type {HTMLElement | null} */ (document.querySelector('.confirm .copy'))?.focus());
  }

  /** @param {string} provider */
  async signInAgain(provider) {
    await remove('/console/session');
    await goToProvider(provider);
  }

  view() {
    return html`<header class="title"><h1>${t('confirm_login')}</h1></header>
      <section class="card confirm">${holder().person ? this.personView() : this.keyView()}</section>`;
  }

  personView() {
    const key = holder();
    return html`<dl class="facts">
        <dt>${t('person')}</dt><dd>${key.person}</dd>
        <dt>${t('grant')}</dt><dd>${key.name} <small>${rightsText(key)}</small></dd>
      </dl>
      ${this.challenge ? this.codeView() : commandView()}`;
  }

  codeView() {
    const issued = this.issued && Date.parse(this.issued.expires_at) > serverTime() ? this.issued : undefined;
    return html`<p class="warning">${t('confirm_warning')}</p>
      ${
        issued
          ? html`<p role="status">${t('confirm_paste', { moment: moment(issued.expires_at) })}</p>
            <div class="code"><pre tabindex="0">${issued.code}</pre>${copyButton(issued.code)}</div>`
          : html`<div class="chips"><button class="primary" @click=${() => attempt(() => this.confirm())}>${t('confirm_show')}</button></div>`
      }
      <p class="hint">${t('confirm_other_grant')}</p>`;
  }

  keyView() {
    const buttonView = (/** @type {{name: string}} */ { name }) =>
      html`<button class="primary" @click=${() => attempt(() => this.signInAgain(name))}>${t('sign_in_with', { name })}</button>`;
    const { providers } = platform;
    return html`<p>${t(providers.length > 0 ? 'confirm_needs_person' : 'no_providers')}</p>
      ${providers.length > 0 ? html`<div class="chips">${byKey(providers, ({ name }) => name, buttonView)}</div>` : nothing}`;
  }
}

function commandView() {
  const command = `spg99 login ${location.origin} --sso`;
  return html`<p>${t(onlyConfirms() ? 'grant_for_commands' : 'confirm_run')}</p>
    <div class="code"><pre tabindex="0">${command}</pre>${copyButton(command)}</div>`;
}
