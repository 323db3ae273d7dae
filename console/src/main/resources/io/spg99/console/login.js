// Before anybody is logged in.

import { html, nothing } from 'lit-html';
import { noticeView } from './notice.js';
import { t } from './words.js';

/**
 * @param {(key: string) => void} login
 * @param {string} problem what went wrong the last time
 */
export function loginView(login, problem) {
  /** @param {SubmitEvent} event */
  const submit = (event) => {
    event.preventDefault();
    login(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('key')).trim());
  };
  return html`<main class="login">
    ${noticeView(false)}
    <form @submit=${submit}>
      <img src="/console/icon.svg" alt="" width="44" height="44" />
      <h1>SPG99</h1>
      <label>${t('api_key')}<input name="key" type="password" required autocomplete="current-password" autofocus /></label>
      ${problem ? html`<p class="problem" role="alert">${problem}</p>` : nothing}
      <button class="primary">${t('login')}</button>
      <p class="hint">${t('login_hint')}</p>
    </form>
  </main>`;
}
