// The form fields and the tags of masked and schema-only branches.

import { html, nothing } from 'lit-html';
import { isOwner } from '../api/rights.js';
import { t } from '../ui/words.js';

/** @param {string} hint */
export function scriptView(hint) {
  if (!isOwner()) {
    return nothing;
  }
  return html`<label>${t('prepare')}<textarea name="prepare" rows="3" spellcheck="false" autocapitalize="off"></textarea><small>${hint}</small></label>`;
}

export function preparationView() {
  return html`<label class="check"><input type="checkbox" name="schema_only" />${t('schema_only_choice')}</label> ${scriptView(t('prepare_hint'))}`;
}

/** Returns the fields of `from` that the form asks for. JSON leaves the undefined ones out. @param {FormData} form */
export function preparationOf(form) {
  return { prepare: form.get('prepare') || undefined, schema_only: form.has('schema_only') || undefined };
}

/** @param {import('../api/types.js').Database} branch */
export function preparedTagsView({ prepared }) {
  return html`${prepared?.schema_only ? html`<small class="tag">${t('schema_only')}</small>` : nothing}
  ${prepared?.prepare_sha256 || prepared?.required_prepare_sha256 ? html`<small class="tag">${t('prepared')}</small>` : nothing}`;
}
