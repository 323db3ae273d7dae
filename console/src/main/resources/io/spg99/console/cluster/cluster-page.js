// The Cluster page: what is wrong, the machines, and how far the storage is behind.

import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { get } from '../api/api.js';
import { contact, isLost } from '../api/contact.js';
import { Loader } from '../api/loader.js';
import { milliseconds, size } from '../ui/format.js';
import { problemTitle } from '../ui/notice.js';
import { PagedList } from '../ui/paged-list.js';
import { listView, loadedView } from '../ui/ui.js';
import { hasText, language, t } from '../ui/words.js';
import { damageView } from './damage.js';
import { groupsView, loadGroups } from './groups.js';
import { machineView, nodeStateView, roomView, timeView } from './machines.js';
import { ProblemNames } from './problem-names.js';
import './words-cluster.js';
import '../ui/words-problems.js';

/** @typedef {import('../api/types.js').Cluster} Cluster */
/** @typedef {import('../api/types.js').ClusterNode} ClusterNode */
/** @typedef {import('../api/types.js').Problem} Problem */
/** @typedef {{cluster: Cluster, nodes: ClusterNode[], groups: import('./groups.js').Group[], loadedAt: number}} Found */

const REFRESH_MS = 3000;

/** A request can wait for long while the catalog is away. States of this age are no longer shown. */
const STALE_MS = 15_000;

/** @returns {Promise<Found>} */
async function readCluster() {
  const [cluster, { items: nodes }, groups] = await Promise.all([get('/v2/cluster'), get('/v2/nodes'), loadGroups()]);
  return { cluster, nodes, groups, loadedAt: performance.now() };
}

export class ClusterPage {
  names = new ProblemNames();
  cluster = new Loader(readCluster, {
    everyMs: () => REFRESH_MS,
    loaded: ({ cluster }) => {
      this.names.load(cluster.problems);
      this.hasDamage = cluster.problems.some(({ kind }) => kind === 'damage');
      this.damage.refresh();
    },
  });
  hasDamage = false;
  /** @type {PagedList<{items: import('./damage.js').Integrity[], total: number}>} */
  damage = new PagedList(async (page) => (this.hasDamage ? get(`/v2/damage?${page}`) : { items: [], total: 0 }));

  open() {
    this.cluster.open();
    this.damage.open();
  }

  close() {
    this.cluster.close();
    this.damage.close();
  }

  view() {
    const { value: found, problem } = this.cluster;
    const isStale = !found || !!problem || contact.status === 'unreachable' || performance.now() - found.loadedAt > STALE_MS;
    // The health needs no catalog, so it still names the problems when the API cannot check a key.
    const summary = found && !isStale && !isLost() ? found.cluster : contact.health;
    return html`<div class="cluster">
      <header class="title"><h1>${t('cluster')}</h1>${nodeStateView(summary?.status ?? 'unknown')}</header>
      ${summary ? problemsView(summary, this.names) : nothing}
      ${found && this.hasDamage ? this.damage.view(({ items }) => damageView(items)) : nothing}
      ${loadedView(this.cluster, (parts) => this.partsView(parts, isStale))}
    </div>`;
  }

  /** @param {Found} found @param {boolean} isStale */
  partsView({ cluster, nodes, groups }, isStale) {
    const sorted = nodes.toSorted((one, other) => one.name.localeCompare(other.name, 'en', { numeric: true }));
    /** @param {ClusterNode} node */
    const cardView = (node) =>
      machineView(node, {
        report: cluster.nodes.find(({ name }) => name === node.name),
        problems: isStale ? [] : cluster.problems.filter((problem) => problem.node === node.name),
        isStale,
        isAlone: !nodes.some((other) => other !== node && other.roles.includes('compute')),
      });
    return html`<h2>${t('machines')}</h2>
      ${cluster.room && !isStale ? roomView(cluster.room) : nothing}
      <div class="machines">${repeat(sorted, ({ name }) => name, cardView)}</div>
      ${groupsView(groups, isStale)}
      ${storageView(cluster, isStale)}`;
  }
}

/** @param {{status: string, problems: Problem[]}} summary @param {ProblemNames} names */
function problemsView({ status, problems }, names) {
  const unready = Object.entries(contact.health?.roles ?? {}).filter(([, { ready }]) => !ready);
  const roles = status === 'unavailable' ? unready : [];
  if (problems.length + roles.length === 0) {
    return status === 'ready' ? html`<p class="card fine">${t('no_problems')}</p>` : nothing;
  }
  return html`<h2>${t('problems')}</h2>
    <ul class="problems">
      ${problems.map((problem) => problemView(problem, names))}
      ${roles.map(([role, { detail }]) => html`<li class="card"><h3>${t('role_not_ready', { role })}</h3><p lang="en">${detail}</p></li>`)}
    </ul>`;
}

/** @param {Problem} problem @param {ProblemNames} names */
function problemView(problem, names) {
  const { kind, node, since } = problem;
  return html`<li class="card" data-problem=${kind} data-node=${node ?? nothing}>
    <h3>${problemTitle(problem)}</h3>
    <small>${timeView('problem_since', since)}</small>
    <p lang="en">${names.messageView(problem)}</p>
    <p class="fix"><b>${t('what_to_do')}</b> ${adviceView(problem)}</p>
  </li>`;
}

/** The server's advice is exact, but English. Other languages put general advice before it. @param {Problem} problem */
function adviceView({ kind, cause, fix }) {
  const key = `fix_${cause ?? kind}`;
  const general = hasText(key) && (language !== 'en' || !fix) ? t(key) : '';
  return general ? html`${general} <small lang="en">${fix}</small>` : fix;
}

/** @param {Cluster} cluster @param {boolean} isStale */
function storageView({ safekeepers, snapshot_lag_bytes: snapshotLag, archive_lag_seconds: archiveLag }, isStale) {
  const hasGroups = safekeepers.some(({ group = 1 }) => group > 1);
  const rows = safekeepers.map(({ id, group, node, reachable, lag_bytes }) => [
    hasGroups ? `${t('group_number', { group })}: ${id}` : `Safekeeper ${id}`,
    node ?? '–',
    nodeStateView(isStale ? 'unknown' : reachable ? 'reachable' : 'unreachable'),
    size(lag_bytes),
  ]);
  return html`<h2>${t('cluster_storage')}</h2>
    <div class="columns">
      <div class="safekeepers">${listView(['name', 'node', 'state', 'wal_lag'], rows)}</div>
      <section class="card">
        <dl class="figures">
          <div><dt>${t('snapshot_lag')}</dt><dd>${size(snapshotLag)}</dd></div>
          <div><dt>${t('archive_lag')}</dt><dd>${milliseconds(archiveLag * 1000)}</dd></div>
        </dl>
        <p class="hint">${t('lag_hint')}</p>
        <a href="#/page_reads">${t('open_page_reads')}</a>
      </section>
    </div>`;
}
