// Divides the events and the records of long operations into common pages.

import { rowsOf } from './activity-rows.js';

/** @typedef {import('../api/types.js').Happening} Happening */
/** @typedef {import('../api/types.js').Operation} Operation */

/** A page has the events below this ID, and the records from this offset on. @typedef {{before?: number, offset: number}} Cursor */

/**
 * Cuts both lists at the same time, so that the rows have no gap.
 *
 * @param {Happening[]} events newest first
 * @param {Operation[]} records newest first
 * @param {Cursor} cursor where both lists begin
 * @param {number} size A longer list goes on beyond its last entry.
 */
export function pageOf(events, records, cursor, size) {
  const end = Math.max(events[size] ? Date.parse(events[size - 1].at) : 0, records[size] ? Date.parse(records[size - 1].started_at) : 0);
  /** @template T @param {T[]} list @param {(entry: T) => string} timeOf */
  const cut = (list, timeOf) => list.slice(0, list.slice(0, size).findLastIndex((entry) => Date.parse(timeOf(entry)) >= end) + 1);
  const [ownEvents, ownRecords] = [cut(events, ({ at }) => at), cut(records, ({ started_at }) => started_at)];
  // An operation that began before the cut is also on this page, if it has events here or is still running.
  const earlier = records.slice(ownRecords.length).filter(({ id, state }) => state === 'running' || ownEvents.some((event) => event.operation_id === id));
  /** @type {Cursor | undefined} */
  const next = end ? { before: ownEvents.at(-1)?.id ?? cursor.before, offset: cursor.offset + ownRecords.length } : undefined;
  return { items: rowsOf(ownEvents, [...ownRecords, ...earlier]), next };
}
