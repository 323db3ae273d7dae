// The dialogs that insert, edit and delete rows.

import { html, nothing } from 'lit-html';
import { ApiError } from '../api/api.js';
import { awaitLateCommit, newRequestName } from '../data/cancelling.js';
import { deleteRows, insertRow, NOT_MATCHED, outcomeOf, SKIPPED, updateRow } from './changes.js';
import { Field } from './field.js';
import { unlessLeft } from '../ui/confirming.js';
import { count } from '../ui/format.js';
import { jsonTypeOf } from '../data/json.js';
import { hasChangedNothing, readRows, transact } from '../data/session.js';
import { oneRow } from '../data/statements.js';
import { ask, Refusal, say, why } from '../ui/ui.js';
import { showValue } from '../data/value-view.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Table} Table */
/** @typedef {import('./changes.js').Assignment} Assignment */

/** The table that is changed, and how to read its rows again. @typedef {{path: string, table: Table, reload: () => void}} Grid */

/** The editor of a cell needs about this much room, in pixels. data.css has its width too. */
const EDITOR = { width: 420, height: 260, margin: 12 };

/** @param {number} rows that the keys have matched @param {number} expected */
const mismatch = (rows, expected = 1) => new Refusal(t(rows > expected ? 'row_not_unique' : expected > 1 ? 'rows_gone' : 'row_gone'));

/** @param {import('./changes.js').Outcome} outcome @param {boolean} hasRule @returns {string} empty if PostgreSQL has done just what the user asked for */
function deviation({ rows, altered }, hasRule) {
  return rows === 0 ? t('row_not_inserted') : hasRule ? t('row_ruled') : altered.length > 0 ? t('row_altered', { columns: altered.join(', ') }) : '';
}

/**
 * Makes a change, and says what has come of it.
 *
 * @param {Grid} grid
 * @param {import('./changes.js').Change} change
 * @param {AbortSignal} signal closes the request, at which the server rolls it back
 * @param {string} success the message
 */
async function make({ path, table, reload }, change, signal, success) {
  const name = newRequestName();
  try {
    const warning = deviation(outcomeOf(change, await transact(path, change.statements, { signal, name })), change.hasRule);
    say(warning || success, !!warning);
    reload();
  } catch (error) {
    if (signal.aborted) {
      await awaitLateCommit(name, signal).finally(reload);
      throw new Refusal(t('row_too_late'));
    }
    if (!(error instanceof ApiError && hasChangedNothing(error))) {
      // The commit may have come first, and then the rows show it.
      reload();
      throw new Refusal(t('sql_check'));
    }
    if (error.body.constraint === NOT_MATCHED) {
      throw mismatch(Number(error.body.detail), change.rows);
    }
    if (error.body.constraint === SKIPPED) {
      throw new Refusal(t('row_skipped'));
    }
    // PostgreSQL names the parameter that it cannot read, or the domain that refuses a value, but not its column.
    const parameter = Number(/parameter \$(\d+)/.exec(error.body.where ?? '')?.[1]);
    const ofDomain = table.columns.filter((one) => one.type === error.body.dataType && change.columns.includes(one.name));
    const column = change.columns[parameter - 1] ?? error.body.column ?? (ofDomain.length === 1 && ofDomain[0].name);
    throw column ? new Refusal(`${t('row_in_column', { column })} ${why(error)}`) : error;
  }
}

/** @param {string} title @param {Field[]} fields @param {(signal: AbortSignal) => Promise<void>} save @param {() => unknown} [view] */
function askForFields(title, fields, save, view = () => fields.map((field, i) => field.view(i))) {
  const unsaved = () => (fields.some(({ isChanged }) => isChanged) ? t('row_unsaved') : '');
  ask({ title, action: t('save'), wide: true, stoppable: true, unsaved, view, work: (_, cancelled) => save(cancelled) });
}

/** @param {Table} table @param {Field[]} fields @returns {Assignment[]} */
function assignmentsOf(table, fields) {
  // Under these locales PostgreSQL skips each comma in an amount, so 12,50 would become 1,250.
  const skipsCommas = /^(C|POSIX|en_US|en_GB)\b/.test(table.settings.lc_monetary);
  return fields.map(({ column, value }) => {
    if (skipsCommas && column.baseType === 'money' && /,(?!\d{3}(?!\d))|\..*,/.test(value ?? '')) {
      throw new Refusal(t('row_decimal_comma', { column: column.name }));
    }
    return { column: column.name, value };
  });
}

/** A required column that the user skips is left out, so that PostgreSQL refuses the row unless a trigger fills it. @param {Grid} grid */
export function askToInsert(grid) {
  const { table } = grid;
  const fields = table.columns.map((column) => new Field(column, column.default === null && column.isNullable ? null : undefined));
  askForFields(t('row_insert_into', table), fields, async (signal) => {
    const assignments = assignmentsOf(table, fields.filter(({ value }) => value !== undefined));
    await make(grid, insertRow(table, assignments), signal, t('row_inserted'));
  });
}

/** Reads a row again, because the grid has only the beginning of long values. @param {Grid} grid @param {string[]} key */
export async function readRow({ path, table, reload }, key) {
  const rows = await unlessLeft(readRows(path, table, [oneRow(table, key)]));
  if (rows.length !== 1) {
    reload();
    throw mismatch(rows.length);
  }
  return rows[0];
}

/** Writes only the changed columns. @param {Grid} grid @param {string[]} key @param {Field[]} fields @param {AbortSignal} signal */
async function saveChanges(grid, key, fields, signal) {
  const assignments = assignmentsOf(grid.table, fields.filter(({ isChanged }) => isChanged));
  if (assignments.length > 0) {
    await make(grid, updateRow(grid.table, key, assignments), signal, t('saved'));
  }
}

/** @param {Grid} grid @param {string[]} key */
export async function askToEdit(grid, key) {
  const row = await readRow(grid, key);
  const fields = grid.table.columns.map((column, i) => new Field(column, row[i]));
  askForFields(t('row_edit', { key: keyText(grid.table, key) }), fields, (signal) => saveChanges(grid, key, fields, signal));
}

/**
 * Opens the editor of one value at its cell. A value that cannot be changed is only shown.
 *
 * @param {Grid} grid
 * @param {string[]} key
 * @param {number} index of the column
 * @param {Element} cell
 */
export async function askToEditCell(grid, key, index, cell) {
  const column = grid.table.columns[index];
  const value = (await readRow(grid, key))[index];
  const field = new Field(column, value);
  if (field.isLocked) {
    showValue(column.name, value, !!jsonTypeOf(column));
    return;
  }
  const hasLines = /[\r\n]/.test(field.before ?? '');
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    const saves = event.ctrlKey || event.metaKey || (!hasLines && !event.shiftKey);
    if (event.key === 'Enter' && saves && !event.isComposing && event.target instanceof HTMLTextAreaElement) {
      event.preventDefault();
      event.target.form?.requestSubmit();
    }
  };
  const view = () => html`<div class="cell-editor" @keydown=${onKey}>
    ${field.view(index, true)} ${column.choices ? nothing : html`<small>${t(hasLines ? 'cell_keys_lines' : 'cell_keys')}</small>`}
  </div>`;
  askForFields(t('row_edit', { key: keyText(grid.table, key) }), [field], (signal) => saveChanges(grid, key, [field], signal), view);
  const dialog = document.querySelector('.cell-editor')?.closest('dialog');
  if (dialog) {
    const { left, top } = cell.getBoundingClientRect();
    const within = (/** @type {number} */ wanted, /** @type {number} */ room) => `${Math.max(EDITOR.margin, Math.min(wanted, room - EDITOR.margin))}px`;
    dialog.style.setProperty('--left', within(left, innerWidth - EDITOR.width));
    dialog.style.setProperty('--top', within(top, innerHeight - EDITOR.height - (hasLines ? EDITOR.height : 0)));
    dialog.querySelector('textarea')?.setSelectionRange(0, hasLines ? 0 : (field.before?.length ?? 0));
    dialog.querySelector('textarea')?.scrollTo(0, 0);
  }
}

/** @param {Grid} grid @param {string[][]} keys */
export function askToDelete(grid, keys) {
  const { table } = grid;
  const isOne = keys.length === 1;
  /** @param {boolean} deletes @param {string} word */
  const dependentsView = (deletes, word) => {
    const names = table.dependents.filter((one) => one.deletes === deletes).map(({ name }) => name);
    return names.length > 0 ? html`<p>${t(word, { tables: names.join(', ') })}</p>` : nothing;
  };
  ask({
    title: isOne ? t('row_delete_question') : t('rows_delete_question', { count: count(keys.length) }),
    action: t('delete'),
    dangerous: true,
    stoppable: true,
    view: () => html`<ul class="row-keys" tabindex=${isOne ? nothing : 0}>${keys.map((key) => html`<li><code>${keyText(table, key)}</code></li>`)}</ul>
      <p>${t(isOne ? 'row_delete_hint' : 'rows_delete_hint', table)}</p>
      ${dependentsView(true, 'row_delete_cascades')} ${dependentsView(false, 'row_delete_resets')}`,
    work: (_, cancelled) => make(grid, deleteRows(table, keys), cancelled, isOne ? t('row_deleted') : t('rows_deleted', { count: count(keys.length) })),
  });
}

/** @param {Table} table @param {string[]} key */
export function keyText(table, key) {
  return table.key.map((column, i) => `${column} = ${key[i].length > 60 ? `${key[i].slice(0, 60)}…` : key[i]}`).join(', ');
}
