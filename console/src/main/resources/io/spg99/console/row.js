// The dialogs that insert, edit and delete one row.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { ApiError } from './api.js';
import { count } from './format.js';
import { transact } from './session.js';
import { deleteRow, EDITED_LENGTH, insertRow, ONE_ROW, oneRow, updateRow } from './statements.js';
import { ask, Refusal, say, valueOf, why } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Table} Table */
/** @typedef {import('./statements.js').Assignment} Assignment */

/** One column in the form. A value is text, null for NULL, or undefined for the column's default. */
class Field {
  /** @param {import('./types.js').Column} column @param {string | null | undefined} value */
  constructor(column, value) {
    this.column = column;
    this.before = value;
    this.value = value;
    /** Only the beginning was read, so it must never be written back. */
    this.isCut = (value?.length ?? 0) > EDITED_LENGTH;
  }

  /** A text area reports every line break as LF. A value that had CRLF keeps it. @param {string} text */
  type(text) {
    const hadCrLf = this.before?.includes('\r\n') && !/(^|[^\r])\n/.test(this.before);
    this.value = hadCrLf ? text.replaceAll('\n', '\r\n') : text;
  }

  /** @param {number} index */
  view(index) {
    const { name, type, isNullable, isFixed, default: byDefault } = this.column;
    /** @param {null | undefined} special @param {string} text */
    const box = (special, text) => {
      const toggle = () => (this.value = this.value === special ? (this.before ?? this.column.choices?.[0] ?? '') : special);
      return html`<label class="check"
        ><input type="checkbox" aria-label="${text}: ${name}" .checked=${live(this.value === special)} @input=${toggle} />${text}</label
      >`;
    };
    const note = isFixed ? t('row_generated') : this.isCut ? t('row_too_long', { count: count(EDITED_LENGTH) }) : '';
    return html`<div class="field">
      <label for="field-${index}">${name} <small>${type}</small></label>
      ${note ? nothing : html`${isNullable ? box(null, 'NULL') : nothing} ${byDefault === null ? nothing : box(undefined, t('default'))}`}
      ${this.inputView(`field-${index}`, Boolean(note))} ${note ? html`<small>${note}</small>` : nothing}
    </div>`;
  }

  /** @param {string} id @param {boolean} isLocked */
  inputView(id, isLocked) {
    const { choices, default: byDefault } = this.column;
    const instead = this.value === null ? 'NULL' : this.value === undefined ? (byDefault ?? '') : t('row_empty');
    const onInput = (/** @type {Event} */ event) => this.type(valueOf(event));
    if (choices && !isLocked) {
      return html`<select id=${id} @input=${onInput}>
        <option disabled .selected=${live(!choices.some((choice) => choice === this.value))}>${instead}</option>
        ${choices.map((choice) => html`<option value=${choice} .selected=${live(choice === this.value)}>${choice}</option>`)}
      </select>`;
    }
    const text = this.isCut ? `${this.value?.slice(0, 500)}…` : (this.value ?? '').replace(/\r\n?/g, '\n');
    return html`<textarea id=${id} rows="1" spellcheck="false" ?readonly=${isLocked} placeholder=${instead} .value=${live(text)} @input=${onInput}></textarea>`;
  }
}

/** @param {number} rows that a key has matched instead of one */
const notOneRow = (rows) => new Refusal(t(rows === 0 ? 'row_gone' : 'row_not_unique'));

/**
 * @param {string} path of the database
 * @param {import('./types.js').Statement[]} statements
 * @param {Assignment[]} assignments whose values are the first parameters
 */
async function change(path, statements, assignments) {
  try {
    await transact(path, statements);
  } catch (error) {
    if (!(error instanceof ApiError) || error.status === 0) {
      throw new Refusal(t('sql_check'));
    }
    if (error.body.constraint === ONE_ROW) {
      throw notOneRow(Number(error.body.detail));
    }
    // PostgreSQL names the parameter that it cannot read, but not its column.
    const parameter = Number(/parameter \$(\d+)/.exec(error.body.where ?? '')?.[1]);
    const column = assignments.filter(({ value }) => value !== undefined)[parameter - 1]?.column;
    throw column ? new Refusal(`${t('row_in_column', { column })} ${why(error)}`) : error;
  }
}

/** @param {string} title @param {Field[]} fields @param {() => Promise<void>} work */
function askForRow(title, fields, work) {
  ask({ title, action: t('save'), wide: true, view: () => fields.map((field, i) => field.view(i)), work });
}

/** @param {Field[]} fields @returns {Assignment[]} */
const assignmentsOf = (fields) => fields.map(({ column, value }) => ({ column: column.name, value }));

/** @param {string} path of the database @param {Table} table @param {() => void} then */
export function askToInsert(path, table, then) {
  const fields = table.columns.map((column) => new Field(column, column.default !== null ? undefined : column.isNullable ? null : ''));
  askForRow(t('row_insert_into', table), fields, async () => {
    const assignments = assignmentsOf(fields.filter(({ value }) => value !== undefined));
    await change(path, insertRow(table, assignments), assignments);
    say(t('row_inserted'));
    then();
  });
}

/**
 * Reads the row again, because the grid has only the beginning of long values. Only changed columns are written.
 *
 * @param {string} path of the database
 * @param {Table} table
 * @param {string[]} key
 * @param {() => void} then
 */
export async function askToEdit(path, table, key, then) {
  const rows = await transact(path, [oneRow(table, key)], { readOnly: true });
  if (rows.length !== 1) {
    then();
    throw notOneRow(rows.length);
  }
  const fields = table.columns.map((column, i) => new Field(column, rows[0][i]));
  askForRow(t('row_edit', { key: keyText(table, key) }), fields, async () => {
    const assignments = assignmentsOf(fields.filter(({ value, before }) => value !== before));
    if (assignments.length > 0) {
      await change(path, updateRow(table, key, assignments), assignments);
      say(t('saved'));
      then();
    }
  });
}

/** @param {string} path of the database @param {Table} table @param {string[]} key @param {() => void} then */
export function askToDeleteRow(path, table, key, then) {
  ask({
    title: t('row_delete_question'),
    action: t('delete'),
    dangerous: true,
    view: () => html`<p><code>${keyText(table, key)}</code></p><p>${t('row_delete_hint', table)}</p>`,
    work: async () => {
      await change(path, deleteRow(table, key), []);
      say(t('row_deleted'));
      then();
    },
  });
}

/** @param {Table} table @param {string[]} key */
export function keyText(table, key) {
  return table.key.map((column, i) => `${column} = ${key[i].length > 60 ? `${key[i].slice(0, 60)}…` : key[i]}`).join(', ');
}
