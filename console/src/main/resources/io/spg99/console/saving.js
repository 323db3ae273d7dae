// Saves the form with a database's settings. The first page loads without this.

import { ApiError, patch } from './api.js';
import { expiryOf, saveRetention } from './retention.js';
import { say } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./database.js').DatabasePage} DatabasePage */

/** Returns a field as the API takes it. An empty field means none. @param {HTMLInputElement} field */
function settingOf({ type, checked, value, name }) {
  return type === 'checkbox' ? checked : value || (name === 'preload_libraries' ? [] : null);
}

/**
 * Sends only the fields that the user has changed, because a limit that is sent counts as chosen. The request fails
 * if somebody else has changed the settings since they were shown.
 *
 * @param {DatabasePage} page
 * @param {HTMLFormElement} form
 * @param {import('./types.js').Setting[]} [declared]
 */
export async function save(page, form, declared) {
  const settings = Object.fromEntries(
    [...page.touched].map((name) => [name, name === 'expires_at' ? expiryOf(form[name].value, 'expiry_unreadable') : settingOf(form[name])]),
  );
  const { database, tag } = page;
  const typed = String(settings.history_retention ?? '');
  const retention = /^\s*default\s*$/i.test(typed) ? declared?.find(({ name }) => name === 'history_retention')?.default : typed;
  const sendAll = () => send(page, form, settings, tag);
  await (database && retention ? saveRetention(database, String(retention), sendAll) : sendAll());
}

/** @param {DatabasePage} page @param {HTMLFormElement} form @param {object} settings @param {string} shownTag */
async function send(page, form, settings, shownTag) {
  try {
    const { value, tag } = await patch(page.path, settings, shownTag);
    page.show(value);
    page.tag = tag;
    page.touched.clear();
    form.reset();
    say(t('saved'));
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 412)) {
      throw error;
    }
    page.touched.clear();
    await page.load();
    form.reset();
    say(t('changed_meanwhile'), true);
  }
}
