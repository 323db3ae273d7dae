// Reads the events and the long operations of a list of activity.

import { get } from '../api/api.js';
import { PAGE_ROWS } from '../ui/paged-list.js';
import { isRunning, rowsOf } from './activity-rows.js';
import { loadTexts } from './happenings.js';

/** As `GET /v2/activity` takes it. @typedef {{database?: string, kind?: string}} Filter */
/** @typedef {{items: import('./activity-rows.js').Row[]}} FeedPage */

/** A record changes without an event. So records are polled, often while one is running. */
const BUSY_MS = 2000;
const CALM_MS = 30_000;

/** Reads one entry more of each list than a page has. @param {Filter} filter @param {import('./activity-pages.js').Cursor} [cursor] */
export async function readFeed(filter, cursor = { offset: 0 }) {
  const { database } = filter;
  const limit = String(PAGE_ROWS + 1);
  const [events, records] = await Promise.all([
    get(`/v2/activity?${new URLSearchParams({ ...filter, limit, ...(cursor.before ? { before: String(cursor.before) } : {}) })}`),
    get(`/v2/operations?${new URLSearchParams({ ...(database ? { database } : {}), limit, offset: String(cursor.offset) })}`),
  ]);
  const items = rowsOf(events.items, records.items);
  await loadTexts(items);
  return { items, events: events.items, records: records.items };
}

/** Returns the options of a loader. @param {Filter} filter its present values count */
export function feedOptions(filter) {
  return {
    everyMs: (/** @type {FeedPage | undefined} */ page) => (page?.items.some(isRunning) ? BUSY_MS : CALM_MS),
    concerns: (/** @type {import('../api/types.js').Happening} */ { tenant, name, kind, operation_id }) =>
      (!filter.database || filter.database === `${tenant}/${name}`) && (!filter.kind || filter.kind === kind || operation_id),
  };
}
