// The Cluster page: what is wrong, the machines, and how far the storage is behind.

import { html, nothing } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { get } from '../api/api.js';
import { contact, isLost } from '../api/contact.js';
import { poll } from '../api/polling.js';
import { milliseconds, size } from '../ui/format.js';
import { problemTitle } from '../ui/notice.js';
import { failedView, listView, loadingView, update, why } from '../ui/ui.js';
import { hasText, language, t } from '../ui/words.js';
import { damageView, loadDamage } from './damage.js';
import { groupsView, loadGroups } from './groups.js';
import { machineView, nodeStateView, roomView, timeView } from './machines.js';
import { ProblemNames } from './problem-names.js';
import './words-cluster.js';

/** @typedef {import('../api/types.js').Cluster} Cluster */
/** @typedef {import('../api/types.js').ClusterNode} ClusterNode */
/** @typedef {import('../api/types.js').Problem} Problem */

const REFRESH_MS = 3000;

/** A request can wait for long while the catalog is away. States of this age are no longer shown. */
const STALE_MS = 15_000;

export class ClusterPage {
  constructor() {
    /** @type {{cluster: Cluster, nodes: ClusterNode[]} | undefined} */
    this.found = undefined;
    /** Why the latest load failed. @type {unknown} */
    this.failure = undefined;
    /** @type {import('./damage.js').Integrity[]} */
    this.damage = [];
    /** @type {import('./groups.js').Group[]} */
    this.groups = [];
    this.names = new ProblemNames();
    this.asked = 0;
    this.loadedAt = 0;
  }

  open() {
    this.stop = poll(() => this.load(), REFRESH_MS);
  }

  close() {
    this.stop?.();
  }

  async load() {
    const mine = ++this.asked;
    try {
      const [cluster, { items }, groups] = await Promise.all([get('/v2/cluster'), get('/v2/nodes'), loadGroups()]);
      this.names.load(cluster.problems);
      const damage = await loadDamage(cluster.problems);
      if (mine === this.asked) {
        this.damage = damage;
        this.groups = groups;
        this.found = { cluster, nodes: items };
        this.loadedAt = performance.now();
        this.failure = undefined;
      }
    } catch (error) {
      this.failure = mine === this.asked ? error : this.failure;
    }
    update();
  }

  view() {
    const { found, failure } = this;
    const isStale = !!failure || contact.status === 'unreachable' || performance.now() - this.loadedAt > STALE_MS;
    // The health needs no catalog, so it still names the problems when the API cannot check a key.
    const summary = found && !isStale && !isLost() ? found.cluster : contact.health;
    return html`<div class="cluster">
      <header class="title"><h1>${t('cluster')}</h1>${nodeStateView(summary?.status ?? 'unknown')}</header>
      ${summary ? problemsView(summary, this.names) : nothing}
      ${damageView(this.damage)}
      ${found && failure && !isLost() ? html`<p class="problem" role="alert">${why(failure)}</p>` : nothing}
      ${found ? this.partsView(found, isStale) : failure ? failedView(failure, () => this.load()) : loadingView()}
    </div>`;
  }

  /** @param {{cluster: Cluster, nodes: ClusterNode[]}} found @param {boolean} isStale */
  partsView({ cluster, nodes }, isStale) {
    const sorted = nodes.toSorted((one, other) => one.name.localeCompare(other.name, 'en', { numeric: true }));
    /** @param {ClusterNode} node */
    const cardView = (node) =>
      machineView(node, {
        report: cluster.nodes.find(({ name }) => name === node.name),
        problems: isStale ? [] : cluster.problems.filter((problem) => problem.node === node.name),
        isStale,
        isAlone: !nodes.some((other) => other !== node && other.roles.includes('compute')),
        changed: () => this.load(),
      });
    return html`<h2>${t('machines')}</h2>
      ${cluster.room && !isStale ? roomView(cluster.room) : nothing}
      <div class="machines">${repeat(sorted, ({ name }) => name, cardView)}</div>
      ${groupsView(this.groups, isStale)}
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
