// Describes long operations and their losses in the user's language.

import { html, nothing } from 'lit-html';
import { cancel, mayCancel } from '../api/outcome.js';
import { may, mayManageNodes } from '../api/rights.js';
import { ask, attempt, say } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';
import './words-operations.js';

/**
 * Nobody requests a move to another node, so only its first event says why it has begun.
 *
 * @param {import('./activity-rows.js').RecordRow} row
 * @param {boolean} named whether to say which database it is about
 */
export function recordView({ operation, first }, named) {
  const { state, tenant, database, progress, error, losses } = operation;
  const { kind, target } = operation.kind === 'restore' && operation.target === 'undo' ? { kind: 'undo', target: null } : operation;
  const title = hasText(`op_${kind}`) ? t(`op_${kind}`) : kind;
  return html`${named && database ? html`<b>${tenant} / ${database}</b> ` : nothing}${target ? `${title}: ${target}` : title}
    <span class="state ${state}"><i aria-hidden="true"></i>${t(`op_${state}`)}</span>
    ${mayCancel(operation, may, mayManageNodes()) ? html`<button class="quiet" @click=${() => askToCancel(operation, title)}>${t('op_cancel')}</button>` : nothing}
    ${kind === 'node_move' && first?.from === 'STEADY' ? html`<small class="change">${t('reason')}: <span lang="en">${first.reason}</span></small>` : nothing}
    ${progress || error ? html`<small class="change ${state === 'failed' ? 'problem' : ''}" lang="en">${error ?? progress}</small>` : nothing}
    ${lossesView(t(state === 'running' ? 'losses_expected' : 'losses_had'), losses)} ${upgradedView(operation)}`;
}

/** @param {import('../api/types.js').Operation} operation @param {string} title */
function askToCancel({ id, tenant, database, target }, title) {
  ask({
    title: t('op_cancel_title'),
    action: t('op_cancel'),
    dismiss: () => t('op_keep'),
    dangerous: true,
    view: () => html`<p>${title}: <b>${database ? `${tenant} / ${database}` : target}</b></p> <p>${t('op_cancel_hint')}</p>`,
    work: async () => {
      await cancel(id);
      say(t('op_cancel_done'));
    },
  });
}

/**
 * Shows in a dialog that its operation runs. The dialog's own button only closes it, so this one cancels the operation.
 *
 * @param {string} text
 * @param {string | null | undefined} id of the operation, once the API has accepted it
 */
export function runningView(text, id) {
  return html`<progress aria-label=${t('op_running')}></progress><p class="hint">${text}</p>
    ${id ? html`<button type="button" class="quiet" @click=${() => attempt(() => cancel(id))}>${t('op_cancel')}</button>` : nothing}`;
}

/** Shows how to go back from an upgrade, and which indexes may need work. @param {import('../api/types.js').Operation} operation */
export function upgradedView({ tenant, database, upgrade }) {
  if (!upgrade) {
    return nothing;
  }
  const indexes = upgrade.affected_indexes.join(', ');
  return html`<div class="losses">
    ${indexes ? html`<p>${t('upgrade_indexes', { indexes })}</p>` : nothing}
    <p>${t('upgrade_back')} <code>spg99 db restore ${tenant}/${database} --at ${upgrade.restore_point}</code></p>
  </div>`;
}

/** The server's message is English, so each loss is also named in the user's language. @param {string} title @param {import('../api/types.js').Loss[]} losses */
export function lossesView(title, losses) {
  // The other kinds are objects that stay in an upgrade or a change of build, but behave differently.
  const lost = losses.filter(({ kind }) => hasText(`loss_${kind}`));
  const affected = losses.filter((loss) => !lost.includes(loss) && loss.kind !== 'jobs');
  return html`${listView(title, lost)} ${listView(t('losses_other'), affected)}
    ${stopsJobs(losses) ? html`<div class="losses">${t('losses_jobs')}</div>` : nothing}`;
}

/** @param {import('../api/types.js').Loss[]} losses */
export function stopsJobs(losses) {
  return losses.some(({ kind }) => kind === 'jobs');
}

/** @param {string} title @param {import('../api/types.js').Loss[]} losses */
function listView(title, losses) {
  if (losses.length === 0) {
    return nothing;
  }
  return html`<div class="losses">
    ${title}
    <ul>
      ${losses.map(
        ({ kind, name, message }) => html`<li>${hasText(`loss_${kind}`) ? t(`loss_${kind}`) : nothing} <b>${name}</b> <small lang="en">${message}</small></li>`,
      )}
    </ul>
  </div>`;
}
