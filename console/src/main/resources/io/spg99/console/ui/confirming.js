// Makes sure that the user means the object that a dialog acts on.

import { html } from 'lit-html';
import { ask, Refusal } from './ui.js';
import { t } from './words.js';

/**
 * Waits for what a dialog needs. It fails if the user has gone on meanwhile, because the dialog would seem to belong to
 * the new table or database.
 *
 * @template T
 * @param {Promise<T>} reading
 */
export async function unlessLeft(reading) {
  const address = location.hash;
  const value = await reading;
  if (location.hash !== address) {
    throw new Refusal(t('cancelled'));
  }
  return value;
}

/**
 * Asks for the name of what is to be deleted.
 *
 * @param {object} parts
 * @param {string} parts.title
 * @param {string} parts.hint
 * @param {string} parts.name
 * @param {string} [parts.action] text of the button
 * @param {unknown} [parts.more] is shown below the field
 * @param {(form: FormData) => Promise<void>} parts.work
 */
export function askByName({ title, hint, name, action = t('delete'), more, work }) {
  ask({
    title,
    action,
    dangerous: true,
    view: () => html`<p>${hint}</p>
      <label>${t('name')}<input name="sure" autofocus autocomplete="off" spellcheck="false" pattern=${literally(name)} required /></label>
      ${more}`,
    work,
  });
}

/** @param {string} name as a pattern that only it matches */
function literally(name) {
  return name.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
}
