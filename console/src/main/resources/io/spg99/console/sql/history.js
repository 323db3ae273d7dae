// The saved queries and the history, beside the SQL editor.

import { html, nothing } from 'lit-html';
import { ago, moment } from '../ui/format.js';
import { mayHavePassword } from './kept.js';
import { ask, byKey, Refusal, say, update, valueOf } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('./kept.js').KeptQueries} KeptQueries */

/** @param {KeptQueries} queries @param {string} text */
export function askToSave(queries, text) {
  let name = '';
  ask({
    title: t('sql_save'),
    action: t('save'),
    view: () => html`<label
      >${t('name')}<input name="name" required autofocus autocomplete="off" maxlength="100" @input=${(/** @type {Event} */ event) => (name = valueOf(event))} />
      <small>${t(queries.saved().some((query) => query.name === name) ? 'sql_save_replaces' : 'sql_save_hint')}</small></label
    >`,
    work: async () => {
      if (!queries.save({ name, text })) {
        throw new Refusal(t(mayHavePassword(text) ? 'sql_save_password' : 'sql_save_full'));
      }
      say(t('saved'));
    },
  });
}

/** @param {KeptQueries} queries @param {(text: string) => void} use puts a text into the editor */
export function historyView(queries, use) {
  const [saved, history] = [queries.saved(), queries.history()];
  const forget = (/** @type {string} */ name) =>
    ask({
      title: t('delete_database', { name }),
      action: t('delete'),
      dangerous: true,
      view: () => nothing,
      work: async () => {
        queries.forget(name);
        update();
      },
    });
  const clear = () => {
    queries.clearHistory();
    update();
  };
  return html`<aside class="kept" aria-label="${t('sql_saved')}, ${t('sql_history')}">
    <h2>${t('sql_saved')}</h2>
    ${saved.length ? nothing : html`<p class="hint">${t('sql_none_saved')}</p>`}
    <ul class="saved">
      ${byKey(
        saved,
        ({ name }) => name,
        ({ name, text }) =>
          html`<li>
            <button title=${text.slice(0, 500)} @click=${() => use(text)}><span>${name}</span></button>
            <button class="bad" aria-label="${t('delete')}: ${name}" @click=${() => forget(name)}>✕</button>
          </li>`,
      )}
    </ul>
    <h2>${t('sql_history')} ${history.length ? html`<button class="quiet small" @click=${clear}>${t('sql_clear')}</button>` : nothing}</h2>
    ${history.length ? nothing : html`<p class="hint">${t('sql_no_history')}</p>`}
    <ul class="history">
      ${byKey(
        history,
        ({ at, text }) => `${at} ${text}`,
        ({ at, text }) =>
          html`<li>
            <button title=${text.slice(0, 500)} @click=${() => use(text)}><code>${text.slice(0, 100)}</code><small title=${moment(at)}>${ago(at)}</small></button>
          </li>`,
      )}
    </ul>
  </aside>`;
}
