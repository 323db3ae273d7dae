// The tabs of a database, and the pages in them.

import { html, nothing } from 'lit-html';
import { partAddress } from './api.js';
import { LaterPage, withStyle } from './later.js';
import { OverviewPage } from './overview.js';
import { holder, mayReadAll, mayRunSql, sqlAccess } from './rights.js';
import { shownState, stateView } from './ui.js';
import { t } from './words.js';

/** @typedef {import('./types.js').Page} Page */

/**
 * The pages by the last part of their address, which users have bookmarked. A page's title is the text of the same name.
 *
 * @type {Record<string, (host: import('./types.js').Host, query: URLSearchParams) => Page>}
 */
export const PARTS = {
  overview: (host) => new OverviewPage(host),
  tables: ({ tenant, name }, query) => withSql(mayRunSql(), import('./tables.js'), ({ TablesPage }) => new TablesPage(tenant, name, query)),
  sql: (host) => withSql(mayRunSql(), import('./sql.js'), ({ sqlPageOf }) => sqlPageOf(host)),
  branches: (host) => later('history.css', import('./branches-tab.js'), ({ BranchesPage }) => new BranchesPage(host)),
  history: (host, query) => later('history.css', import('./history-tab.js'), ({ HistoryPage }) => new HistoryPage(host, query)),
  metrics: ({ tenant, name }) => later('metrics.css', import('./metrics.js'), ({ MetricsPart }) => new MetricsPart(tenant, name)),
  queries: ({ tenant, name }) => later('monitoring.css', import('./queries.js'), ({ QueriesPage }) => new QueriesPage(tenant, name)),
  clients: (host) => new LaterPage(async () => new (await import('./clients.js')).ClientsPage(host)),
  logs: ({ tenant, name }) => later('monitoring.css', import('./logs.js'), ({ LogsPage }) => new LogsPage(tenant, name)),
  jobs: (host) => withSql(mayReadAll(), import('./jobs.js'), ({ JobsPage }) => new JobsPage(host)),
  roles: ({ tenant, name }) => withSql(mayReadAll(), import('./roles.js'), ({ RolesPage }) => new RolesPage(tenant, name)),
  settings: (host, query) => later('settings.css', import('./settings-tab.js'), ({ SettingsPage }) => new SettingsPage(host, query)),
  replication: (host) => later('settings.css', import('./replication.js'), ({ ReplicationPage }) => new ReplicationPage(host)),
  extensions: ({ tenant, name }) => withSql(mayRunSql(), import('./extensions.js'), ({ ExtensionsPage }) => new ExtensionsPage(tenant, name)),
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
    ? later('data.css', module, create)
    : { open() {}, close() {}, view: () => html`<section class="card"><p>${t(holder().sql ? 'little_sql' : 'no_sql', { sql: sqlAccess() })}</p></section>` };
}

/** @param {import('./types.js').Database} database @param {string} open one of {@link PARTS} */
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
