// Leads to the command that imports a whole database, and says what to do about an import that has not finished.

import { html, nothing } from 'lit-html';
import { get } from '../api/api.js';
import { holder } from '../api/rights.js';
import { ago, moment } from '../ui/format.js';
import { copyButton } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-moving-in.js';

/** @typedef {{tenant: string, name: string}} Name */
/** @typedef {import('../api/types.js').UnfinishedImport} UnfinishedImport */

const MANUAL_PAGE = 'docs/guide/import.md';

/** The command ends the source of an import with this if it was to follow that source. */
const FOLLOW_SUFFIX = ' (--follow)';

/** A name can contain $, which a shell would expand. @param {Name} database */
function argumentFor({ tenant, name }) {
  const path = `${tenant}/${name}`;
  return path.includes('$') ? `'${path}'` : path;
}

/** @param {Name} database */
const importCommand = (database) => `spg99 db import ${argumentFor(database)} --from DSN`;

/** @param {string} command */
const commandView = (command) => html`<div class="code"><pre>${command}</pre>${copyButton(command)}</div>`;

/** @returns {Promise<string>} the tenant that an example names; a placeholder if there is none yet */
export async function exampleTenant() {
  return holder().tenant ?? (await get('/v2/tenants?limit=1').catch(() => undefined))?.items[0]?.name ?? 'TENANT';
}

/** @param {string} tenant @param {string} [taken] the name of a database that the tenant has */
export function invitationView(tenant, taken) {
  return html`<section class="card invitation">
    <h2>${t('move_in')}</h2>
    <p>${t('move_in_hint')}</p>
    ${commandView(importCommand({ tenant, name: taken === 'shop' ? 'store' : 'shop' }))}
    <p class="hint">${t('move_in_manual', { page: MANUAL_PAGE })}</p>
  </section>`;
}

/** An import that follows its source has an error while no change arrives. @param {UnfinishedImport} unfinished */
const shownStatus = ({ status, error }) => (status === 'following' && error ? 'stalled' : status);

/** What to do, in the few words for which a list has room. @param {UnfinishedImport} unfinished */
export function briefView(unfinished) {
  return html`<div><small>${t(`import_brief_${shownStatus(unfinished)}`)}</small></div>`;
}

/** Only the command line can remove the replication slot from the source. @param {Name} database that follows its source */
export function deleteWarning(database) {
  return t('import_delete_leaves_slot', { command: `spg99 db delete ${argumentFor(database)}` });
}

/** @param {Name} database @param {UnfinishedImport} unfinished */
export function unfinishedView(database, unfinished) {
  const { source, started_at, error } = unfinished;
  const status = shownStatus(unfinished);
  const retry = importCommand(database) + (source.endsWith(FOLLOW_SUFFIX) ? ' --follow' : '');
  const command = status === 'following' ? `spg99 db cutover ${argumentFor(database)}` : retry;
  return html`<section class="card unfinished">
    <h2>${t('import_unfinished')}</h2>
    <p role="status">${t(`import_${status}`, { source: source.replace(FOLLOW_SUFFIX, '') })} ${t('import_closed')}</p>
    ${error ? html`<p class="problem" lang="en">${error}</p>` : nothing}
    ${['running', 'stalled'].includes(status) ? nothing : html`<p>${status === 'following' ? t('import_cut_over') : t('import_retry')}</p>${commandView(command)}`}
    <p class="hint" title=${moment(started_at)}>${t('import_started', { ago: ago(started_at), page: MANUAL_PAGE })}</p>
  </section>`;
}
