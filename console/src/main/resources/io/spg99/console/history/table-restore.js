// Restores one table beside the present one, and shows what its copy lacks.

import { html, nothing } from 'lit-html';
import { runningView } from '../activity/operation-texts.js';
import { ApiError, get, pathOf, post } from '../api/api.js';
import { awaitEnd } from '../api/outcome.js';
import { isOwner } from '../api/rights.js';
import { count } from '../ui/format.js';
import { ask, Refusal, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { commitMark, momentView } from './history-texts.js';
import { tablesOf } from './marks.js';

/** @typedef {{tenant: string, name: string}} Named */
/** @typedef {{table: string, rows: number, left_out: {kind: string, name: string, detail: string}[]}} Result */
/** @typedef {{id: string, operation_id?: string, state: string, result: Result | null, error: string | null}} TableRestore */

const POLL_MS = 500;

/** @param {Named} database @param {import('../api/types.js').Commit} commit */
export function restoreTableButton(database, commit) {
  const tables = tablesOf(commit);
  return isOwner() && tables.length > 0
    ? html`<button class="quiet small" @click=${() => askToRestoreTable(database, commitMark(commit), tables)}>${t('table_restore')}</button>`
    : nothing;
}

/** @param {Named} database @param {import('./moments.js').Moment} moment @param {string[]} [tables] suggestions */
export function askToRestoreTable(database, moment, tables = []) {
  let isRunning = false;
  /** @type {string | undefined} */
  let operation;
  let isPublished = false;
  const redraw = ask({
    title: t('table_restore'),
    action: t('restore'),
    view: () => html`<p>${momentView(moment)}</p>
      <label
        >${t('table_old')}<input name="table" value=${tables.length === 1 ? tables[0] : ''} list="old-tables" required autofocus autocomplete="off" spellcheck="false"
      /></label>
      <datalist id="old-tables">${tables.map((name) => html`<option value=${name}></option>`)}</datalist>
      <label>${t('table_as')}<input name="as" autocomplete="off" spellcheck="false" /><small>${t('table_as_hint')}</small></label>
      ${isPublished ? html`<label class="check"><input type="checkbox" name="allow_published" />${t('table_published')}</label>` : nothing}
      ${isRunning ? runningView(t('table_running'), operation) : html`<p class="hint">${t('table_hint')}</p>`}`,
    work: async (form) => {
      /** @param {string} [id] */
      const showRunning = (id) => {
        isRunning = true;
        operation = id;
        redraw();
      };
      showRunning();
      const body = { table: form.get('table'), at: moment.at, as: String(form.get('as')).trim() || null, allow_published: form.has('allow_published') };
      const { result, error } = await restore(database, body, showRunning).finally(() => (isRunning = false));
      if (!result && (await awaitEnd({ operation_id: operation }))?.state === 'cancelled') {
        say(t('op_cancel_done'));
        return;
      }
      if (!result) {
        isPublished ||= !!error?.includes('allow_published');
        throw new Refusal(t('table_failed', { why: error ?? '' }));
      }
      ask({ title: t('table_restored', { table: result.table }), view: () => resultView(result) });
    },
  });
}

/**
 * Returns the restore when it has ended. It goes on while the API is away.
 *
 * @param {Named} database
 * @param {object} body
 * @param {(operation?: string) => void} onAccepted
 */
async function restore(database, body, onAccepted) {
  const path = `${pathOf(database)}/table-restores`;
  /** @type {TableRestore} */
  let latest = await post(path, body);
  onAccepted(latest.operation_id);
  while (latest.state === 'running') {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    latest = await get(`${path}/${latest.id}`).catch((error) => {
      if (error instanceof ApiError && [0, 503].includes(error.status)) {
        return latest;
      }
      throw error;
    });
  }
  return latest;
}

/** @param {Result} result */
function resultView({ rows, left_out: parts }) {
  return html`<p>${t('table_rows', { count: count(rows) })}</p>
    ${
      parts.length > 0
        ? html`<p>${t('table_left_out')}</p>
          <ul class="events">${parts.map(({ kind, name, detail }) => html`<li><div><p>${kind} <b>${name}</b></p><small>${detail}</small></div></li>`)}</ul>`
        : nothing
    }`;
}
