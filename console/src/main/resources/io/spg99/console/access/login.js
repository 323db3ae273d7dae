// The page that is shown while nobody is logged in.

import { html, nothing } from 'lit-html';
import { ApiError, post } from '../api/api.js';
import { platform } from '../api/rights.js';
import { byKey, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { goToProvider, signInProblem } from './sign-in.js';

export class LoginPage {
  /**
   * @param {() => Promise<void>} begin is called when the browser has a session
   * @param {string} problem why it has none
   */
  constructor(begin, problem) {
    this.begin = begin;
    this.problem = problem;
    this.awaitsProvider = false;
  }

  open() {}

  close() {}

  /** @param {SubmitEvent} event */
  async logIn(event) {
    event.preventDefault();
    const key = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('key')).trim();
    try {
      await post('/console/session', { key });
      await this.begin();
    } catch (error) {
      this.problem = error instanceof ApiError && [400, 401].includes(error.status) ? t('login_wrong') : why(error);
      update();
    }
  }

  /** @param {string} provider */
  async signIn(provider) {
    this.problem = '';
    this.awaitsProvider = true;
    update();
    this.problem = await goToProvider(provider).then(() => '', signInProblem);
    this.awaitsProvider = false;
    update();
  }

  view() {
    const { providers } = platform;
    const offersSignIn = providers.length > 0;
    const problemView = this.problem ? html`<p class="problem" role="alert">${this.problem}</p>` : nothing;
    /** @param {{name: string}} provider @param {number} index */
    const providerView = ({ name }, index) =>
      html`<button type="button" class="primary" ?autofocus=${index === 0} @click=${() => this.signIn(name)}>${t('sign_in_with', { name })}</button>`;
    return html`<form @submit=${(/** @type {SubmitEvent} */ event) => this.logIn(event)}>
      <img src="/console/icon.svg" alt="" width="44" height="44" />
      <h1>SPG99</h1>
      ${this.awaitsProvider ? html`<p role="status">${t('awaiting_provider')}</p>` : nothing}
      ${offersSignIn ? html`${problemView} ${byKey(providers, ({ name }) => name, providerView)}<p class="or">${t('or_key')}</p>` : nothing}
      <label>${t('api_key')}<input name="key" type="password" required autocomplete="current-password" ?autofocus=${!offersSignIn} /></label>
      ${offersSignIn ? nothing : problemView}
      <button class=${offersSignIn ? 'quiet' : 'primary'}>${t('login')}</button>
      ${offersSignIn ? nothing : html`<p class="hint">${t('login_hint')}</p>`}
    </form>`;
  }
}
