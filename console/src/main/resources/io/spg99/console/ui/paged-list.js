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
    return html`${itemsView(items)} ${pagesView({ offset, shown: items.length, total }, SHOWN, (wanted) => this.load(wanted))}`;
  }
}

/**
 * Says which part of a list is shown, and turns its pages. A whole list needs neither.
 *
 * @param {{offset: number, shown: number, total: number}} page
 * @param {number} limit the rows of a full page
 * @param {(offset: number) => void} turn
 */
export function pagesView({ offset, shown, total }, limit, turn) {
  const end = offset + shown;
  return total > shown
    ? html`<footer class="pages">
        <span>${t('range', { from: Math.min(offset + 1, end), to: end, total })}</span>
        <button class="quiet small" aria-label=${t('previous')} ?disabled=${offset === 0} @click=${() => turn(Math.max(0, offset - limit))}>←</button>
        <button class="quiet small" aria-label=${t('next')} ?disabled=${end >= total} @click=${() => turn(offset + limit)}>→</button>
      </footer>`
    : nothing;
}
