// Stops or restarts a database, and first shows who uses it.

import { html, nothing } from 'lit-html';
import { get, pathOf, post } from '../api/api.js';
import { causesView } from '../monitoring/clients.js';
import { count } from '../ui/format.js';
import { ask, say } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {{connections: number, causes: import('../api/types.js').AwakeCause[], isUnknown: boolean}} Use */

/** A stop ends nothing of these causes. */
const HARMLESS = ['idle_timeout', 'recent_statement'];

/** Asks the Gateways, because the page's own figures are seconds old. @param {Database} database @returns {Promise<Use>} */
async function useOf(database) {
  try {
    const [now, clients] = await Promise.all([get(pathOf(database)), get(`${pathOf(database)}/clients?limit=1`)]);
    /** @type {Use['causes']} */
    const causes = now.awake_because ?? [];
    return { connections: clients.total, causes: causes.filter(({ reason }) => !HARMLESS.includes(reason)), isUnknown: clients.missing_gateways > 0 };
  } catch {
    return { connections: 0, causes: [], isUnknown: true };
  }
}

/** @param {Use} use */
function useView({ connections, causes, isUnknown }) {
  return html`${isUnknown ? html`<p>${t('use_unknown')}</p>` : nothing}
    ${connections > 0 ? html`<p>${t('use_connections', { count: count(connections) })}</p>` : nothing} ${causesView(causes)}`;
}

/** @param {Database} database */
export async function stopOrAsk(database) {
  const work = async () => {
    await post(`${pathOf(database)}/stop`);
    say(t('falling_asleep', database));
  };
  const use = await useOf(database);
  if (use.connections === 0 && use.causes.length === 0 && !use.isUnknown) {
    await work();
  } else {
    ask({ title: t('stop_title', database), action: t('stop'), dangerous: true, view: () => html`<p>${t('stop_hint')}</p> ${useView(use)}`, work });
  }
}

/** The dialog opens at once, because a restart is also for a database that does not answer. @param {Database} database */
export async function askToRestart(database) {
  /** @type {Use | undefined} */
  let use;
  const redraw = ask({
    title: t('restart_title', database),
    action: t('restart'),
    dangerous: true,
    view: () => html`<p>${t('restart_hint')} ${t('restart_sessions')}</p> ${use ? useView(use) : nothing}`,
    work: async () => {
      await post(`${pathOf(database)}/restart`);
      say(t('restarted', database));
    },
  });
  use = await useOf(database);
  redraw();
}
