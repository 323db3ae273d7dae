// Edits the script that a database requires for the branches of its branch keys.

import { html, nothing } from 'lit-html';
import { get, pathOf, put, remove } from '../api/api.js';
import { isOwner, may } from '../api/rights.js';
import { unlessLeft } from '../ui/confirming.js';
import { ask, attempt, say } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {{sql: string | null, outdated_branches: string[]}} RequiredScript */

/** @param {Database} database */
export function requiredScriptButton(database) {
  return may('can_create_db') && isOwner() && may('can_scale')
    ? html`<button class="quiet" @click=${() => attempt(() => edit(database))}>${t('required_script')}</button>`
    : nothing;
}

/** @param {RequiredScript} script */
function outdatedText({ outdated_branches: names }) {
  return names.length > 0 ? t('outdated_branches', { names: names.join(', ') }) : '';
}

/** @param {Database} database */
async function edit(database) {
  const path = `${pathOf(database)}/required-script`;
  /** @type {RequiredScript} */
  const before = await unlessLeft(get(path));
  ask({
    title: t('required_script'),
    action: t('save'),
    wide: true,
    view: () => html`<label>SQL<textarea name="prepare" rows="12" spellcheck="false" autofocus .defaultValue=${before.sql ?? ''}></textarea
      ><small>${t('required_script_hint')} ${outdatedText(before)}</small></label>`,
    work: async (form) => {
      const sql = String(form.get('prepare'));
      if (sql.trim()) {
        say(`${t('saved')} ${outdatedText(await put(path, { sql }))}`);
      } else {
        await remove(path);
        say(t('saved'));
      }
    },
  });
}
