// Checks, confirms and runs the upgrade to a higher version of PostgreSQL.

import { html, nothing } from 'lit-html';
import { lossesView, runningView, upgradedView } from '../activity/operation-texts.js';
import { pathOf, post } from '../api/api.js';
import { awaitEnd } from '../api/outcome.js';
import { ask, Refusal, say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-settings.js';

/** @typedef {import('../api/types.js').Loss} Loss */
/** @typedef {{name: string, version: number}} Names */

/** Runs the check, and offers the upgrade only if there is no obstacle. @param {import('../api/types.js').Database} database @param {number} version */
export function askToUpgrade(database, version) {
  const path = `${pathOf(database)}/upgrade`;
  const names = { name: database.name, version };
  let isChecking = true;
  ask({
    title: t('upgrade_checking', names),
    dismiss: () => t('close'),
    view: () => (isChecking ? runningView(t('upgrade_check_hint'), undefined) : nothing),
    // The API cannot stop the trial of a check, so the dialog offers Close and then ignores the result.
    work: async (_, closed) => {
      const { obstacles, losses, affected = [] } = await check(path, version, closed).finally(() => (isChecking = false));
      if (closed.aborted) {
        return;
      }
      if (obstacles.length > 0) {
        showObstacles(names, obstacles, [...losses, ...affected]);
      } else {
        confirm(path, names, [...losses, ...affected]);
      }
    },
  });
}

/**
 * @param {string} path
 * @param {number} version
 * @param {AbortSignal} closed
 * @returns {Promise<{obstacles: string[], losses: Loss[], affected?: Loss[]}>}
 */
async function check(path, version, closed) {
  let report;
  do {
    report = await post(path, { postgres_version: version, check: true, trial_id: report?.trial_id });
  } while (report.trial_id && !closed.aborted);
  return report;
}

/** @param {Names} names @param {string[]} obstacles @param {Loss[]} losses */
function showObstacles(names, obstacles, losses) {
  ask({
    title: t('upgrade_blocked', names),
    dismiss: () => t('close'),
    view: () => html`<ul lang="en">${obstacles.map((obstacle) => html`<li>${obstacle}</li>`)}</ul> ${lossesView(t('losses_expected'), losses)}`,
  });
}

/** @param {string} path @param {Names} names @param {Loss[]} losses */
function confirm(path, names, losses) {
  /** @type {{id: string, step: string} | undefined} */
  let running;
  const redraw = ask({
    title: t('upgrade_title', names),
    action: t('upgrade_to', names),
    dangerous: true,
    view: () => html`<p>${t('upgrade_checked')}</p> <p>${t('upgrade_hint')}</p> ${lossesView(t('losses_expected'), losses)}
      ${running ? runningView(running.step, running.id) : nothing}`,
    work: async () => {
      const accepted = await post(path, { postgres_version: names.version });
      /** @param {string} step */
      const show = (step) => {
        running = { id: accepted.operation_id, step };
        redraw();
      };
      const record = await awaitEnd(accepted, show).finally(() => (running = undefined));
      if (record?.state === 'cancelled') {
        say(t('upgrade_cancelled', names));
        return;
      }
      if (record?.state !== 'succeeded') {
        throw new Refusal(t('failed', { why: record?.error ?? accepted.message ?? '' }));
      }
      // The record has all losses but the unlogged tables.
      const tables = /** @type {Loss[]} */ (accepted.losses ?? []).filter(({ kind }) => kind === 'unlogged_table');
      ask({ title: t('upgrade_done', names), view: () => html`${lossesView(t('losses_had'), [...tables, ...record.losses])} ${upgradedView(record)}` });
    },
  });
}
