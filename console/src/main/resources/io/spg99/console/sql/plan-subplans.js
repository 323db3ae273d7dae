// Finds the step that has run each subplan, CTE and trigger. A plan lists them elsewhere, so they would count twice.

import { allSteps, BLOCK_KINDS, isGather, isInput, loops, sum, take } from './plan-tree.js';

/** @typedef {import('./plan-tree.js').Figures} Figures */
/** @typedef {import('./plan-tree.js').Node} Node */
/** @typedef {import('./plan-tree.js').Step} Step */

/** PostgreSQL rounds the time of a loop to a microsecond, so the total of a million loops can be wrong by 500 ms. */
const ROUNDING_MS = 0.0005;

/** @param {Step} step @returns {Step[]} */
const ancestors = ({ parent }) => (parent ? [parent, ...ancestors(parent)] : []);

/** @param {{node: Node}} step */
const writes = ({ node }) => node['Node Type'] === 'ModifyTable';

/** @param {Step} step */
const runsInOneStep = (step) => step.node['Subplan Name']?.startsWith('InitPlan') && loops(step) === 1;

/** The less is known about the place of a subplan or a trigger, the later it gets what room is left. @param {Step} step */
const rankOf = (step) => [runsInOneStep(step), step.node['Subplan Name'], step.node['Constraint Name'], true].findIndex(Boolean);

/** @param {Step} step */
const startupOf = (step) => (step.node['Actual Startup Time'] ?? 0) * loops(step);

/** Subtracts each of these guests from the step that has run it. @param {Step} top */
export function subtractGuests(top) {
  const steps = allSteps(top);
  const users = usersOfSubplans(steps);
  const guests = steps.filter((step) => !isInput(step)).sort((one, other) => rankOf(one) - rankOf(other) || other.total.time - one.total.time);
  for (const guest of guests.filter(loops)) {
    subtract(guest, placesOf(guest, top, users.get(guest.node['Subplan Name']) ?? []));
  }
}

/** @param {Step[]} steps @returns {Map<string, Step[]>} by the name of each subplan or CTE, the steps that name it */
function usersOfSubplans(steps) {
  const users = new Map();
  for (const step of steps.filter(loops)) {
    const { Plans: _below, 'Subplan Name': _name, ...details } = step.node;
    const named = JSON.stringify(details).match(/\b(?:Init|Sub)Plan \w+/g) ?? [];
    for (const name of new Set([...named, ...(details['Node Type'] === 'CTE Scan' ? [`CTE ${details['CTE Name']}`] : [])])) {
      users
        .set(name, users.get(name) ?? [])
        .get(name)
        .push(step);
    }
  }
  return users;
}

/**
 * Returns the steps in which a subplan or a trigger can have run, in groups. The most likely ones come first.
 *
 * @param {Step} guest
 * @param {Step} top
 * @param {Step[]} users
 * @returns {Step[][]}
 */
function placesOf(guest, top, users) {
  const owner = /** @type {Step} */ (guest.parent);
  const { 'Parent Relationship': relationship, 'Subplan Name': name = '' } = guest.node;
  const inside = new Set(allSteps(guest));
  // A Gather runs an InitPlan for its workers before it starts them.
  const reachable = (/** @type {Step[]} */ steps) =>
    [...new Set(steps.map((step) => (step.gather === guest.gather ? step : step.gather)))].flatMap((step) =>
      step && step !== top && step.gather === guest.gather && !inside.has(step) ? step : [],
    );
  // The guest best explains the time of the step that has least besides.
  const leastFirst = (/** @type {Step[]} */ steps) => reachable(steps).sort((one, other) => one.own.time - other.own.time);
  if (relationship === 'Trigger') {
    // The plan does not say whether a trigger fires after the statement or within it.
    const writers = leastFirst(allSteps(top).filter(writes));
    return [[top], writers, [top, ...writers]];
  }
  if (name.startsWith('CTE ')) {
    // A CTE runs while its scans read it. One that writes also runs to its end after the plan.
    const scans = leastFirst(users.filter((scan) => ancestors(scan).includes(owner)));
    return writes(guest) ? [scans, [top], [...scans, top]] : [scans];
  }
  // A higher step usually only passes the result on. But it runs the subplan to choose partitions, or to restart an index scan.
  const higher = new Set(users.flatMap(ancestors));
  const lowest = users.filter((user) => !higher.has(user));
  if (relationship === 'SubPlan') {
    return [[owner], leastFirst([owner, ...lowest]), leastFirst([...users, ...higher, ...ancestors(owner)])];
  }
  // An InitPlan delays the first row of the first step that needs it.
  const delayed = reachable(lowest).filter((step) => startupOf(step) + 2 * ROUNDING_MS * loops(step) >= startupOf(guest));
  // A plan never shows the expression of a limit, and shows the output only with VERBOSE.
  const silent = users.length > 0 ? [] : allSteps(owner);
  return [delayed, ...[lowest, users, [...higher], silent.filter(({ node }) => node['Node Type'] === 'Limit'), silent].map(leastFirst)];
}

/**
 * Subtracts a subplan or a trigger from the first step or group that has room for it.
 *
 * @param {Step} guest
 * @param {Step[][]} groups
 */
function subtract(guest, groups) {
  const owner = /** @type {Step} */ (guest.parent);
  // Workers can outlast the guest's last row. The step that lists it then waits for them at the end.
  const waiting = allSteps(guest).some(isGather) ? [owner] : [];
  const half = Object.fromEntries(Object.entries(guest.total).map(([kind, amount]) => [kind, amount / 2]));
  const least = runsInOneStep(guest) ? { time: startupOf(guest) } : half;
  const choices = groups.flatMap((group) => [...group.map((step) => [step]), ...(runsInOneStep(guest) ? [] : [group])]);
  const hosts = choices.find((choice) => hasRoom(choice, guest, least) && hasRoom([...new Set([...choice, ...waiting])], guest, guest.total)) ??
    groups.find((group) => group.length > 0) ?? [owner];
  for (const kind of BLOCK_KINDS) {
    take(kind, guest.total[kind], [hosts, waiting]);
  }
  const missing = take('time', guest.total.time, [hosts, waiting]);
  hosts[0].own.time -= missing;
  hosts[0].parts.push(guest);
}

/** @param {Step[]} hosts @param {Step} guest @param {Figures} needed */
function hasRoom(hosts, guest, needed) {
  const rounding = ROUNDING_MS * sum([guest, ...hosts, ...hosts.flatMap((host) => host.parts)], loops);
  // Shares of blocks have fractions, and nothing counts the blocks outside the plan.
  const margin = (/** @type {string} */ kind) => (kind === 'time' ? rounding : hosts.some((host) => !host.parent) ? Infinity : 0.01);
  return hosts.length > 0 && Object.entries(needed).every(([kind, amount]) => sum(hosts, (host) => host.own[kind]) + margin(kind) >= amount);
}
