// Draws one page of rows, and moves the focus among its cells.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { jsonTypeOf } from '../data/json.js';
import { SHOWN_LENGTH } from '../data/statements.js';
import { jsonButton } from '../data/value-view.js';
import { byKey, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { askToDelete, askToEdit, keyText } from './row.js';

/** @typedef {import('./rows.js').Rows} Rows */
/** @typedef {import('./rows.js').Row} Row */

/** How many rows and columns a key moves. @type {Record<string, [number, number] | undefined>} */
const MOVES = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
  PageUp: [-10, 0],
  PageDown: [10, 0],
  Home: [0, -Infinity],
  End: [0, Infinity],
};

/** @param {ArrayLike<any>} list @param {number} index */
const nearest = (list, index) => list[Math.max(0, Math.min(list.length - 1, index))];

/** @param {KeyboardEvent} event in the body of the table */
function move(event) {
  const cell = /** @type {Element} */ (event.target).closest('td');
  const row = cell?.closest('tr');
  const step = MOVES[event.key];
  if (step && cell && row && !event.altKey && !event.metaKey) {
    event.preventDefault();
    const next = nearest(nearest(row.parentElement?.children ?? [], row.sectionRowIndex + step[0]).cells, cell.cellIndex + step[1]);
    (next.matches('.actions') ? next.querySelector('input') : next).focus();
  }
}

/** @param {string | null} value */
const isCut = (value) => value !== null && value.length > SHOWN_LENGTH && Array.from(value).length > SHOWN_LENGTH;

/** A link to the row that a foreign key of this column refers to. @param {Rows} rows @param {Row} row @param {string} column @param {number} tabIndex */
function referenceView({ table, links }, row, column, tabIndex) {
  const reference = table.references.find(({ columns }) => columns.includes(column));
  const values = reference?.columns.map((name) => row.values[table.columns.findIndex((one) => one.name === name)]) ?? [];
  if (!reference || values.some((value) => value === null || isCut(value))) {
    return nothing;
  }
  const filters = reference.targets.map((target, i) => ({ column: target, operator: '=', value: values[i] ?? '' }));
  const label = t('reference_follow', { table: reference.name, key: filters.map(({ column: name, value }) => `${name} = ${value}`).join(', ') });
  return html`<a class="cell-action reference" tabindex=${tabIndex} href=${links.addressOf(reference, { filters })} aria-label=${label} title=${label}></a>`;
}

/** @param {Rows} rows @param {Row} row @param {number} index of the column @param {number} tabIndex of the row's controls */
function cellView(rows, row, index, tabIndex) {
  const column = rows.table.columns[index];
  const value = row.values[index];
  const text = isCut(value)
    ? `${Array.from(value ?? '')
        .slice(0, SHOWN_LENGTH)
        .join('')}…`
    : (value ?? 'NULL');
  const open = (/** @type {Event} */ event) => {
    if (!(/** @type {Element} */ (event.target).closest('.cell-action'))) {
      event.preventDefault();
      rows.openCell(row, index, /** @type {Element} */ (event.currentTarget));
    }
  };
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === 'Enter' || event.key === 'F2') {
      open(event);
    }
  };
  const json = value !== null && jsonTypeOf(column) ? jsonButton(column.name, () => rows.showCell(row, index), tabIndex) : nothing;
  return html`<td
    class="${value === null ? 'null' : ''} ${column.category === 'N' ? 'number' : ''}"
    title=${text.length > 30 ? text : nothing}
    tabindex=${index === rows.focus.column ? tabIndex : -1}
    @focusin=${() => Object.assign(rows.focus, { column: index })}
    @dblclick=${open}
    @keydown=${onKey}
  >${json}${referenceView(rows, row, column.name, tabIndex)}${text}</td>`;
}

/** Tab visits only one row, so that it reaches what is below the grid. @param {Rows} rows @param {Row} row @param {number} index @param {boolean} isCurrent */
function rowView(rows, row, index, isCurrent) {
  const tabIndex = isCurrent ? 0 : -1;
  const isTicked = rows.ticked.has(row.id);
  const actions = () => {
    const name = keyText(rows.table, row.key);
    const tick = (/** @type {MouseEvent} */ event) => rows.tick(row, !isTicked, event.shiftKey);
    return html`<td class="actions">
      <label><input type="checkbox" tabindex=${tabIndex} aria-label=${t('row_select', { key: name })} .checked=${live(isTicked)} @click=${tick} /></label>
      <button class="quiet small edit" tabindex=${tabIndex} aria-label="${t('edit')}: ${name}" @click=${() => rows.openOnce(() => askToEdit(rows.grid, row.key))}>${t('edit')}</button>
      <button class="quiet small bad" tabindex=${tabIndex} aria-label="${t('delete')}: ${name}" title=${t('delete')} @click=${() => askToDelete(rows.grid, [row.key])}>✕</button>
    </td>`;
  };
  const onFocus = () => {
    rows.focus.row = index;
    update();
  };
  return html`<tr class=${isTicked ? 'ticked' : ''} @focusin=${onFocus}>
    ${rows.whyReadOnly ? nothing : actions()} ${rows.table.columns.map((_, i) => cellView(rows, row, i, tabIndex))}
  </tr>`;
}

/** @param {Rows} rows @param {Row[]} shown */
export function gridView(rows, shown) {
  const { table, selection, ticked } = rows;
  const { sort } = selection;
  const headView = (/** @type {import('../api/types.js').Column} */ { name, type, category }) =>
    html`<th scope="col" class=${category === 'N' ? 'number' : ''} aria-sort=${sort?.column === name ? (sort.descending ? 'descending' : 'ascending') : nothing}>
      <button @click=${() => rows.sortBy(name)}>${name}</button><small>${table.key.includes(name) ? `${type}, ${t('key')}` : type}</small>
    </th>`;
  const isAll = shown.length > 0 && ticked.size === shown.length;
  const allView = () => html`<th scope="col" class="actions">
    <span class="unseen">${t('actions')}</span>
    <label
      ><input type="checkbox" aria-label=${t('rows_select')} .checked=${live(isAll)} .indeterminate=${live(ticked.size > 0 && !isAll)} @click=${() => rows.tickAll(!isAll)}
    /></label>
  </th>`;
  const current = Math.min(rows.focus.row, shown.length - 1);
  return html`<section class="result grid" aria-label=${t('rows')} aria-busy=${Boolean(rows.running)}>
    <div class="rows">
      <table role="grid" aria-label=${table.name} aria-describedby="grid-keys">
        <thead><tr>${rows.whyReadOnly ? nothing : allView()}${table.columns.map(headView)}</tr></thead>
        <tbody @keydown=${move}>${byKey(
          shown,
          ({ id }) => id,
          (row, i) => rowView(rows, row, i, i === current),
        )}</tbody>
      </table>
    </div>
    ${shown.length ? nothing : html`<p class="cut">${t(selection.filters.length ? 'no_match' : table.hidesRows ? 'no_visible_rows' : 'no_rows')}</p>`}
  </section>`;
}
