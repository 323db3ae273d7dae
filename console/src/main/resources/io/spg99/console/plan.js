// The plan of a query, as PostgreSQL's EXPLAIN (FORMAT JSON) tells it, as a tree.

import { html, nothing } from 'lit-html';
import { count, milliseconds } from './format.js';
import { t } from './words.js';
import './words-monitoring.js';

/** @typedef {Record<string, any>} Node */

/** What is told of a step, beside its name and cost. */
const DETAILS = ['Index Cond', 'Recheck Cond', 'Hash Cond', 'Merge Cond', 'Join Filter', 'Filter', 'Sort Key', 'Group Key', 'Rows Removed by Filter'];

/**
 * The plan, if that is what a statement gave.
 *
 * @param {import('./types.js').SqlResult} result
 */
export function planOf({ fields, rows }) {
  if (fields.length !== 1 || fields[0].name !== 'QUERY PLAN' || !rows[0]?.[0]?.startsWith('[')) {
    return undefined;
  }
  try {
    return JSON.parse(rows[0][0]);
  } catch {
    return undefined;
  }
}

/** Of a step with those below it: time where it was measured, otherwise what PostgreSQL expects. @param {Node} node @returns {number} */
function cost(node) {
  return node['Actual Total Time'] === undefined ? node['Total Cost'] : node['Actual Total Time'] * node['Actual Loops'];
}

/**
 * @param {Node} node
 * @param {number} total
 * @returns {unknown}
 */
function stepView(node, total) {
  /** @type {Node[]} */
  const below = node.Plans ?? [];
  const own = Math.max(0, cost(node) - below.reduce((sum, step) => sum + cost(step), 0));
  const isMeasured = node['Actual Rows'] !== undefined;
  const of = [node['Index Name'], node['Relation Name'] ?? node['CTE Name'] ?? node['Function Name']].filter(Boolean).join(', ');
  return html`<li>
    <div class="step">
      <b>${node['Node Type']}</b> ${of ? html`<code>${of}</code>` : nothing}
      <meter min="0" max=${total || 1} value=${own} title=${t('plan_share')} aria-label=${t('plan_share')}></meter>
      <span>${t('sql_rows', { count: count(isMeasured ? Math.round(node['Actual Rows'] * node['Actual Loops']) : node['Plan Rows']) })}</span>
      ${isMeasured ? html`<span>${t('plan_expected', { count: count(node['Plan Rows'] * node['Actual Loops']) })}</span>` : nothing}
    </div>
    ${DETAILS.filter((name) => node[name] !== undefined).map((name) => html`<p><small>${name}</small> <code>${[node[name]].flat().join(', ')}</code></p>`)}
    ${below.length ? html`<ul>${below.map((step) => stepView(step, total))}</ul>` : nothing}
  </li>`;
}

/** @param {any} plans one for each query */
export function planView(plans) {
  return html`${plans.map((/** @type {Node} */ { Plan: plan, 'Execution Time': time }) => {
    const figures = time === undefined ? t('plan_cost', { cost: plan['Total Cost'] }) : milliseconds(time);
    return html`<section class="result plan" aria-label=${t('sql_explain')}>
      <header><b>${t('plan')}</b> <span>${figures}</span></header>
      <ul>${stepView(plan, cost(plan))}</ul>
    </section>`;
  })}`;
}
