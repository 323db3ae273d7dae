// Describes long operations and their losses in the user's language.

import { html, nothing } from 'lit-html';
import { cancel, mayCancel } from './outcome.js';
import { may, mayManageNodes } from './rights.js';
import { ask, say } from './ui.js';
import { hasText, t } from './words.js';
import './words-operations.js';

/**
 * @param {import('./types.js').Operation} operation
 * @param {boolean} named whether to say which database it is about
 */
export function recordView(operation, named) {
  const { kind, state, tenant, database, target, progress, error, losses } = operation;
  const title = hasText(`op_${kind}`) ? t(`op_${kind}`) : kind;
  return html`${named && database ? html`<b>${tenant} / ${database}</b> ` : nothing}${target ? `${title}: ${target}` : title}
    <span class="state ${state}"><i aria-hidden="true"></i>${t(`op_${state}`)}</span>
    ${mayCancel(operation, may, mayManageNodes()) ? html`<button class="quiet" @click=${() => askToCancel(operation, title)}>${t('op_cancel')}</button>` : nothing}
    ${progress || error ? html`<small class="change ${state === 'failed' ? 'problem' : ''}" lang="en">${error ?? progress}</small>` : nothing}
    ${lossesView(t(state === 'running' ? 'losses_expected' : 'losses_had'), losses)} ${upgradedView(operation)}`;
}

/** @param {import('./types.js').Operation} operation @param {string} title */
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

/** Shows how to go back from an upgrade, and which indexes may need work. @param {import('./types.js').Operation} operation */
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

/** The server's message is English, so each loss is also named in the user's language. @param {string} title @param {import('./types.js').Loss[]} losses */
export function lossesView(title, losses) {
  // The other kinds are objects that stay in an upgrade or a change of build, but behave differently.
  const lost = losses.filter(({ kind }) => hasText(`loss_${kind}`));
  const affected = losses.filter((loss) => !lost.includes(loss));
  return html`${listView(title, lost)} ${listView(t('losses_other'), affected)}`;
}

/** @param {string} title @param {import('./types.js').Loss[]} losses */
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
