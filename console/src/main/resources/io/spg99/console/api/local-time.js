// Writes a time in the local zone. The first page needs this, but loads without moments.js.

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** @param {number} time @returns {number} how many milliseconds local time is ahead of UTC */
export function localOffset(time) {
  return -new Date(time).getTimezoneOffset() * MINUTE;
}

/** Names the zone, because the command line and the API need one. @param {number} time @returns {string} like `2026-12-26 14:05:00 UTC+1` */
export function localText(time) {
  const offset = localOffset(time);
  const apart = new Date(Math.abs(offset)).toISOString().slice(11, 16);
  const zone = (offset < 0 ? '-' : '+') + apart.replace(/^0?(\d+):00/, '$1');
  return `${new Date(time + offset).toISOString().slice(0, 19).replace('T', ' ')} UTC${offset ? zone : ''}`;
}
