// The tabs of a database, and the pages in them.

import { html, nothing } from 'lit-html';
import { partAddress } from '../api/api.js';
import { holder, mayReadAll, mayRunSql, sqlAccess } from '../api/rights.js';
import { OverviewPage } from '../databases/overview.js';
import { LaterPage, withStyle } from '../ui/later.js';
import { shownState, stateView } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Page} Page */

/**
 * The pages by the last part of their address, which users have bookmarked. A page's title is the text of the same name.
 *
 * @type {Record<string, (host: import('../api/types.js').Host, query: URLSearchParams) => Page>}
 */
export const PARTS = {
  overview: (host) => new OverviewPage(host),
  tables: (host, query) => withSql(mayRunSql(), import('../tables/tables.js'), ({ TablesPage }) => new TablesPage(host, query)),
  sql: (host) => withSql(mayRunSql(), import('../sql/sql.js'), ({ sqlPageOf }) => sqlPageOf(host)),
  branches: (host) => later('history/history.css', import('../history/branches-tab.js'), ({ BranchesPage }) => new BranchesPage(host)),
  history: (host, query) => later('history/history.css', import('../history/history-tab.js'), ({ HistoryPage }) => new HistoryPage(host, query)),
  metrics: ({ tenant, name }) => later('monitoring/metrics.css', import('../monitoring/metrics.js'), ({ MetricsPart }) => new MetricsPart(tenant, name)),
  queries: ({ tenant, name }) => later('monitoring/monitoring.css', import('../monitoring/queries.js'), ({ QueriesPage }) => new QueriesPage(tenant, name)),
  clients: (host) => new LaterPage(async () => new (await import('../monitoring/clients.js')).ClientsPage(host)),
  logs: ({ tenant, name }) => later('monitoring/monitoring.css', import('../monitoring/logs.js'), ({ LogsPage }) => new LogsPage(tenant, name)),
  jobs: (host) => withSql(mayReadAll(), import('../jobs/jobs.js'), ({ JobsPage }) => new JobsPage(host)),
  roles: (host) => withSql(mayReadAll(), import('../access/roles.js'), ({ RolesPage }) => new RolesPage(host)),
  settings: (host, query) => later('settings/settings.css', import('../settings/settings-tab.js'), ({ SettingsPage }) => new SettingsPage(host, query)),
  replication: (host) => later('settings/settings.css', import('../settings/replication.js'), ({ ReplicationPage }) => new ReplicationPage(host)),
  extensions: (host) => withSql(mayRunSql(), import('../settings/extensions.js'), ({ ExtensionsPage }) => new ExtensionsPage(host)),
};

/** The tabs with their pages. A tab opens its first page. @type {Record<string, string[]>} */
const TABS = {
  overview: ['overview'],
  tables: ['tables'],
  sql: ['sql'],
  branches: ['branches'],
  history: ['history'],
  monitoring: ['metrics', 'queries', 'clients', 'logs'],
  jobs: ['jobs'],
  roles: ['roles'],
  settings: ['settings', 'replication', 'extensions'],
};

/** @template T @param {string} style @param {Promise<T>} module @param {(module: T) => Page} create @returns {Page} */
function later(style, module, create) {
  return new LaterPage(async () => create(await withStyle(style, module)));
}

/**
 * A page that runs SQL with the key's SQL access.
 *
 * @template T
 * @param {boolean} isAllowed
 * @param {Promise<T>} module
 * @param {(module: T) => Page} create
 * @returns {Page}
 */
function withSql(isAllowed, module, create) {
  return isAllowed
    ? later('data/data.css', module, create)
    : { open() {}, close() {}, view: () => html`<section class="card"><p>${t(holder().sql ? 'little_sql' : 'no_sql', { sql: sqlAccess() })}</p></section>` };
}

/** @param {import('../api/types.js').Database} database @param {string} open one of {@link PARTS} */
export function tabsView(database, open) {
  const [tab, parts] = Object.entries(TABS).find(([, all]) => all.includes(open)) ?? ['', []];
  /** @param {string} part @param {string} text @param {boolean} isCurrent */
  const linkView = (part, text, isCurrent) => html`<a href=${partAddress(database, part)} aria-current=${isCurrent ? 'page' : nothing}>${t(text)}</a>`;
  return html`<div class="tabs" role="navigation" aria-label=${t('tabs_of', database)}>
      ${Object.entries(TABS).map(([name, [first]]) => linkView(first, name, name === tab))} ${open === 'overview' ? nothing : stateView(shownState(database))}
    </div>
    ${
      parts.length > 1
        ? html`<div class="subtabs" role="navigation" aria-label=${t(tab)}>${parts.map((part) => linkView(part, part === tab ? 'general' : part, part === open))}</div>`
        : nothing
    }`;
}
