// Checks, confirms and runs the upgrade to a higher version of PostgreSQL.

import { html, nothing } from 'lit-html';
import { pathOf, post } from './api.js';
import { lossesView, upgradedView } from './operation-texts.js';
import { awaitEnd, cancel } from './outcome.js';
import { ask, attempt, Refusal, say } from './ui.js';
import { t } from './words.js';

/** Shows the result of the check, and offers the upgrade only if there is no obstacle. @param {import('./types.js').Database} database @param {number} version */
export async function askToUpgrade(database, version) {
  const path = `${pathOf({ ...database, name: database.id })}/upgrade`;
  const names = { name: database.name, version };
  say(t('upgrade_checking', names));
  /** @type {{obstacles: string[], losses: import('./types.js').Loss[], affected?: import('./types.js').Loss[], trial_id?: string}} */
  let report = await post(path, { postgres_version: version, check: true });
  while (report.trial_id) {
    say(t('upgrade_checking', names));
    report = await post(path, { postgres_version: version, check: true, trial_id: report.trial_id });
  }
  const { obstacles } = report;
  const losses = [...report.losses, ...(report.affected ?? [])];
  if (obstacles.length > 0) {
    ask({
      title: t('upgrade_blocked', names),
      dismiss: () => t('close'),
      view: () => html`<ul lang="en">${obstacles.map((obstacle) => html`<li>${obstacle}</li>`)}</ul> ${lossesView(t('losses_expected'), losses)}`,
    });
    return;
  }
  let progress = '';
  let id = '';
  /** @param {string} step */
  const show = (step) => {
    progress = step;
    redraw();
  };
  const redraw = ask({
    title: t('upgrade_title', names),
    action: t('upgrade_to', names),
    dismiss: () => t(progress ? 'close' : 'cancel'),
    dangerous: true,
    view: () => html`<p>${t('upgrade_checked')}</p> <p>${t('upgrade_hint')}</p> ${lossesView(t('losses_expected'), losses)}
      ${progress ? html`<progress aria-label=${t('op_upgrade')}></progress><p class="hint" lang="en">${progress}</p>` : nothing}
      ${progress ? html`<button type="button" class="quiet" @click=${() => attempt(() => cancel(id))}>${t('op_cancel')}</button>` : nothing}`,
    work: async () => {
      const accepted = await post(path, { postgres_version: version });
      id = accepted.operation_id;
      const record = await awaitEnd(accepted, show).finally(() => show(''));
      if (record?.state !== 'succeeded') {
        throw new Refusal(t('failed', { why: record?.error ?? accepted.message ?? '' }));
      }
      // The record has all losses but the unlogged tables.
      const tables = /** @type {import('./types.js').Loss[]} */ (accepted.losses ?? []).filter(({ kind }) => kind === 'unlogged_table');
      ask({ title: t('upgrade_done', names), view: () => html`${lossesView(t('losses_had'), [...tables, ...record.losses])} ${upgradedView(record)}` });
    },
  });
}
