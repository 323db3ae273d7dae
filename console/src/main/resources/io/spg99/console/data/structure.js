// The columns, indexes and constraints of a table.

import { html, nothing } from 'lit-html';
import { size } from '../ui/format.js';
import { listView } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @param {import('../api/types.js').Table} table */
export function structureView({ columns, key, indexes, constraints, definition }) {
  const code = (/** @type {string | null} */ text) => (text ? html`<code>${text}</code>` : '');
  /** @param {string} title @param {string[]} headings @param {unknown[][]} rows */
  const part = (title, headings, rows) => (rows.length ? html`<h3>${t(title)}</h3>${listView(headings, rows)}` : nothing);
  const nameView = (/** @type {string} */ name) => html`${name} ${key.includes(name) ? html`<small class="tag">${t('key')}</small>` : nothing}`;
  return html`${part(
    'columns',
    ['name', 'type', 'nullable', 'default'],
    columns.map((column) => [nameView(column.name), code(column.type), t(column.isNullable ? 'yes' : 'no'), code(column.default)]),
  )}
  ${part(
    'indexes',
    ['name', 'definition', 'bytes'],
    indexes.map((index) => [index.name, code(index.definition), size(index.bytes)]),
  )}
  ${part(
    'constraints',
    ['name', 'definition'],
    constraints.map((constraint) => [constraint.name, code(constraint.definition)]),
  )}
  ${definition ? html`<h3>${t('definition')}</h3><div class="code"><pre tabindex="0">${definition}</pre></div>` : nothing}`;
}
