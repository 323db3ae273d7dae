// Compares the present schema of a database with that of its parent, another database or a moment.

import { html, nothing } from 'lit-html';
import { get, pathOf } from '../api/api.js';
import { ask, copyButton } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { momentView } from './history-texts.js';
import { NOW } from './moments.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {{identical: boolean, diff: string, truncated: boolean}} Diff */

/** A browser takes seconds for more. The button copies all lines. */
const SHOWN_LINES = 5000;

/** @type {Record<string, string>} */
const LINE_CLASSES = { '+': 'added', '-': 'removed', '@': 'object' };

/**
 * @param {Database} database
 * @param {import('./moments.js').Moment} moment of the old side
 * @param {Database[]} others the tenant's databases
 */
export function askToCompare(database, moment, others) {
  const suggested = moment.at === NOW.at ? (database.parent ?? '') : database.name;
  ask({
    title: t('diff_title', database),
    action: t('diff_compare'),
    view: () => html`<label
        >${t('diff_against')}<input name="against" value=${suggested} list="diff-databases" required autofocus autocomplete="off" spellcheck="false"
      /></label>
      <datalist id="diff-databases">${others.map(({ name }) => html`<option value=${name}></option>`)}</datalist>
      <p>${momentView(moment)}</p>
      <p class="hint">${t('diff_hint', database)}</p>`,
    work: async (form) => {
      const against = String(form.get('against')).trim();
      const diff = await loadDiff(database, against, moment);
      ask({ title: t('diff_title', database), view: () => diffView(diff, database.name, against === database.name ? t('diff_earlier', database) : against) });
    },
  });
}

/** @param {Database} database @param {string} against @param {import('./moments.js').Moment} moment of the old side @returns {Promise<Diff>} */
export function loadDiff(database, against, moment) {
  return get(`${pathOf(database)}/diff?${new URLSearchParams({ against, against_at: moment.at })}`);
}

/** @param {Diff} answer @param {string} name of the new side @param {string} against the old side */
export function diffView({ identical, diff, truncated }, name, against) {
  if (identical) {
    return html`<p>${t('diff_identical')}</p>`;
  }
  const lines = diff.trimEnd().split('\n');
  const lineView = (/** @type {string} */ line) => html`<span class=${LINE_CLASSES[line[0]] ?? ''}>${line}</span>`;
  return html`<p>${t('diff_legend', { name, against })}</p>
    <div class="code diff"><pre tabindex="0">${lines.slice(0, SHOWN_LINES).map(lineView)}</pre>${copyButton(diff)}</div>
    ${truncated || lines.length > SHOWN_LINES ? html`<p class="hint">${t('diff_cut')}</p>` : nothing}`;
}
