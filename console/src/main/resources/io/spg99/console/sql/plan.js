// The plan of a query, as PostgreSQL's EXPLAIN (FORMAT JSON) tells it, as a tree.

import { html, nothing } from 'lit-html';
import { count, milliseconds, size } from '../ui/format.js';
import { allSteps, blocksOf, stepOf } from './plan-steps.js';
import { t } from '../ui/words.js';
import '../data/words-data.js';

/** @typedef {import('./plan-steps.js').Node} Node */
/** @typedef {import('./plan-steps.js').Step} Step */

/** What is told of a step, beside its name and cost. */
const DETAILS = [
  ...['Subplan Name', 'Join Type', 'Index Cond', 'Recheck Cond', 'Hash Cond', 'Merge Cond', 'Join Filter', 'Filter', 'Sort Key', 'Group Key'],
  ...['Sort Method', 'Rows Removed by Filter', 'Rows Removed by Join Filter', 'Heap Fetches', 'Workers Launched'],
];

const BLOCK_BYTES = 8192;

/**
 * The plan, if that is what a statement gave.
 *
 * @param {import('../api/types.js').SqlResult} result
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

/** @param {Record<string, number>} blocks */
function blocksView(blocks) {
  const parts = Object.entries(blocks).flatMap(([kind, number]) => (number > 0 ? t(`plan_${kind}`, { count: count(number), size: size(number * BLOCK_BYTES) }) : []));
  return parts.length > 0 ? html`<p class="buffers"><small>${t('plan_buffers')}</small> ${parts.join(', ')}</p>` : nothing;
}

/** @param {Node} node */
function rowsView(node) {
  const loops = node['Actual Loops'];
  if (!loops) {
    return html`<span>${loops === 0 ? t('plan_never') : t('sql_rows', { count: count(node['Plan Rows'] ?? 0) })}</span>`;
  }
  const expected = node['Plan Rows'] === undefined ? '' : ` (${t('plan_expected', { count: count(node['Plan Rows'] * loops) })})`;
  return html`<span>${t('sql_rows', { count: count(Math.round(node['Actual Rows'] * loops)) })}${expected}</span>
    ${loops > 1 ? html`<span>${t('plan_loops', { count: count(loops) })}</span>` : nothing}`;
}

/**
 * @param {Step} step
 * @param {number} total of all steps
 * @param {Step | undefined} worst
 * @returns {unknown}
 */
function stepView(step, total, worst) {
  const { node, own, blocks, below } = step;
  const isTimed = node['Actual Total Time'] !== undefined;
  const of = [node['Index Name'], node['Relation Name'] ?? node['CTE Name'] ?? node['Function Name']].filter(Boolean).join(', ');
  const name = node['Node Type'] === 'ModifyTable' ? node.Operation : `${node['Parallel Aware'] ? 'Parallel ' : ''}${node['Node Type']}`;
  const share = `${Math.round((100 * own) / (total || 1))}%`;
  return html`<li>
    <div class="step ${step === worst ? 'worst' : ''}">
      <b>${name}</b> ${of ? html`<code>${of}</code>` : nothing} ${rowsView(node)}
      ${step === worst ? html`<small class="tag">${t(isTimed ? 'plan_slowest' : 'plan_costliest')}</small>` : nothing}
      <span class="share">
        ${isTimed ? `${milliseconds(own)} · ${share}` : share}
        <meter min="0" max=${total || 1} value=${own} title=${t('plan_share')} aria-label=${t('plan_share')}></meter>
      </span>
    </div>
    ${DETAILS.filter((one) => node[one] !== undefined).map((one) => html`<p><small>${one}</small> <code>${[node[one]].flat().join(', ')}</code></p>`)}
    ${blocksView(blocks)} ${below.length ? html`<ul>${below.map((one) => stepView(one, total, worst))}</ul>` : nothing}
  </li>`;
}

/** The time that is in no step. @param {Node} plan */
function extrasView({ Triggers: triggers = [], JIT: jit }) {
  const lines = [
    .../** @type {Node[]} */ (triggers).flatMap((one) =>
      one.Time === undefined ? [] : t('plan_trigger', { name: one['Constraint Name'] ?? one['Trigger Name'], time: milliseconds(one.Time), count: count(one.Calls) }),
    ),
    ...(jit?.Timing ? [t('plan_jit', { time: milliseconds(jit.Timing.Total) })] : []),
  ];
  return lines.map((line) => html`<p>${line}</p>`);
}

/** @param {any} plans one for each query */
export function planView(plans) {
  return html`${plans.filter((/** @type {Node} */ plan) => plan.Plan).map((/** @type {Node} */ plan) => {
    const { 'Execution Time': time, 'Planning Time': planning, Plan: root } = plan;
    const first = stepOf(root);
    const steps = allSteps(first);
    const total = steps.reduce((sum, { own }) => sum + own, 0);
    const worst = steps.length > 1 && total > 0 ? steps.reduce((one, other) => (other.own > one.own ? other : one)) : undefined;
    return html`<section class="result plan" aria-label=${t('sql_explain')}>
      <header>
        <b>${t('plan')}</b> <span>${time === undefined ? t('plan_cost', { cost: count(root['Total Cost'] ?? 0) }) : t('plan_execution', { time: milliseconds(time) })}</span>
        ${planning === undefined ? nothing : html`<span>${t('plan_planning', { time: milliseconds(planning) })}</span>`} ${blocksView(blocksOf(root))}
      </header>
      <ul>${stepView(first, total, worst)}</ul>
      ${extrasView(plan)}
    </section>`;
  })}`;
}
