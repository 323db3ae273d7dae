// A list of the API that is shown one page at a time.

import { html, nothing } from 'lit-html';
import { get } from '../api/api.js';
import { failedView, loadingView, update } from './ui.js';
import { t } from './words.js';

const SHOWN = 100;

/** @template T */
export class PagedList {
  /** @param {string} path */
  constructor(path) {
    this.path = path;
    this.offset = 0;
    /** @type {{items: T[], total: number, offset: number} | undefined} */
    this.page = undefined;
    /** @type {unknown} */
    this.problem = undefined;
    /** Counts the requests, so that a late answer to an earlier one is ignored. */
    this.requests = 0;
  }

  /** @param {number} offset @returns {Promise<void>} */
  async load(offset = this.offset) {
    const request = ++this.requests;
    this.offset = offset;
    try {
      const page = await get(`${this.path}?limit=${SHOWN}&offset=${offset}`);
      if (request !== this.requests) {
        return;
      }
      if (page.items.length === 0 && offset > 0) {
        return await this.load(offset - SHOWN);
      }
      this.page = page;
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    update();
  }

  /** @param {(items: T[]) => unknown} itemsView */
  view(itemsView) {
    if (this.problem || !this.page) {
      return this.problem ? failedView(this.problem, () => this.load()) : loadingView();
    }
    const { items, total, offset } = this.page;
    const end = offset + items.length;
    return html`${itemsView(items)}
    ${
      total > items.length
        ? html`<footer class="pages">
            <span>${t('range', { from: offset + 1, to: end, total })}</span>
            <button class="quiet small" aria-label=${t('previous')} ?disabled=${offset === 0} @click=${() => this.load(offset - SHOWN)}>←</button>
            <button class="quiet small" aria-label=${t('next')} ?disabled=${end >= total} @click=${() => this.load(offset + SHOWN)}>→</button>
          </footer>`
        : nothing
    }`;
  }
}
