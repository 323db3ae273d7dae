// Works out what each step of a measured plan has taken by itself, in all its loops.

import { subtractGuests } from './plan-subplans.js';
import { allSteps, isGather, isInput, loops, stepOf, sum, take, timeOf } from './plan-tree.js';

/** @typedef {import('./plan-tree.js').Node} Node */
/** @typedef {import('./plan-tree.js').Step} Step */

/**
 * Returns a step for the time outside the plan, with the plan and the triggers below it. The own times of all steps add up to
 * the time of the execution.
 *
 * @param {Node} plan of one query
 */
export function measuredSteps({ Plan: root, Triggers: triggers = [], 'Execution Time': time }) {
  const fired = triggers.map((/** @type {Node} */ one) => ({ ...one, 'Parent Relationship': 'Trigger', 'Actual Total Time': one.Time, 'Actual Loops': 1 }));
  const Plans = [root, ...fired];
  const top = stepOf({ 'Actual Total Time': time ?? sum(Plans, timeOf), 'Actual Loops': 1, Plans }, undefined);
  const steps = allSteps(top);
  subtractGuests(top);
  for (const step of steps.toReversed()) {
    settleRounding(step, steps);
  }
  steps.filter(isGather).forEach(shareElapsedTime);
  return top;
}

/**
 * A step's parts can seem to take longer than the step itself. The figure with the most loops is then the wrong one.
 *
 * @param {Step} step
 * @param {Step[]} steps of the whole plan
 */
function settleRounding(step, steps) {
  const { own, parent, parts, gather } = step;
  const excess = -own.time;
  if (excess <= 0) {
    return;
  }
  own.time = 0;
  const [coarsest] = parts.toSorted((one, other) => loops(other) - loops(one));
  if (parent && isInput(step) && parent.gather === gather && loops(step) >= loops(coarsest)) {
    parent.own.time -= excess;
  } else {
    const groups = [[coarsest], allSteps(coarsest), steps].map((group) => group.filter((other) => other.gather === gather));
    take('time', excess, groups);
  }
}

/**
 * The steps below a Gather have the times of all processes. They get the time of the busiest process instead, for which the
 * Gather has waited, and keep their proportions.
 *
 * @param {Step} gather
 */
function shareElapsedTime(gather) {
  const [input] = gather.below.filter(isInput);
  const steps = allSteps(input);
  const all = sum(steps, (step) => step.own.time);
  if (all === 0) {
    return;
  }
  const processes = Math.max(1, loops(input) / loops(gather));
  /** Only EXPLAIN VERBOSE has them. @type {number[]} */
  const workers = (input.node.Workers ?? []).map(timeOf).filter(Boolean);
  const leader = workers.length > 0 ? all - sum(workers, (time) => time) : 0;
  const busiest = steps.reduce((most, step) => Math.max(most, step.total.time / Math.min(processes, loops(step) || 1)), Math.max(leader, ...workers));
  const elapsed = Math.min(busiest, all, gather.own.time);
  take('time', all - elapsed, [steps]);
  gather.own.time -= elapsed;
}
