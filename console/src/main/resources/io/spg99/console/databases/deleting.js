// The dialog that deletes a database.

import { html, nothing } from 'lit-html';
import { get, pathOf, remove } from '../api/api.js';
import { holder, may } from '../api/rights.js';
import { spanText } from '../history/history-texts.js';
import { askByName } from '../ui/confirming.js';
import { moment } from '../ui/format.js';
import { say } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-deleting.js';

export function mayPurge() {
  return may('can_delete') && holder().scope === 'global';
}

/** @param {{tenant: string, id: string}} database */
export function erasureAddress({ tenant, id }) {
  return `#/erasure/${encodeURIComponent(tenant)}/${encodeURIComponent(id)}`;
}

/** @param {{tenant: string, id: string}} database */
export function erasureLink(database) {
  const closeDialog = (/** @type {Event} */ event) => /** @type {Element} */ (event.target).closest('dialog')?.close();
  return mayPurge() ? html`<a href=${erasureAddress(database)} @click=${closeDialog}>${t('erase_with_copies')}</a>` : nothing;
}

/** Says until when a deleted database is kept. @param {{name: string, purge_at: string | null}} deleted */
export function keptText({ name, purge_at: until }) {
  return until ? t('deleting_kept', { name, until: moment(until) }) : t('deleting_final', { name });
}

/**
 * Says how long a deletion would keep a database.
 *
 * @param {{tenant: string, name: string}} database
 * @param {'delete' | 'delete_all'} word begins the names of the texts
 */
export async function keepingText(database, word) {
  const { kept_seconds: seconds } = await get(`${pathOf(database)}/losses?operation=delete`).catch(() => ({}));
  if (typeof seconds !== 'number') {
    return t('delete_keeping_unknown');
  }
  return seconds > 0 ? t(`${word}_kept`, { length: spanText(seconds * 1000) }) : t('delete_is_final');
}

/**
 * @param {import('../api/types.js').Database} database
 * @param {() => void} [then]
 */
export async function askToDelete(database, then) {
  if (database.protected) {
    say(t('delete_protected', database), true);
    return;
  }
  const connections = database.active_connections;
  const query = new URLSearchParams({ parent: database.name, limit: '1' });
  const [branches, keeping] = await Promise.all([
    get(`/v2/tenants/${encodeURIComponent(database.tenant)}/dbs?${query}`).catch(() => ({ total: 0 })),
    database.import ? t('delete_import_hint') : keepingText(database, 'delete'),
  ]);
  const hints = [
    keeping,
    database.import?.status === 'following' && (await import('./moving-in.js')).deleteWarning(database),
    connections > 0 && t('delete_connected', { count: connections }),
    database.slots?.length && t('delete_slots', { names: database.slots.map(({ name }) => name).join(', ') }),
    database.next_job_at && t('delete_jobs'),
    branches.total > 0 && t('delete_keeps_branches', { count: branches.total }),
    t('delete_confirm', database),
  ];
  askByName({
    title: t('delete_database', { name: `${database.tenant} / ${database.name}` }),
    hint: hints.filter(Boolean).join(' '),
    name: database.name,
    more: erasureLink(database),
    work: async () => {
      // The API refuses a subscriber without force, because its slot would fill the source's disk. The hint covers an import.
      const force = Boolean(database.import) || !database.subscriptions?.length;
      say(keptText(await remove(`${pathOf(database)}?force=${force}`)));
      then?.();
    },
  });
}
