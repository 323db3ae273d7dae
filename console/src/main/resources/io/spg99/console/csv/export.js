// Saves all rows of a query as a CSV file, which the server streams.

import { html, nothing } from 'lit-html';
import { postForStream } from '../api/api.js';
import { size } from '../ui/format.js';
import { Refusal, say, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** The server's last line in a file that it cannot complete. */
const FAILED = /"EXPORT FAILED: ([^"]*)$/;

/** @param {Blob} content @param {string} name */
export function saveFile(content, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export class CsvExport {
  /** @param {string} path of the database */
  constructor(path) {
    this.path = path;
    /** @type {AbortController | undefined} */
    this.running = undefined;
    this.bytes = 0;
    /** @type {unknown} */
    this.problem = undefined;
  }

  /** @param {string} name of the file, without its ending @param {import('../api/types.js').Statement} query */
  async start(name, query) {
    const { signal } = (this.running = new AbortController());
    this.bytes = 0;
    this.problem = undefined;
    update();
    try {
      // People open this file in a spreadsheet, which must not run a value as a formula.
      saveFile(await this.receive(await postForStream(`${this.path}/export?exact=false`, query, signal)), `${name}.csv`);
      say(t('exported', { size: size(this.bytes) }));
    } catch (error) {
      this.problem = signal.aborted ? undefined : error;
    }
    this.running = undefined;
    update();
  }

  /**
   * The browser keeps a large blob on disk, and the page never holds more than a piece of it. Nothing is saved unless
   * the response is complete.
   *
   * @param {ReadableStream<Uint8Array>} stream
   */
  async receive(stream) {
    /** @type {Uint8Array} */
    let last = new Uint8Array();
    const counter = new TransformStream({
      transform: (piece, next) => {
        last = piece;
        this.bytes += piece.length;
        update();
        next.enqueue(piece);
      },
    });
    try {
      return await new Response(stream.pipeThrough(counter), { headers: { 'Content-Type': 'text/csv' } }).blob();
    } catch {
      throw new Refusal(`${t('export_failed')} ${FAILED.exec(new TextDecoder().decode(last))?.[1] ?? ''}`);
    }
  }

  /** @param {string} name of the file @param {() => import('../api/types.js').Statement} query @param {boolean} [isDisabled] */
  buttonView(name, query, isDisabled = false) {
    return this.running
      ? html`<button class="quiet bad" @click=${() => this.running?.abort()}>${t('export_cancel', { size: size(this.bytes) })}</button>`
      : html`<button class="quiet" title=${t('export_hint')} ?disabled=${isDisabled} @click=${() => this.start(name, query())}>${t('export')}</button>`;
  }

  problemView() {
    return this.problem ? html`<p class="problem" role="alert">${why(this.problem)}</p>` : nothing;
  }
}
