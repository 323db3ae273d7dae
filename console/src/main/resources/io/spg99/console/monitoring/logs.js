// What a database's servers have logged for its tenant, newest first; it grows by itself.

import { html, nothing } from 'lit-html';
import { get, pathOf } from '../api/api.js';
import { moment } from '../ui/format.js';
import * as live from '../api/live.js';
import { emptyView, failedView, loadingView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { periodOf, periodView } from './period.js';
import './words-monitoring.js';

/** @typedef {import('../api/types.js').LogLine} LogLine */

const AT_ONCE = 200;

/** More is a matter for the file. */
const SHOWN = 2000;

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
    /** Newest first. @type {LogLine[] | undefined} */
    this.lines = undefined;
    /** @type {unknown} */
    this.problem = undefined;
    this.more = false;
    /** @type {EventSource | undefined} */
    this.source = undefined;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.soon = undefined;
  }

  open() {
    this.listen();
    // The browser gives up a stream after an error status, and does not notice one that died silently.
    this.unfollow = live.follow(({ kind }) => kind === live.MISSED && this.listen());
  }

  listen() {
    this.source?.close();
    const { search = '', since = '', until = '' } = this.filter;
    // With a period, the stream would repeat all its lines.
    this.source = new EventSource(`${this.path}?${new URLSearchParams({ follow: 'true', search })}`);
    // Told each time that it is connected: what came meanwhile is asked for.
    this.source.onopen = () => this.load();
    this.source.onmessage = (message) => {
      const line = JSON.parse(message.data);
      const time = Date.parse(line.at);
      this.add(time < Date.parse(since) || time >= Date.parse(until) ? [] : [line]);
      update();
    };
    this.source.onerror = () => {
      if (!this.lines) {
        this.load(); // it tells what is wrong
      }
    };
  }

  close() {
    clearTimeout(this.soon);
    this.unfollow?.();
    this.source?.close();
    this.source = undefined;
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('.logs input[type=search]'))?.focus();
  }

  /** @param {Record<string, string>} parameters */
  query(parameters) {
    return new URLSearchParams({ ...parameters, ...this.filter });
  }

  /** @param {LogLine[]} found */
  add(found) {
    const known = new Map((this.lines ?? []).map((line) => [line.id, line]));
    found.forEach((line) => known.set(line.id, line));
    this.lines = [...known.values()].sort((one, other) => other.id - one.id).slice(0, SHOWN);
  }

  /** @param {number} [before] id of the oldest line that is shown */
  async load(before) {
    const filter = this.filter;
    try {
      const query = this.query({ limit: String(AT_ONCE), ...(before ? { before: String(before) } : {}) });
      const { items } = await get(`${this.path}?${query}`);
      if (filter !== this.filter || !this.source) {
        return; // somebody looks for something else by now
      }
      this.add(items);
      if (before || !this.more) {
        this.more = items.length === AT_ONCE && (this.lines?.length ?? 0) < SHOWN;
      }
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    update();
  }

  /** @param {Event} event of the form */
  find(event) {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.currentTarget));
    const search = String(form.get('search')).trim();
    clearTimeout(this.soon);
    this.soon = setTimeout(() => {
      this.close();
      this.filter = { ...(search && { search }), ...periodOf(form) };
      this.lines = undefined;
      this.more = false;
      this.open();
      update();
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
      ${this.linesView()}
    </section>`;
  }

  linesView() {
    if (!this.lines) {
      return this.problem ? failedView(this.problem, () => this.load()) : loadingView();
    }
    if (this.lines.length === 0) {
      return Object.keys(this.filter).length > 0
        ? emptyView(t('no_match'), '')
        : emptyView(t('no_logs'), html`${t('no_logs_hint')}<br /><code>ALTER DATABASE "${this.name}" SET log_min_duration_statement = '200ms'</code>`);
    }
    return html`<section class="card">
      <ol class="lines" aria-label=${t('logs')}>${this.lines.map(lineView)}</ol>
      ${this.more ? html`<button class="quiet" @click=${() => this.load(this.lines?.at(-1)?.id)}>${t('older')}</button>` : nothing}
    </section>`;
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
