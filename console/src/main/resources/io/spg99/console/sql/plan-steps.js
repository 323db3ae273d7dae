// Works out what each step of a plan takes by itself. PostgreSQL gives each figure together with those of the steps below.

/** A step of EXPLAIN (FORMAT JSON). @typedef {Record<string, any>} Node */

/**
 * @typedef {object} Step
 * @property {Node} node
 * @property {number} total milliseconds if they were measured, and otherwise the estimated cost
 * @property {number} own the part of the total that is not in the steps below
 * @property {Record<string, number>} blocks of each kind in {@link BLOCKS}, without those of the steps below
 * @property {Step[]} below
 */

/** @type {Record<string, string[]>} */
const BLOCKS = {
  hit: ['Shared Hit Blocks', 'Local Hit Blocks'],
  read: ['Shared Read Blocks', 'Local Read Blocks'],
  dirtied: ['Shared Dirtied Blocks', 'Local Dirtied Blocks'],
  temporary: ['Temp Written Blocks'],
};

/** @param {number[]} numbers */
const sum = (numbers) => numbers.reduce((one, other) => one + other, 0);

/** @param {Node} node @param {Node[]} [without] @returns {Record<string, number>} */
export function blocksOf(node, without = []) {
  const count = (/** @type {Node} */ one, /** @type {string[]} */ names) => sum(names.map((name) => one[name] ?? 0));
  return Object.fromEntries(
    Object.entries(BLOCKS).map(([kind, names]) => [kind, Math.max(0, count(node, names) - sum(without.map((one) => count(one, names))))]),
  );
}

/** @param {Step} step @returns {Step[]} it and all steps below it */
export const allSteps = (step) => [step, ...step.below.flatMap(allSteps)];

/** @param {Step} step */
const isCte = ({ node }) => node['Subplan Name']?.startsWith('CTE ');

/**
 * @param {Node} node
 * @param {number} [processes] that run the step at the same time, whose times must not be added up
 * @returns {Step}
 */
export function stepOf(node, processes = 1) {
  const isMeasured = node['Actual Total Time'] !== undefined;
  const workers = node['Workers Launched'];
  const inParallel = (/** @type {Node} */ child) =>
    workers && child['Parent Relationship'] === 'Outer' ? child['Actual Loops'] / node['Actual Loops'] || 1 : processes;
  const below = /** @type {Node[]} */ (node.Plans ?? []).map((child) => stepOf(child, inParallel(child)));
  const total = isMeasured ? (node['Actual Total Time'] * node['Actual Loops']) / Math.min(processes, node['Actual Loops'] || 1) : (node['Total Cost'] ?? 0);
  // A CTE runs while a scan reads it, so it is measured as a part of that scan.
  const included = below.filter((step) => !isMeasured || !isCte(step));
  const steps = below.flatMap(allSteps);
  for (const cte of isMeasured ? below.filter(isCte) : []) {
    const scans = steps.filter((step) => `CTE ${step.node['CTE Name']}` === cte.node['Subplan Name']).sort((one, other) => other.total - one.total);
    if (scans.length > 0) {
      scans[0].own = Math.max(0, scans[0].own - cte.total);
      scans[0].blocks = blocksOf(scans[0].node, [cte.node]);
    } else {
      included.push(cte);
    }
  }
  const own = Math.max(0, total - sum(included.map((step) => step.total)));
  return {
    node,
    total,
    own,
    below,
    blocks: blocksOf(
      node,
      included.map((step) => step.node),
    ),
  };
}
