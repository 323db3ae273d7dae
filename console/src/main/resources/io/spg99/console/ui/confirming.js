// Asks for a name before a dangerous action.

import { html } from 'lit-html';
import { ask } from './ui.js';
import { t } from './words.js';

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
