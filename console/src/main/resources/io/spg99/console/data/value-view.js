// The dialog that shows one long value, and JSON with its structure.

import { html, nothing } from 'lit-html';
import { count } from '../ui/format.js';
import { ask, copyButton } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { indented, jsonParts } from './json.js';
import { EDITED_LENGTH } from './statements.js';

/** Colours for more characters than this would make the page slow. */
const COLOURED_LENGTH = 50_000;

/** @param {string} json */
function jsonView(json) {
  return json.length > COLOURED_LENGTH
    ? indented(json)
    : jsonParts(json).map(({ text, kind }) => (kind ? html`<span class="json-${kind}">${text}</span>` : text));
}

/** @param {string} title @param {string | null} value @param {boolean} isJson */
export function showValue(title, value, isJson) {
  const isCut = value !== null && value.length > EDITED_LENGTH;
  const text = value?.slice(0, EDITED_LENGTH) ?? 'NULL';
  const content = isJson ? jsonView(text) : text;
  ask({
    title,
    wide: true,
    view: () => html`<div class="code value"><pre tabindex="0">${content}</pre></div>
      ${isCut ? html`<p class="hint">${t('value_cut', { count: count(EDITED_LENGTH) })}</p>` : value ? html`<p>${copyButton(value)}</p>` : nothing}`,
  });
}

/** @param {string} column @param {() => void} show @param {number} [tabIndex] */
export function jsonButton(column, show, tabIndex = 0) {
  const label = t('json_show', { column });
  return html`<button class="cell-action json" tabindex=${tabIndex} aria-label=${label} title=${label} @click=${show}></button>`;
}
