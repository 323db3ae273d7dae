// A page whose code is fetched when it is first opened: others load without it.

import { isLost } from '../api/contact.js';
import { failedView, loadingView, update } from './ui.js';

/** @typedef {import('../api/types.js').Page} Page */

/** The style sheets that were requested, by name. @type {Map<string, Promise<unknown>>} */
const styles = new Map();

/**
 * @param {string} name of an element
 * @param {Record<string, string>} properties
 * @returns {Promise<unknown>} when it is loaded
 */
export function load(name, properties) {
  return new Promise((resolve, reject) => {
    const element = Object.assign(document.createElement(name), properties);
    element.addEventListener('load', resolve);
    element.addEventListener('error', reject);
    document.head.append(element);
  });
}

/**
 * Waits for a module and its style sheet.
 *
 * @template T
 * @param {string} style
 * @param {Promise<T>} module
 */
export async function withStyle(style, module) {
  if (!styles.has(style)) {
    styles.set(style, load('link', { rel: 'stylesheet', href: `/console/${style}` }).catch(() => styles.delete(style)));
  }
  return (await Promise.all([module, styles.get(style)]))[0];
}

/** @implements {Page} */
export class LaterPage {
  /** @param {() => Promise<Page>} fetch */
  constructor(fetch) {
    this.fetch = fetch;
    this.isOpen = false;
    /** @type {Page | undefined} */
    this.page = undefined;
    /** @type {unknown} */
    this.problem = undefined;
  }

  async open() {
    const isRetry = !!this.problem;
    this.isOpen = true;
    this.problem = undefined;
    try {
      const page = await this.fetch();
      if (this.isOpen) {
        this.page = page;
        page.open();
      }
    } catch (error) {
      this.problem = error;
      // Some browsers remember that a module failed to load, and never request it again.
      if (isRetry && this.isOpen && !isLost() && !document.querySelector('dialog[open]')) {
        location.reload();
      }
    }
    update();
  }

  close() {
    this.isOpen = false;
    this.page?.close();
  }

  title() {
    return this.page?.title?.();
  }

  search() {
    this.page?.search?.();
  }

  refresh() {
    this.page?.refresh?.();
  }

  view() {
    if (this.page) {
      return this.page.view();
    }
    return this.problem ? failedView(this.problem, () => this.open()) : loadingView();
  }
}
