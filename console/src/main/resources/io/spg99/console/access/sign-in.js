// Sends the browser to an OpenID provider, and completes the sign-in when the browser comes back.

import { html } from 'lit-html';
import { ApiError, post } from '../api/api.js';
import { ask, byKey, Refusal, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { rightsText } from './key-rights.js';
import './words-sign-in.js';

/** @typedef {import('../api/types.js').Grant} Grant */

/** The provider can only send the browser to /, so the tab remembers the page that the person wanted. */
const WANTED = 'spg99.wanted';

/** @param {unknown} error of a step of a sign-in */
export function signInProblem(error) {
  return error instanceof ApiError && error.status ? t('sign_in_failed', { why: error.message }) : why(error);
}

/** @param {string} provider */
export async function goToProvider(provider) {
  const { url } = await post('/console/sign-in', { provider });
  sessionStorage.setItem(WANTED, location.hash);
  location.assign(url);
}

/**
 * @param {URLSearchParams} answer the provider's, which was in the address
 * @param {() => Promise<void>} chosen called if the person has had to choose a grant, and has done so
 */
export async function returnFromProvider(answer, chosen) {
  const wanted = sessionStorage.getItem(WANTED);
  sessionStorage.removeItem(WANTED);
  history.replaceState(null, '', `/${wanted ?? ''}`);
  if (answer.has('error')) {
    // Anybody can write a link with any text, so the text is shown only in a tab that has asked the provider.
    const reason = wanted === null ? '' : (answer.get('error_description') ?? answer.get('error'));
    throw new Refusal(t('provider_refused', { reason }));
  }
  const { choose, person } = await post('/console/session', { code: answer.get('code'), state: answer.get('state'), iss: answer.get('iss') ?? undefined });
  if (choose) {
    askForGrant(person, choose, chosen);
  }
}

/** @param {string} person @param {Grant[]} grants @param {() => Promise<void>} chosen */
function askForGrant(person, grants, chosen) {
  /** @param {Grant} grant @param {number} index */
  const grantView = (grant, index) =>
    html`<label class="check"
      ><input type="radio" name="grant" value=${grant.name} ?checked=${index === 0} ?autofocus=${index === 0} /><span>${grant.name}<small>${rightsText(grant)}</small></span></label
    >`;
  ask({
    title: t('choose_grant'),
    action: t('login'),
    view: () => html`<p>${t('choose_grant_hint', { person })}</p>
      <fieldset><legend class="unseen">${t('grant')}</legend>${byKey(grants, ({ name }) => name, grantView)}</fieldset>`,
    work: async (form) => {
      await post('/console/session', { grant: form.get('grant') });
      await chosen();
    },
  });
}
