// What a statement gave, as a table and as CSV.

import { html, nothing } from 'lit-html';
import { csv, NUMBERS } from '../csv/csv.js';
import { saveFile } from '../csv/export.js';
import { count, milliseconds } from '../ui/format.js';
import { jsonButton, showValue } from '../data/value-view.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').SqlResult} SqlResult */

/** A longer value is cut in the table; the CSV has all of it. */
const SHOWN_LENGTH = 500;

/** PostgreSQL's types json and jsonb. */
const JSON_TYPES = [114, 3802];

/** @param {string | null} value @param {string} kind @param {SqlResult['fields'][0]} field */
function cellView(value, kind, { name, dataTypeID }) {
  if (value === null) {
    return html`<td class="null ${kind}">NULL</td>`;
  }
  const json = JSON_TYPES.includes(dataTypeID) ? jsonButton(name, () => showValue(name, value, true)) : nothing;
  return value.length > SHOWN_LENGTH
    ? html`<td title=${t('sql_cut', { count: count(value.length) })}>${json}${value.slice(0, SHOWN_LENGTH)}…</td>`
    : html`<td class=${kind}>${json}${value}</td>`;
}

/**
 * Says so if the statement's work is not committed.
 *
 * @param {SqlResult} result
 */
function outcomeView({ outcome }) {
  const words = {
    committed: '',
    prepared: t('sql_prepared'),
    rolled_back: t('sql_rolled_back'),
    unknown: t('sql_unknown'),
  }[outcome];
  return words ? html`<strong class="outcome">${words}</strong>` : nothing;
}

/**
 * @param {SqlResult} result
 * @param {number} maxRows that were asked for
 */
export function resultView(result, maxRows) {
  const { command, rowCount, truncated, milliseconds: took, fields, rows } = result;
  const kinds = fields.map((field) => (NUMBERS.includes(field.dataTypeID) ? 'number' : ''));
  const rowWords = rowCount === null ? nothing : html`<span>${t('sql_rows', { count: count(rowCount) })}</span>`;
  return html`<section class="result" aria-label=${command}>
    <header>
      <b>${command}</b> ${rowWords} ${outcomeView(result)} <span>${milliseconds(took)}</span>
      ${fields.length ? html`<button class="quiet small" @click=${() => saveFile(new Blob([csv(result)], { type: 'text/csv' }), 'result.csv')} title=${t('sql_csv_hint')}>CSV</button>` : nothing}
    </header>
    ${truncated ? html`<p class="cut">${t('sql_truncated', { count: count(maxRows) })}</p>` : nothing}
    ${fields.length
      ? html`<div class="rows" tabindex="0">
          <table>
            <thead><tr>${fields.map((field, i) => html`<th scope="col" class=${kinds[i]}>${field.name}</th>`)}</tr></thead>
            <tbody>${rows.map((row) => html`<tr>${row.map((value, i) => cellView(value, kinds[i], fields[i]))}</tr>`)}</tbody>
          </table>
        </div>`
      : nothing}
  </section>`;
}
