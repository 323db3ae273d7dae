// Loads what a page shows, and keeps it current.

import { onChange } from './api.js';
import { checkContact, isLost, onContactChange } from './contact.js';
import { follow, MISSED } from './live.js';

/** A burst of events asks once. */
const SOON_MS = 150;

/** Between two loads that the user has not caused, a loader rests for twice as long as the last one took, within these limits. */
const LEAST_REST_MS = 500;
const MOST_REST_MS = 5000;

/** An answer can lag behind its event, so a loader that polls does so often for a while. */
const BUSY_MS = 2000;
const BUSY_FOR_MS = 6000;

/** @type {Set<Loader<any>>} */
const opened = new Set();

let redrawPage = () => {};

/** @param {() => void} listener called when a loader has something else to show */
export function onLoaded(listener) {
  redrawPage = listener;
}

/**
 * @template T
 * @typedef {object} Options
 * @property {(value: T | undefined) => number} [everyMs] gives the pause between polls
 * @property {(event: import('./types.js').Happening) => unknown} [concerns] selects the events that outdate the value; by default, all requests
 * @property {RegExp} [onlyAfter] is for a read that wakes a database or is audited: only a change at such a path or a selected event repeats it
 * @property {(value: T) => void} [loaded] gets each new value
 */

/** @template T */
export class Loader {
  /** Why the latest load has failed. @type {unknown} */
  problem;
  /** The latest answer to the present question. @type {T | undefined} */
  answer;
  redraw = () => redrawPage();
  /** Identifies the only request whose answer counts. @type {object | undefined} */
  #request;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #dueAt = Infinity;
  #restUntil = 0;
  #busyUntil = 0;

  /** @param {() => Promise<T>} read @param {Options<T>} [options] */
  constructor(read, options = {}) {
    this.read = read;
    this.options = options;
  }

  /** A failure hides the answer, except below the notice of a lost platform, which says how old the page is. */
  get value() {
    return this.problem && !isLost() ? undefined : this.answer;
  }

  open() {
    opened.add(this);
    return this.load();
  }

  close() {
    opened.delete(this);
    this.#request = undefined;
    clearTimeout(this.#timer);
  }

  /** Asks anew, and shows the old value until the answer or the failure comes. @param {number} [waitMs] for the user's next key */
  load(waitMs = 0) {
    return this.#ask(false, waitMs);
  }

  /** Asks a question to which the old value would be a wrong answer. */
  reset() {
    this.answer = this.problem = undefined;
    this.redraw();
    return this.load();
  }

  /** The page's other failures are likely to have the same cause, and this one may hide them. */
  retry() {
    for (const loader of [...opened].filter((one) => one === this || (one.problem && !one.options.onlyAfter))) {
      loader.load();
    }
  }

  /** Repeats the question soon. A running request ends first, so that a stream of events cannot starve the page. */
  refresh() {
    this.#dueAt = Math.min(this.#dueAt, performance.now() + SOON_MS);
    this.#schedule();
  }

  /** Takes a value, such as the answer to a change. It overtakes a running request. @param {T} value */
  show(value) {
    this.answer = value;
    this.#end(undefined);
    this.options.loaded?.(value);
  }

  /** @param {boolean} isRepeat @param {number} [waitMs] */
  async #ask(isRepeat, waitMs) {
    const request = {};
    this.#request = request;
    clearTimeout(this.#timer);
    if (waitMs) {
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
    if (request !== this.#request || !opened.has(this)) {
      return;
    }
    this.#dueAt = Infinity;
    const start = performance.now();
    const outcome = await this.read().then(
      (value) => ({ value }),
      // Without an answer, the page must first know whether the platform is lost.
      (problem) => Promise.resolve(problem?.status === 0 && checkContact()).then(() => ({ problem })),
    );
    if (request !== this.#request) {
      return;
    }
    const end = performance.now();
    this.#restUntil = end + Math.min(Math.max(LEAST_REST_MS, 2 * (end - start)), MOST_REST_MS);
    if ('value' in outcome) {
      this.show(outcome.value);
    } else {
      this.answer = isRepeat ? this.answer : undefined;
      this.#end(outcome.problem);
    }
  }

  /** @param {unknown} problem */
  #end(problem) {
    const now = performance.now();
    const pause = this.options.everyMs?.(this.answer) ?? Infinity;
    const isBusy = pause < Infinity && now < this.#busyUntil;
    this.problem = problem;
    this.#request = undefined;
    this.#dueAt = Math.min(this.#dueAt, now + pause, isBusy ? now + BUSY_MS : Infinity);
    this.#schedule();
    this.redraw();
  }

  /** A hidden tab asks nothing, and catches up when it is shown. */
  #schedule() {
    clearTimeout(this.#timer);
    if (opened.has(this) && !this.#request && this.#dueAt < Infinity) {
      this.#timer = setTimeout(() => document.hidden || this.#ask(true), Math.max(this.#dueAt, this.#restUntil) - performance.now());
    }
  }

  /** @param {import('./types.js').Happening} event */
  #onEvent(event) {
    const { onlyAfter, concerns = () => !onlyAfter && event.kind === 'operation' } = this.options;
    if (event.kind === MISSED ? !onlyAfter : concerns(event)) {
      this.#busyUntil = event.kind === MISSED || onlyAfter ? this.#busyUntil : performance.now() + BUSY_FOR_MS;
      this.refresh();
    }
  }

  /** @param {string} path */
  #onChange(path) {
    if (this.options.onlyAfter?.test(path) ?? true) {
      this.#restUntil = 0;
      this.refresh();
    }
  }

  /** A request to a frozen node may never end, so this does not wait for it. */
  #onReturn() {
    if (!this.options.onlyAfter) {
      this.problem = undefined;
      this.#ask(true);
    }
  }

  static {
    /** @param {(loader: Loader<unknown>) => void} tell */
    const each = (tell) => [...opened].forEach(tell);
    follow((event) => each((loader) => loader.#onEvent(event)));
    onChange((path) => each((loader) => loader.#onChange(path)));
    onContactChange((hasReturned) => hasReturned && each((loader) => loader.#onReturn()));
    document.addEventListener('visibilitychange', () => each((loader) => loader.#schedule()));
  }
}
