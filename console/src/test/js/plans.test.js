// The figures of a plan's steps, for generated plans whose true figures are known. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { estimatedSteps } from './sql/plan-costs.js';
import { withoutExplain } from './sql/plan-request.js';
import { measuredSteps } from './sql/plan-steps.js';
import { allSteps, sum } from './sql/plan-tree.js';

const SEED = process.env.SEED;
let state = Number(BigInt.asUintN(31, BigInt(SEED)));

function below(limit) {
  state = (Math.imul(state, 1103515245) + 12345) >>> 0;
  return (state >>> 8) % limit;
}

const pick = (choices) => choices[below(choices.length)];
const many = (most, make) => Array.from({ length: below(most) }, make);

/** A step as it has really run. Its `guests` are the subplans and triggers that have run within it. */
const run = (fields, loops, gather) => ({
  fields,
  loops,
  gather,
  time: (1 + below(100_000)) / 997,
  blocks: below(3) * below(50),
  inputs: [],
  listed: [],
  guests: [],
});

const withInputs = (step) => [step, ...step.inputs.flatMap(withInputs)];
const totalOf = (step, kind) => step[kind] + sum([...step.inputs, ...step.guests], (part) => totalOf(part, kind));

/** Generates a tree. `repeats` are the numbers of loops that an inner step can have for one of its parent. */
function generate(depth, loops, repeats, gather) {
  const step = run({ 'Node Type': 'Join' }, loops, gather);
  if (depth > 0 && !gather && below(5) === 0) {
    step.fields = { 'Node Type': 'Gather', 'Workers Launched': below(4) };
    step.inputs = [generate(depth - 1, loops * (step.fields['Workers Launched'] + 1), repeats, step)];
  } else if (depth > 0) {
    step.inputs = many(3, (_, index) => generate(depth - 1, loops * (index ? pick(repeats) : 1), repeats, gather));
  }
  if (depth > 0 && below(2)) {
    pick([addInitPlan, addSubPlan, addCte])(step, (times) => generate(depth - 1, loops * times, repeats, gather), repeats);
  }
  return step;
}

let subplans = 0;

function list(owner, guest, relationship, name) {
  Object.assign(guest.fields, { 'Parent Relationship': relationship, 'Subplan Name': name });
  owner.listed.push(guest);
}

function addInitPlan(owner, make) {
  const guest = make(1);
  const name = `InitPlan ${++subplans}`;
  const user = pick(withInputs(owner).filter((step) => step.fields['Node Type'] !== 'CTE Scan'));
  list(owner, guest, 'InitPlan', name);
  // The steps above the user pass the value on.
  for (const step of withInputs(owner).filter((other) => withInputs(other).includes(user))) {
    step.fields.Output = [...(step.fields.Output ?? []), `(${name}).col1`];
  }
  (user.gather === owner.gather ? user : user.gather).guests.push(guest);
}

function addSubPlan(owner, make, repeats) {
  const guest = make(pick(repeats));
  list(owner, guest, 'SubPlan', `SubPlan ${++subplans}`);
  owner.guests.push(guest);
}

/** The first scan runs the CTE, and a second one can be slower than both. */
function addCte(owner, make) {
  if (owner.fields['Node Type'] === 'Gather') {
    return;
  }
  const guest = make(1);
  const name = `c${++subplans}`;
  const scans = [1, ...many(2, () => 5)].map((times) => ({
    ...run({ 'Node Type': 'CTE Scan', 'CTE Name': name }, owner.loops * times, owner.gather),
    blocks: 0,
  }));
  guest.blocks++;
  list(owner, guest, 'InitPlan', `CTE ${name}`);
  scans[0].guests.push(guest);
  owner.inputs.push(...scans);
}

/** Writes a step as PostgreSQL does, in which each process below a Gather has taken the same time. */
function printed(step) {
  const processes = 1 + (step.gather?.fields['Workers Launched'] ?? 0);
  const mean = (time) => Number(((time * processes) / step.loops).toFixed(3));
  return {
    ...step.fields,
    'Actual Startup Time': mean(totalOf(step, 'time') - (step.fields['Parent Relationship'] === 'InitPlan' ? 0 : step.time)),
    'Actual Total Time': mean(totalOf(step, 'time')),
    'Actual Loops': step.loops,
    'Shared Hit Blocks': totalOf(step, 'blocks'),
    Plans: [...step.listed, ...step.inputs].map(printed),
  };
}

const inOrder = (step) => [step, ...[...step.listed, ...step.inputs].flatMap(inOrder)];

/** Returns the plan of a statement with triggers, and its true steps in the order of `allSteps`. */
function statement(repeats) {
  const root = { ...run({ 'Node Type': 'ModifyTable' }, 1), inputs: [generate(4, 1, repeats)] };
  const outside = { time: 0.05, blocks: 0, loops: 1 };
  const [before, after] = [{ 'Trigger Name': 'before' }, { 'Trigger Name': 'RI', 'Constraint Name': 'after' }].map((names) =>
    many(2, () => ({ ...run(names, 1), time: 1 + below(200), blocks: 0 })),
  );
  root.guests.push(...before);
  const triggers = [...before, ...after];
  const plan = {
    Plan: printed(root),
    Triggers: triggers.map(({ fields, time }) => ({ ...fields, Time: time })),
    'Execution Time': outside.time + totalOf(root, 'time') + sum(after, ({ time }) => time),
  };
  return { plan, truth: [outside, ...inOrder(root), ...triggers] };
}

function assertAddsUp(plan, steps) {
  assert.ok(Math.abs(sum(steps, ({ own }) => own.time) - plan['Execution Time']) < 1e-6, JSON.stringify(plan));
  assert.ok(
    steps.every(({ own }) => Object.values(own).every((figure) => figure >= 0)),
    JSON.stringify(plan),
  );
}

test(`each step gets its own time and blocks, with seed ${SEED}`, () => {
  for (let round = 0; round < 1000; round++) {
    const { plan, truth } = statement([1, 2, 7]);
    const steps = allSteps(measuredSteps(plan));
    const rounding = 0.001 * sum(truth, ({ loops }) => loops);
    assertAddsUp(plan, steps);
    steps.forEach(({ own }, index) => {
      const { time, blocks } = truth[index];
      const isRight = Math.abs(own.time - time) <= rounding && own.hit === blocks;
      assert.ok(isRight, isRight || `step ${index} has ${own.time} ms and ${own.hit} blocks, not ${time} and ${blocks}: ${JSON.stringify(plan)}`);
    });
  }
});

test(`the times add up although those of many loops are rounded, with seed ${SEED}`, () => {
  for (let round = 0; round < 1000; round++) {
    const { plan } = statement([1, 1000, 200_000]);
    assertAddsUp(plan, allSteps(measuredSteps(plan)));
  }
});

const node = (time, loops, more, ...Plans) => ({ 'Actual Total Time': time, 'Actual Loops': loops, ...more, Plans });
const ownTimes = (Plan, more) => allSteps(measuredSteps({ Plan, ...more })).map(({ own }) => Math.round(own.time));

test('the figure with the most loops gives way', () => {
  assert.deepEqual(ownTimes(node(1800, 1, {}, node(100, 1), node(0.002, 1e6))), [0, 0, 100, 1700]);
  assert.deepEqual(ownTimes(node(700, 1, {}, node(100, 1), node(0, 1e6, {}, node(0.4, 1000)))), [0, 200, 100, 0, 400]);
});

test('a Gather is not blamed for waiting for its busiest worker', () => {
  const gather = (input) => node(310, 1, { 'Workers Launched': 2 }, input);
  assert.deepEqual(ownTimes(gather(node(100, 3, {}, node(300, 1), node(0, 1)))), [0, 10, 0, 300, 0]);
  assert.deepEqual(ownTimes(gather(node(110, 3, { Workers: [node(300, 1), node(20, 1)] }))), [0, 10, 300]);
});

test('a subplan is found in the step that has run it', () => {
  const initPlan = node(50, 1, { 'Parent Relationship': 'InitPlan', 'Subplan Name': 'InitPlan 1' });
  const scan = (time, startup) => node(time, 1, { Filter: '(a > (InitPlan 1).col1)', 'Actual Startup Time': startup });
  assert.deepEqual(ownTimes(node(165, 1, {}, initPlan, scan(90, 51), scan(70, 1))), [0, 5, 50, 40, 70]);
  assert.deepEqual(ownTimes(node(125, 1, { 'Node Type': 'Limit' }, initPlan, node(20, 1))), [0, 55, 50, 20]);

  const subPlan = node(1, 100, { 'Parent Relationship': 'SubPlan', 'Subplan Name': 'SubPlan 1' });
  const partition = (...plans) => node(60, 1, { Filter: '(SubPlan 1)' }, ...plans);
  assert.deepEqual(ownTimes(node(125, 1, {}, partition(subPlan), partition())), [0, 5, 10, 100, 10]);

  const unread = node(80, 1, { 'Node Type': 'ModifyTable', 'Parent Relationship': 'InitPlan', 'Subplan Name': 'CTE gone' });
  assert.deepEqual(ownTimes(node(90, 1, {}, unread), { 'Execution Time': 171 }), [1, 90, 80]);
});

test('an estimate counts each loop of a join, and only what a limit reads', () => {
  const step = (type, cost, relationship, ...Plans) => ({
    'Node Type': type,
    'Total Cost': cost,
    'Plan Rows': 100,
    'Parent Relationship': relationship,
    Plans,
  });
  const join = step('Nested Loop', 1000, 'Outer', step('Seq Scan', 150, 'Outer'), step('Index Scan', 8, 'Inner'));
  const ownCosts = (root) => allSteps(estimatedSteps(root)).map(({ own }) => Math.round(own.time));
  assert.deepEqual(ownCosts(join), [50, 150, 800]);
  assert.deepEqual(ownCosts(step('Limit', 100, undefined, join)), [0, 5, 15, 80]);
});

test(`a typed EXPLAIN is blanked among any comments, with seed ${SEED}`, () => {
  const gap = () => ` ${many(3, () => pick(['\n', "-- it's /* (a\n", '--\r', '/* -- ) */', '/*+ a /* 😀 */ explain */', '/**/', '/*--*/'])).join('')}`;
  for (let round = 0; round < 2000; round++) {
    const words = pick([[], ['EXPLAIN'], ['explain', 'analyse', 'Verbose'], [';', 'Explain', '(', 'ANALYZE', ',', 'FORMAT', "'json'", ')']]);
    const gaps = words.map(gap);
    const rest = gap() + pick(["SELECT '/*', 'explain'", '(SELECT 1) UNION (SELECT 2)', '((VALUES (1)))', 'TABLE explained -- explain']);
    const text = (write) => words.map((word, index) => gaps[index] + write(word)).join('') + rest;
    assert.equal(
      withoutExplain(text((word) => word)),
      text((word) => ' '.repeat(word.length)),
    );
  }
});
