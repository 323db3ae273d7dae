// The plan of a query, as PostgreSQL's EXPLAIN (FORMAT JSON) tells it, as a tree.

import { html, nothing } from 'lit-html';
import { count, milliseconds, size } from '../ui/format.js';
import { estimatedSteps } from './plan-costs.js';
import { measuredSteps } from './plan-steps.js';
import { allSteps, BLOCK_KINDS, sum } from './plan-tree.js';
import { t } from '../ui/words.js';
import '../data/words-data.js';

/** @typedef {import('./plan-tree.js').Node} Node */
/** @typedef {import('./plan-costs.js').Estimate} Step */

/** What is told of a step, beside its name and cost. */
const DETAILS = [
  ...['Subplan Name', 'Join Type', 'Index Cond', 'Recheck Cond', 'Hash Cond', 'Merge Cond', 'Join Filter', 'Filter', 'Sort Key', 'Group Key'],
  ...['Sort Method', 'Heap Fetches', 'Workers Launched'],
];

/** PostgreSQL gives these as the mean of one loop. */
const REMOVED = ['Rows Removed by Index Recheck', 'Rows Removed by Filter', 'Rows Removed by Join Filter'];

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

/** @param {Step[]} steps */
function blocksView(steps) {
  const parts = BLOCK_KINDS.flatMap((kind) => {
    const number = Math.round(sum(steps, ({ own }) => own[kind] ?? 0));
    return number > 0 ? t(`plan_${kind}`, { count: count(number), size: size(number * BLOCK_BYTES) }) : [];
  });
  return parts.length > 0 ? html`<p class="buffers"><small>${t('plan_buffers')}</small> ${parts.join(', ')}</p>` : nothing;
}

/** Writes the rows of all loops. @param {number} mean @param {number} loops @param {number} unit to which PostgreSQL has rounded the mean */
function rowsText(mean, loops, unit) {
  const rounding = Math.floor((loops * unit) / 2);
  if (rounding === 0) {
    return count(Math.round(mean * loops));
  }
  return mean === 0 ? `≤ ${count(rounding)}` : `≈ ${count(Math.round(mean * loops))}`;
}

/** @param {Node} node */
function rowsView(node) {
  const loops = node['Actual Loops'];
  if (!loops) {
    return html`<span>${loops === 0 ? t('plan_never') : t('sql_rows', { count: count(node['Plan Rows'] ?? 0) })}</span>`;
  }
  const expected = node['Plan Rows'] === undefined ? '' : ` (${t('plan_expected', { count: count(node['Plan Rows'] * loops) })})`;
  // PostgreSQL 18 has added both the field and the decimals.
  const unit = 'Disabled' in node ? 0.01 : 1;
  return html`<span>${t('sql_rows', { count: rowsText(node['Actual Rows'], loops, unit) })}${expected}</span>
    ${loops > 1 ? html`<span>${t('plan_loops', { count: count(loops) })}</span>` : nothing}`;
}

/** @param {Node} node */
function titleView(node) {
  if (node['Trigger Name'] || node['Constraint Name']) {
    return html`<b>${t('plan_trigger')}</b> <code>${node['Constraint Name'] ?? node['Trigger Name']}, ${node.Relation}</code>
      <span>${t('plan_calls', { count: count(node.Calls) })}</span>`;
  }
  if (!node['Node Type']) {
    return html`<b>${t('plan_outside')}</b> <span>${t('plan_outside_hint')}</span>`;
  }
  const of = [node['Index Name'], node['Relation Name'] ?? node['CTE Name'] ?? node['Function Name']].filter(Boolean).join(', ');
  const name = node['Node Type'] === 'ModifyTable' ? node.Operation : `${node['Parallel Aware'] ? 'Parallel ' : ''}${node['Node Type']}`;
  return html`<b>${name}</b> ${of ? html`<code>${of}</code>` : nothing} ${rowsView(node)}`;
}

/** @param {Node} node */
function detailsView(node) {
  const details = [
    ...DETAILS.filter((name) => node[name] !== undefined).map((name) => [name, [node[name]].flat().join(', ')]),
    ...REMOVED.filter((name) => node[name] !== undefined).map((name) => [name, rowsText(node[name], node['Actual Loops'], 1)]),
  ];
  return details.map(([name, value]) => html`<p><small>${name}</small> <code>${value}</code></p>`);
}

/**
 * @param {Step} step
 * @param {{total: number, worst: Step | undefined, isTimed: boolean}} whole
 * @returns {unknown}
 */
function stepView(step, whole) {
  const { node, own, below } = step;
  const { total, worst, isTimed } = whole;
  const share = `${Math.round((100 * own.time) / (total || 1))}%`;
  return html`<li>
    <div class="step ${step === worst ? 'worst' : ''}">
      ${titleView(node)}
      ${step === worst ? html`<small class="tag">${t(isTimed ? 'plan_slowest' : 'plan_costliest')}</small>` : nothing}
      <span class="share">
        ${isTimed ? `${milliseconds(Number(own.time.toFixed(3)))} · ${share}` : share}
        <meter min="0" max=${total || 1} value=${own.time} title=${t('plan_share')} aria-label=${t('plan_share')}></meter>
      </span>
    </div>
    ${detailsView(node)} ${blocksView([step])} ${below.length ? html`<ul>${below.map((one) => stepView(one, whole))}</ul>` : nothing}
  </li>`;
}

/** @param {Node} plan of one query */
function queryView(plan) {
  const { 'Execution Time': time, 'Planning Time': planning, Plan: root, JIT: jit } = plan;
  const isTimed = root['Actual Total Time'] !== undefined;
  const top = isTimed ? measuredSteps(plan) : estimatedSteps(root);
  /** @type {Step[]} */
  const listed = isTimed ? [...top.below, { ...top, below: [] }] : [top];
  const steps = listed.flatMap(allSteps);
  const total = sum(steps, ({ own }) => own.time);
  const worst = steps.length > 1 && total > 0 ? steps.reduce((one, other) => (other.own.time > one.own.time ? other : one)) : undefined;
  return html`<section class="result plan" aria-label=${t('sql_explain')}>
    <header>
      <b>${t('plan')}</b> <span>${time === undefined ? t('plan_cost', { cost: count(root['Total Cost'] ?? 0) }) : t('plan_execution', { time: milliseconds(time) })}</span>
      ${planning === undefined ? nothing : html`<span>${t('plan_planning', { time: milliseconds(planning) })}</span>`} ${blocksView(steps)}
    </header>
    <ul>${listed.map((step) => stepView(step, { total, worst, isTimed }))}</ul>
    ${jit?.Timing ? html`<p>${t('plan_jit', { time: milliseconds(jit.Timing.Total) })}</p>` : nothing}
  </section>`;
}

/** @param {any} plans one for each query; PostgreSQL gives only a word for a statement such as REFRESH */
export function planView(plans) {
  const planned = plans.filter((/** @type {Node} */ plan) => plan.Plan);
  return planned.length > 0 ? html`${planned.map(queryView)}` : html`<p class="run-note" role="status">${t('plan_none')}</p>`;
}
