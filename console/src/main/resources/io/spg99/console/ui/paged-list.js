// A list of the API that is shown one page at a time.

import { html, nothing } from 'lit-html';
import { Loader } from '../api/loader.js';
import { count } from './format.js';
import { loadedView } from './ui.js';
import { t } from './words.js';

export const PAGE_ROWS = 100;

/**
 * Reads pages by `limit` and `offset`.
 *
 * @template {{total: number}} P
 * @extends {Loader<P & {offset: number}>}
 */
export class PagedList extends Loader {
  offset = 0;

  /**
   * @param {(page: URLSearchParams) => Promise<P>} read
   * @param {import('../api/loader.js').Options<P & {offset: number}> & {rows?: number}} [options]
   */
  constructor(read, { rows = PAGE_ROWS, ...options } = {}) {
    /** If the list has shrunk, its last page replaces an empty one. @param {number} offset @returns {Promise<P & {offset: number}>} */
    const readFrom = async (offset) => {
      const page = await read(new URLSearchParams({ limit: String(rows), offset: String(offset) }));
      return offset > 0 && offset >= page.total ? readFrom(lastOffset(page.total, rows)) : { ...page, offset };
    };
    super(() => readFrom(this.offset), options);
    this.rows = rows;
  }

  /** @param {P & {offset: number}} page */
  show(page) {
    this.offset = page.offset;
    super.show(page);
  }

  /** @param {number} offset @param {number} [waitMs] */
  turnTo(offset, waitMs) {
    this.offset = offset;
    return this.load(waitMs);
  }

  /** @param {(page: P) => unknown} pageView */
  view(pageView) {
    return loadedView(this, (page) => html`${pageView(page)} ${this.pagesView(page)}`);
  }

  /** @param {{offset: number, total: number}} page */
  pagesView({ offset, total }) {
    const { rows } = this;
    const end = Math.min(offset + rows, total);
    /** @param {boolean} exists @param {number} wanted */
    const turn = (exists, wanted) => (exists ? () => this.turnTo(wanted) : undefined);
    return pagesView(t('range', { from: count(offset + 1), to: count(end), total: count(total) }), {
      first: turn(offset > 0, 0),
      previous: turn(offset > 0, Math.max(0, offset - rows)),
      next: turn(end < total, end),
      last: turn(end < total, lastOffset(total, rows)),
    });
  }
}

/** @param {number} total @param {number} rows of a full page */
function lastOffset(total, rows) {
  return Math.max(0, Math.ceil(total / rows) - 1) * rows;
}

/**
 * Says which part of a list is shown, and turns its pages. A whole list needs neither.
 *
 * @param {string} range
 * @param {Partial<Record<'first' | 'previous' | 'next' | 'last', () => unknown>>} turns a name without a function is a disabled button
 */
export function pagesView(range, turns) {
  /** @param {keyof typeof turns} name @param {string} sign */
  const button = (name, sign) =>
    name in turns
      ? html`<button type="button" class="quiet small" aria-label=${t(name)} ?disabled=${!turns[name]} @click=${turns[name]}>${sign}</button>`
      : nothing;
  return turns.previous || turns.next
    ? html`<footer class="pages"><span>${range}</span> ${button('first', '«')} ${button('previous', '←')} ${button('next', '→')} ${button('last', '»')}</footer>`
    : nothing;
}
