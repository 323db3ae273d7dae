// What a database's servers have logged for its tenant, newest first; it grows by itself.

import { html, nothing } from 'lit-html';
import { pathOf } from '../api/api.js';
import { moment } from '../ui/format.js';
import * as live from '../api/live.js';
import { CursorList, pageById } from '../ui/cursor-list.js';
import { emptyView } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { periodOf, periodView } from './period.js';
import './words-monitoring.js';

/** @typedef {import('../api/types.js').LogLine} LogLine */

/** After the last letter typed. */
const SEARCH_MS = 250;

export class LogsPage {
  /**
   * @param {string} tenant
   * @param {string} name
   */
  constructor(tenant, name) {
    this.path = `${pathOf({ tenant, name })}/logs`;
    this.name = name;
    /** The text and the period, as parameters of the API. @type {Record<string, string>} */
    this.filter = {};
    /** @type {CursorList<{items: LogLine[]}>} */
    this.lines = new CursorList((cursor) => pageById(this.path, this.filter, 'before', cursor), { concerns: () => false });
    /** @type {EventSource | undefined} */
    this.source = undefined;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
  }

  open() {
    this.lines.open();
    this.listen();
    // The browser gives up a stream after an error status, and does not notice one that died silently.
    this.unfollow = live.follow(({ kind }) => kind === live.MISSED && this.listen());
  }

  listen() {
    this.source?.close();
    const { search = '' } = this.filter;
    // With a period, the stream would repeat all its lines.
    this.source = new EventSource(`${this.path}?${new URLSearchParams({ follow: 'true', search })}`);
    // Lines may have come while the stream was not connected.
    this.source.onopen = this.source.onmessage = () => this.lines.refresh();
  }

  close() {
    clearTimeout(this.soon);
    this.unfollow?.();
    this.source?.close();
    this.lines.close();
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('.logs input[type=search]'))?.focus();
  }

  /** @param {Record<string, string>} parameters */
  query(parameters) {
    return new URLSearchParams({ ...parameters, ...this.filter });
  }

  /** @param {Event} event of the form */
  find(event) {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.currentTarget));
    const search = String(form.get('search')).trim();
    clearTimeout(this.soon);
    this.soon = setTimeout(() => {
      this.filter = { ...(search && { search }), ...periodOf(form) };
      this.lines.reset();
      this.listen();
    }, SEARCH_MS);
  }

  view() {
    const find = (/** @type {Event} */ event) => this.find(event);
    return html`<section class="logs">
      <form class="filters" @input=${find} @submit=${find}>
        <label class="search"
          ><input
            type="search"
            name="search"
            placeholder=${t('search_logs')}
            aria-label=${t('search_logs')} /><kbd>/</kbd></label
        >
        ${periodView()}
        <a href="${this.path}?${this.query({ format: 'text' })}" download>${t('download')}</a>
      </form>
      ${this.lines.view(({ items }) => this.linesView(items))}
    </section>`;
  }

  /** @param {LogLine[]} lines */
  linesView(lines) {
    if (lines.length === 0) {
      return Object.keys(this.filter).length > 0
        ? emptyView(t('no_match'), '')
        : emptyView(t('no_logs'), html`${t('no_logs_hint')}<br /><code>ALTER DATABASE "${this.name}" SET log_min_duration_statement = '200ms'</code>`);
    }
    return html`<section class="card"><ol class="lines" aria-label=${t('logs')}>${lines.map(lineView)}</ol></section>`;
  }
}

/** @param {LogLine} line */
function lineView(line) {
  return html`<li class=${line.severity.toLowerCase()}>
    <time datetime=${line.at}>${moment(line.at)}</time>
    <b>${line.severity}</b>
    <span>${line.message} ${line.code ? html`<small class="tag">${line.code}</small>` : nothing} ${line.process ? html`<small>${t('process', line)}</small>` : nothing}</span>
  </li>`;
}
