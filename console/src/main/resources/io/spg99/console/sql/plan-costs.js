// Works out each step's own part of a plan's estimated cost. PostgreSQL gives the cost of one loop, with the steps below.

import { sum } from './plan-tree.js';

/** @typedef {import('./plan-tree.js').Node} Node */

/** A step whose `time` is a cost. @typedef {{node: Node, below: Estimate[], own: import('./plan-tree.js').Figures}} Estimate */

/** These keep their rows, so a further loop costs them little. */
const CACHES = ['Materialize', 'Memoize'];

/** Returns how often a child runs at least in one loop of its parent. @param {Node} node @param {Node} child */
function loopsOf(node, child) {
  const { 'Parent Relationship': relationship, 'Subplan Name': name } = child;
  if (relationship === 'SubPlan') {
    return JSON.stringify(node).includes(`hashed ${name})`) ? 1 : node['Plan Rows'];
  }
  if (relationship === 'Inner' && node['Node Type'] === 'Nested Loop' && !CACHES.includes(child['Node Type'])) {
    return node.Plans.find((/** @type {Node} */ other) => other['Parent Relationship'] === 'Outer')['Plan Rows'];
  }
  return 1;
}

/**
 * @param {Node} node
 * @param {number} [total] the cost of all its loops
 * @returns {Estimate}
 */
export function estimatedSteps(node, total = node['Total Cost'] ?? 0) {
  /** @type {Node[]} */
  const children = node.Plans ?? [];
  const costOf = (/** @type {Node} */ child) => (child['Total Cost'] ?? 0) * (loopsOf(node, child) || 1);
  const below = sum(children, costOf);
  // A step that stops early, such as Limit, costs less than the steps below it.
  const scale = total / (Math.max(node['Total Cost'] ?? 0, below) || 1);
  return { node, own: { time: Math.max(0, total - below * scale) }, below: children.map((child) => estimatedSteps(child, costOf(child) * scale)) };
}
