// The two fields that limit a log to a period. Their times are in the local zone.

import { html } from 'lit-html';
import { t } from '../ui/words.js';
import './words-monitoring.js';

/** These are also the names of the API's parameters. */
const ENDS = ['since', 'until'];

export function periodView() {
  return ENDS.map((end) => html`<label class="moment">${t(`period_${end}`)}<input name=${end} type="datetime-local" max="9999-01-01T00:00" /></label>`);
}

/** @param {FormData} form @returns {Record<string, string>} the ends that are filled in, as the API takes them */
export function periodOf(form) {
  return Object.fromEntries(ENDS.filter((end) => form.get(end)).map((end) => [end, new Date(String(form.get(end))).toISOString()]));
}
