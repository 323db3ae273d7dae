// One column in the form of a row.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { indented, jsonTypeOf } from '../data/json.js';
import { EDITED_LENGTH } from '../data/statements.js';
import { count } from '../ui/format.js';
import { valueOf as typedValue } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { edited, withLineFeeds } from './line-ends.js';

/** A value is text, null for NULL, or undefined for the column's default. Without a default, undefined means that none is given yet. */
export class Field {
  /** @param {import('../api/types.js').Column} column @param {string | null | undefined} value */
  constructor(column, value) {
    this.column = column;
    /** Only the beginning was read, so it must never be written back. */
    this.isCut = (value?.length ?? 0) > EDITED_LENGTH;
    // A column of json stores its spaces, so only jsonb is indented.
    this.before = value && !this.isCut && jsonTypeOf(column) === 'jsonb' ? indented(value) : value;
    this.value = this.before;
  }

  get isChanged() {
    return this.value !== this.before;
  }

  get isLocked() {
    return this.column.isFixed || this.isCut;
  }

  /** @param {number} index @param {boolean} [hasFocus] */
  view(index, hasFocus = false) {
    const { name, type, category, isNullable, isFixed, default: byDefault } = this.column;
    /** @param {string | null | undefined} special @param {string} text */
    const box = (special, text) => {
      const toggle = () => {
        this.value = this.value !== special ? special : special === '' ? undefined : (this.before ?? this.column.choices?.[0] ?? '');
      };
      return html`<label class="check"
        ><input type="checkbox" aria-label="${text}: ${name}" .checked=${live(this.value === special)} @input=${toggle} />${text}</label
      >`;
    };
    const note = isFixed ? t('row_generated') : this.isCut ? t('row_too_long', { count: count(EDITED_LENGTH) }) : '';
    const isRequiredText = this.before === undefined && byDefault === null && category === 'S';
    return html`<div class="field">
      <label for="field-${index}">${name} <small>${type}</small></label>
      ${note ? nothing : html`${isNullable ? box(null, 'NULL') : nothing} ${byDefault === null ? nothing : box(undefined, t('default'))}`}
      ${isRequiredText ? box('', t('row_empty')) : nothing} ${this.inputView(`field-${index}`, hasFocus)} ${note ? html`<small>${note}</small>` : nothing}
    </div>`;
  }

  /** @param {string} id @param {boolean} hasFocus */
  inputView(id, hasFocus) {
    const { choices, default: byDefault } = this.column;
    const instead = this.value === null ? 'NULL' : this.value === undefined ? (byDefault ?? t('row_required')) : t('row_empty');
    if (choices && !this.isLocked) {
      const choose = (/** @type {Event} */ event) => {
        this.value = typedValue(event);
      };
      return html`<select id=${id} ?autofocus=${hasFocus} @input=${choose}>
        <option disabled .selected=${live(!choices.some((choice) => choice === this.value))}>${instead}</option>
        ${choices.map((choice) => html`<option value=${choice} .selected=${live(choice === this.value)}>${choice}</option>`)}
      </select>`;
    }
    const type = (/** @type {Event} */ event) => {
      this.value = edited(this.value ?? '', typedValue(event));
    };
    const text = this.isCut ? `${this.value?.slice(0, 500)}…` : withLineFeeds(this.value ?? '');
    return html`<textarea id=${id} rows="1" spellcheck="false" ?autofocus=${hasFocus} ?readonly=${this.isLocked} placeholder=${instead} .value=${live(text)} @input=${type}></textarea>`;
  }
}
