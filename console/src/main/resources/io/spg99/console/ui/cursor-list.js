// A list of the API in which each page begins after the last entry of the one before.

import { html } from 'lit-html';
import { get } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { count } from './format.js';
import { PAGE_ROWS, pagesView } from './paged-list.js';
import { loadedView } from './ui.js';
import { t } from './words.js';

/** The cursor of a page, and the number of entries before it. @typedef {{cursor?: any, offset: number}} Start */

/**
 * Reads one entry more than a page has, so that the last page offers no empty one.
 *
 * @param {string} path
 * @param {URLSearchParams | Record<string, string>} filter
 * @param {'before' | 'after'} parameter takes the ID of an entry
 * @param {unknown} cursor
 * @returns {Promise<any>} the answer, with the cursor of the next page in `next`
 */
export async function pageById(path, filter, parameter, cursor) {
  const query = new URLSearchParams(filter);
  query.set('limit', String(PAGE_ROWS + 1));
  if (cursor) {
    query.set(parameter, String(cursor));
  }
  const answer = await get(`${path}?${query}`);
  // A page of a log begins with its oldest line.
  const found = parameter === 'before' ? answer.items.toSorted((/** @type {any} */ a, /** @type {any} */ b) => b.id - a.id) : answer.items;
  const items = found.slice(0, PAGE_ROWS);
  return { ...answer, items, next: found.length > PAGE_ROWS ? items.at(-1).id : undefined };
}

/**
 * @template {{items: unknown[], next?: unknown, total?: number}} P
 * @extends {Loader<P & {starts: Start[]}>}
 */
export class CursorList extends Loader {
  /** Of the pages up to the wanted one. @type {Start[]} */
  starts = [{ offset: 0 }];

  /**
   * @param {(cursor: any) => Promise<P>} read gets no cursor for the first page
   * @param {import('../api/loader.js').Options<P & {starts: Start[]}>} [options]
   */
  constructor(read, options) {
    /** If a page has lost its entries, the one before replaces it. @param {Start[]} starts @returns {Promise<P & {starts: Start[]}>} */
    const readLast = async (starts) => {
      const page = await read(starts.at(-1)?.cursor);
      return page.items.length === 0 && starts.length > 1 ? readLast(starts.slice(0, -1)) : { ...page, starts };
    };
    super(() => readLast(this.starts), options);
  }

  /** @param {P & {starts: Start[]}} page */
  show(page) {
    this.starts = page.starts;
    super.show(page);
  }

  /** Begins again with the first page. */
  reset() {
    this.starts = [{ offset: 0 }];
    return super.reset();
  }

  /** @param {(page: P) => unknown} pageView */
  view(pageView) {
    return loadedView(this, (page) => html`${pageView(page)} ${this.pagesView(page)}`);
  }

  /** @param {P & {starts: Start[]}} page */
  pagesView({ starts, items, next, total }) {
    const { offset } = starts[starts.length - 1];
    const end = offset + items.length;
    const range = { from: count(offset + 1), to: count(end), total: count(total ?? 0) };
    /** @param {unknown} exists @param {Start[]} wanted */
    const turn = (exists, wanted) =>
      exists
        ? () => {
            this.starts = wanted;
            this.load();
          }
        : undefined;
    return pagesView(total ? t('range', range) : `${range.from}–${range.to}`, {
      first: turn(offset, starts.slice(0, 1)),
      previous: turn(offset, starts.slice(0, -1)),
      next: turn(next, [...starts, { cursor: next, offset: end }]),
    });
  }
}
