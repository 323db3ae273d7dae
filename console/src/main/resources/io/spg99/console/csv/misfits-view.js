// The part of the CSV dialog that names the lines which spoil a column, and asks what to do with them.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { count } from '../ui/format.js';
import { byKey } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('./misfits.js').Action} Action */
/** @typedef {import('./misfits.js').Misfit} Misfit */

/**
 * @typedef {object} Dialog
 * @property {Map<string, Action>} actions the user's choices, which this view changes
 * @property {boolean} isNewTable
 * @property {string} delimiter
 * @property {(column: number) => string} nameOf
 * @property {() => void} onChange
 */

/** A row of units can spoil every column, and a few of them are enough to recognize it. */
const SHOWN_CELLS = 3;

/** From this many misfits on, one more list chooses for all of them. */
const MANY = 4;

/** @param {string} text @param {number} length */
const shortened = (text, length) => (text.length > length ? `${text.slice(0, length)}…` : text);

/** @param {Misfit} misfit @returns {Action[]} */
const actionsFor = ({ cells }) => (cells.length > 0 ? ['keep', 'leave', 'null'] : ['keep', 'leave']);

/** @param {Misfit} misfit */
function placeOf({ lines, count: all }) {
  const more = all - lines.length;
  return t(more > 0 ? 'csv_lines_more' : all > 1 ? 'csv_lines' : 'csv_line', { lines: lines.join(', '), count: count(more) });
}

/** @param {Misfit} misfit @param {Dialog} dialog */
function reasonsOf({ cells, isRest, isTotal }, { nameOf }) {
  return [
    isTotal && t('csv_total'),
    ...cells.slice(0, SHOWN_CELLS).map(({ column, kind, value }) => t(`csv_not_${kind}`, { column: nameOf(column), value: shortened(value, 40) })),
    cells.length > SHOWN_CELLS && t('csv_more_columns', { count: count(cells.length - SHOWN_CELLS) }),
    isRest && t('csv_other_values'),
  ].filter(Boolean);
}

/**
 * @param {string} id of the element
 * @param {Misfit[]} misfits for which it chooses
 * @param {Dialog} dialog
 */
function selectView(id, misfits, { actions, onChange }) {
  const chosen = new Set(misfits.map((misfit) => actions.get(misfit.id) ?? 'keep'));
  const isOne = misfits.length === 1;
  const texts = { keep: t('csv_keep'), leave: isOne && misfits[0].count === 1 ? t('csv_leave_line') : t('csv_leave_lines'), null: t('csv_null') };
  const choose = (/** @type {Event} */ event) => {
    const action = /** @type {Action} */ (/** @type {HTMLSelectElement} */ (event.target).value);
    for (const misfit of misfits.filter((one) => actionsFor(one).includes(action))) {
      actions.set(misfit.id, action);
    }
    onChange();
  };
  return html`<select id=${id} aria-describedby=${isOne ? `${id}-why` : nothing} @input=${choose}>
    ${isOne ? nothing : html`<option value="" disabled .selected=${live(chosen.size > 1)}>${t('csv_choose')}</option>`}
    ${[...new Set(misfits.flatMap(actionsFor))].map(
      (action) => html`<option value=${action} .selected=${live(chosen.size === 1 && chosen.has(action))}>${texts[action]}</option>`,
    )}
  </select>`;
}

/** @param {Misfit} misfit @param {string} id @param {Dialog} dialog */
function misfitView(misfit, id, dialog) {
  return html`<li>
    <div>
      <label for=${id}>${placeOf(misfit)}</label>
      ${misfit.count === 1 ? html`<code>${shortened(misfit.first.cells.join(dialog.delimiter), 80)}</code>` : nothing}
      <p id="${id}-why">${reasonsOf(misfit, dialog).join(' ')}</p>
    </div>
    ${selectView(id, [misfit], dialog)}
  </li>`;
}

/** @param {Misfit[]} misfits @param {Dialog} dialog */
export function misfitsView(misfits, dialog) {
  if (misfits.length === 0) {
    return nothing;
  }
  const spoils = misfits.some(({ cells }) => cells.length > 0);
  const all = () => html`<li><div><label for="misfits-all">${t('csv_all_misfits')}</label></div>${selectView('misfits-all', misfits, dialog)}</li>`;
  return html`<section class="misfits" aria-labelledby="misfits-title">
    <div role="status">
      <h3 id="misfits-title">${t('csv_misfits')}</h3>
      ${spoils ? html`<p>${dialog.isNewTable ? t('csv_misfits_new') : t('csv_misfits_existing')}</p>` : nothing}
    </div>
    <ul>${misfits.length >= MANY ? all() : nothing}${byKey(
      misfits,
      ({ id }) => id,
      (misfit, i) => misfitView(misfit, `misfit-${i}`, dialog),
    )}</ul>
  </section>`;
}
