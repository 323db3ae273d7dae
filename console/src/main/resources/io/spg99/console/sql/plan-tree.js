// The steps of a measured plan as a tree. PostgreSQL gives the mean of one loop, and includes the steps below.

/** A step of EXPLAIN (FORMAT JSON). @typedef {Record<string, any>} Node */

/** The `time` in milliseconds, and the blocks of each kind in {@link BLOCKS}. @typedef {Record<string, number>} Figures */

/**
 * @typedef {object} Step
 * @property {Node} node
 * @property {Step | undefined} parent
 * @property {Step[]} below
 * @property {Step | undefined} gather in whose processes the step runs
 * @property {Step[]} parts the steps whose totals were subtracted from this one
 * @property {Figures} total of all loops and processes
 * @property {Figures} own
 */

/** @type {Record<string, string[]>} */
const BLOCKS = {
  hit: ['Shared Hit Blocks', 'Local Hit Blocks'],
  read: ['Shared Read Blocks', 'Local Read Blocks'],
  dirtied: ['Shared Dirtied Blocks', 'Local Dirtied Blocks'],
  temporary: ['Temp Written Blocks'],
};

export const BLOCK_KINDS = Object.keys(BLOCKS);

/** @template T @param {T[]} items @param {(item: T) => number} read */
export const sum = (items, read) => items.reduce((total, item) => total + read(item), 0);

/** @template {{below: T[]}} T @param {T} step @returns {T[]} it and all steps below it */
export const allSteps = (step) => [step, ...step.below.flatMap(allSteps)];

/** @param {{node: Node}} step @returns {number} */
export const loops = ({ node }) => node['Actual Loops'];

/** @param {Node} node a step, or the part of one worker in it */
export const timeOf = (node) => (node['Actual Total Time'] ?? 0) * (node['Actual Loops'] ?? 0);

/** Whether the step gives its rows to its parent. @param {{node: Node}} step */
export const isInput = ({ node }) => !['InitPlan', 'SubPlan', 'Trigger'].includes(node['Parent Relationship']);

/** @param {{node: Node}} step */
export const isGather = ({ node }) => node['Workers Launched'] !== undefined;

/** Subtracts only the inputs, so an own time can still be too large or negative. @param {Node} node @param {Step | undefined} parent */
export function stepOf(node, parent) {
  const blocks = Object.entries(BLOCKS).map(([kind, names]) => [kind, sum(names, (name) => node[name] ?? 0)]);
  /** @type {Figures} */
  const total = { ...Object.fromEntries(blocks), time: timeOf(node) };
  const gather = parent && isGather(parent) && isInput({ node }) ? parent : parent?.gather;
  /** @type {Step} */
  const step = { node, parent, gather, total, own: { ...total }, below: [], parts: [] };
  step.below = (node.Plans ?? []).map((/** @type {Node} */ child) => stepOf(child, step));
  for (const input of step.below.filter(isInput)) {
    if (input.gather === gather) {
      step.parts.push(input);
      step.own.time -= input.total.time;
    }
    for (const kind of BLOCK_KINDS) {
      take(kind, input.total[kind], [[step]]);
    }
  }
  return step;
}

/**
 * Takes an amount from one group after the other, and from the steps of a group in proportion to what they have.
 *
 * @param {string} kind of the figures
 * @param {number} amount
 * @param {Step[][]} groups
 * @returns {number} what the groups did not have
 */
export function take(kind, amount, groups) {
  let missing = amount;
  for (const group of groups) {
    const holders = group.filter((step) => step.own[kind] > 0);
    const held = sum(holders, (step) => step.own[kind]);
    const left = Math.max(0, held - missing);
    for (const { own } of holders) {
      own[kind] = (own[kind] * left) / held;
    }
    missing = Math.max(0, missing - held);
  }
  return missing;
}
