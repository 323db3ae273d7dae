// The arithmetic of the time line: its marks, its ticks and its zoom.

import { DAY, HOUR, localOffset } from '../api/local-time.js';
import { lsnDistance } from './lsn.js';
import { isLsn } from './moments.js';

/** @typedef {import('../api/types.js').Commit} Commit */
/** @typedef {import('../api/types.js').History} History */
/** @typedef {{from: number, to: number}} Range  in milliseconds since 1970 */

/**
 * An event on the time line. It is also the moment that a click on it chooses.
 *
 * @typedef {object} Mark
 * @property {'commit' | 'restore' | 'branch'} kind
 * @property {string} at an LSN
 * @property {number} time
 * @property {string} text
 */

const SHORTEST_RANGE_MS = 10_000;

const TICK_STEPS = [
  ...[1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800].map((seconds) => seconds * 1000),
  ...[1, 2, 3, 6, 12].map((hours) => hours * HOUR),
  ...[1, 2, 7, 14].map((days) => days * DAY),
];

/**
 * Returns the commits that a restore to this moment would undo.
 *
 * @param {Commit[]} commits
 * @param {import('./moments.js').Moment} moment
 */
export function commitsAfter(commits, { at, time = Number.POSITIVE_INFINITY }) {
  return commits.filter((commit) => !commit.undone && (isLsn(at) ? lsnDistance(at, commit.before_lsn) >= 0 : Date.parse(commit.at) > time));
}

/** @param {Range} range @param {number} time @returns {number} from 0 to 1 inside the range */
export function share({ from, to }, time) {
  return (time - from) / Math.max(1, to - from);
}

/**
 * Groups the marks that would cover each other.
 *
 * @param {Mark[]} marks oldest first
 * @param {Range} range
 * @param {number} slots how many marks fit side by side
 * @returns {Mark[][]}
 */
export function clusters(marks, range, slots) {
  /** @type {Mark[][]} */
  const groups = [];
  for (const mark of marks.filter(({ time }) => time >= range.from && time <= range.to)) {
    const last = groups.at(-1);
    if (last && share(range, mark.time) - share(range, last[0].time) < 1 / slots) {
      last.push(mark);
    } else {
      groups.push([mark]);
    }
  }
  return groups;
}

/**
 * @param {Range} window
 * @param {number} centre
 * @param {number} length
 * @returns {Range | undefined} a part of the window, or undefined if that is all of it
 */
export function rangeAround(window, centre, length) {
  const span = Math.max(SHORTEST_RANGE_MS, length);
  const from = Math.max(window.from, Math.min(centre - span / 2, window.to - span));
  return span < window.to - window.from ? { from, to: from + span } : undefined;
}

/** @param {Range} range */
export function canZoomIn({ from, to }) {
  return to - from > SHORTEST_RANGE_MS + 1;
}

/**
 * @param {Range} range
 * @param {number} most
 * @returns {{step: number, times: number[]}} round local times
 */
export function ticks({ from, to }, most) {
  const step = TICK_STEPS.find((one) => (to - from) / one < most) ?? to - from;
  const times = [];
  for (let wall = Math.ceil((from + localOffset(from)) / step) * step; wall - localOffset(to) <= to; wall += step) {
    times.push(wall - localOffset(wall - localOffset(from)));
  }
  return { step, times };
}

/**
 * Adds to a new first page of commits the older ones that were already loaded, unless that would leave a gap.
 *
 * @param {History} fresh
 * @param {History | undefined} known
 * @returns {History}
 */
export function withOlderCommits(fresh, known) {
  const last = fresh.notable_commits.at(-1)?.before_lsn;
  const joint = known?.notable_commits.findIndex(({ before_lsn }) => before_lsn === last) ?? -1;
  if (!known || !fresh.more_commits || joint < 0) {
    return fresh;
  }
  const older = known.notable_commits.slice(joint + 1).filter(({ before_lsn }) => lsnDistance(fresh.earliest_lsn, before_lsn) >= 0);
  return { ...fresh, notable_commits: [...fresh.notable_commits, ...older], more_commits: known.more_commits };
}

/** Returns the tables that a commit has changed, as SQL names them. @param {import('../api/types.js').Commit} commit */
export function tablesOf({ changes }) {
  const tables = changes
    .filter(({ object_type }) => ['table', 'column'].includes(object_type))
    .map(({ name }) => (name.match(/(?:"[^"]*")+|[^".]+/g) ?? []).slice(0, 2).join('.'));
  return [...new Set(tables)];
}
