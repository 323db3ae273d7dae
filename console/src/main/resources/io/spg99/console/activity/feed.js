// Loads the events and the long operations of a list of activity, and keeps them up to date.

import { get } from '../api/api.js';
import * as live from '../api/live.js';
import { poll } from '../api/polling.js';
import { update } from '../ui/ui.js';
import { mergeRecords, rowsOf } from './activity-rows.js';
import { loadOperationTexts } from './happenings.js';

/** @typedef {import('../api/types.js').Happening} Happening */
/** @typedef {import('../api/types.js').Operation} Operation */

const AT_ONCE = 100;
const MOST_KEPT = 2000;

/** A record changes without an event, and may be written after its event. So records are polled, often while something happens. */
const BUSY_MS = 2000;
const CALM_MS = 30_000;
const BUSY_AFTER_EVENT_MS = 6000;

export class Feed {
  /** @param {{database?: string, kind?: string}} filter as `GET /v2/activity` takes it */
  constructor(filter) {
    this.filter = filter;
    /** @type {Happening[] | undefined} */
    this.events = undefined;
    /** @type {Operation[]} */
    this.records = [];
    /** New steps of operations. They are hidden until their records have been asked for. @type {Set<Happening>} */
    this.held = new Set();
    this.hasOlder = { events: false, records: false };
    /** @type {unknown} */
    this.problem = undefined;
    this.polledAt = Date.now();
    this.busyUntil = 0;
  }

  open() {
    this.load();
    this.unfollow = live.follow((event) => this.onEvent(event));
    this.stopPolling = poll(() => this.refresh(), BUSY_MS);
  }

  close() {
    this.unfollow?.();
    this.stopPolling?.();
  }

  rows() {
    const shown = this.events?.filter((event) => !this.held.has(event));
    return shown && rowsOf(shown, this.records, this.hasOlder);
  }

  canLoadOlder() {
    return (this.hasOlder.events || this.hasOlder.records) && Math.max(this.events?.length ?? 0, this.records.length) < MOST_KEPT;
  }

  /** @param {Happening} event */
  onEvent(event) {
    const { database, kind = event.kind } = this.filter;
    if (event.kind === live.MISSED) {
      this.load();
    } else if (!database || database === `${event.tenant}/${event.name}`) {
      if (event.operation_id || event.kind === 'operation') {
        this.busyUntil = Date.now() + BUSY_AFTER_EVENT_MS;
      }
      if (this.events && kind === event.kind) {
        this.hasOlder.events ||= this.events.length >= MOST_KEPT;
        this.events = [event, ...this.events].slice(0, MOST_KEPT);
        if (event.operation_id && this.held.size < MOST_KEPT) {
          this.held.add(event);
        }
        update();
      }
    }
  }

  /** @param {boolean} [older] whether to add the next page; otherwise everything is loaded again */
  async load(older = false) {
    const [events, records] = older ? [this.events ?? [], this.records] : [[], []];
    const before = events.findLast(({ id }) => id)?.id;
    const query = new URLSearchParams({ ...this.filter, limit: String(AT_ONCE), ...(before ? { before: String(before) } : {}) });
    try {
      const [{ items }, page] = await Promise.all([get(`/v2/activity?${query}`), this.recordsFrom(records.length)]);
      this.events = older ? [...(this.events ?? []), ...items] : items;
      this.records = mergeRecords(older || !page ? this.records : [], page ?? []);
      this.hasOlder = { events: items.length === AT_ONCE, records: page?.length === AT_ONCE };
      this.problem = undefined;
    } catch (error) {
      this.problem = error;
    }
    update();
  }

  /** After a failure, the events are shown alone. @param {number} offset @returns {Promise<Operation[] | undefined>} */
  async recordsFrom(offset) {
    const { database } = this.filter;
    const query = new URLSearchParams({ ...(database ? { database } : {}), limit: String(AT_ONCE), offset: String(offset) });
    try {
      const { items } = await get(`/v2/operations?${query}`);
      if (items.length > 0) {
        await loadOperationTexts();
      }
      return items;
    } catch {
      return undefined;
    }
  }

  async refresh() {
    const running = this.records.filter(({ state }) => state === 'running');
    const held = [...this.held];
    if (running.length + held.length === 0 && Date.now() > this.busyUntil && Date.now() < this.polledAt + CALM_MS) {
      return;
    }
    this.polledAt = Date.now();
    const page = await this.recordsFrom(0);
    const beyondPage = page ? running.filter(({ id }) => !page.some((record) => record.id === id)) : [];
    const others = await Promise.all(beyondPage.map((record) => get(`/v2/operations/${encodeURIComponent(record.id)}`).catch(() => record)));
    this.records = mergeRecords(this.records, [...(page ?? []), ...others]).slice(0, MOST_KEPT);
    for (const event of held) {
      this.held.delete(event);
    }
    update();
  }
}
