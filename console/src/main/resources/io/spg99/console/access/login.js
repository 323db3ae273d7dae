// Before anybody is logged in.

import { html, nothing } from 'lit-html';
import { noticeView } from '../ui/notice.js';
import { platform } from '../api/rights.js';
import { byKey } from '../ui/ui.js';
import { t } from '../ui/words.js';

/**
 * @param {(key: string) => void} login
 * @param {(provider: string) => void} signIn
 * @param {string} problem what went wrong the last time
 */
export function loginView(login, signIn, problem) {
  /** @param {SubmitEvent} event */
  const submit = (event) => {
    event.preventDefault();
    login(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('key')).trim());
  };
  const { providers } = platform;
  const offersSignIn = providers.length > 0;
  const problemView = problem ? html`<p class="problem" role="alert">${problem}</p>` : nothing;
  /** @param {{name: string}} provider @param {number} index */
  const providerView = ({ name }, index) =>
    html`<button type="button" class="primary" ?autofocus=${index === 0} @click=${() => signIn(name)}>${t('sign_in_with', { name })}</button>`;
  return html`<main class="login">
    ${noticeView(false)}
    <form @submit=${submit}>
      <img src="/console/icon.svg" alt="" width="44" height="44" />
      <h1>SPG99</h1>
      ${offersSignIn ? html`${problemView} ${byKey(providers, ({ name }) => name, providerView)}<p class="or">${t('or_key')}</p>` : nothing}
      <label>${t('api_key')}<input name="key" type="password" required autocomplete="current-password" ?autofocus=${!offersSignIn} /></label>
      ${offersSignIn ? nothing : problemView}
      <button class=${offersSignIn ? 'quiet' : 'primary'}>${t('login')}</button>
      ${offersSignIn ? nothing : html`<p class="hint">${t('login_hint')}</p>`}
    </form>
  </main>`;
}
