// A machine's card on the Cluster page, and the dialogs that drain, undrain and remove its node.

import { html, nothing } from 'lit-html';
import { post, remove } from '../api/api.js';
import { mayManageNodes } from '../api/rights.js';
import { askByName } from '../ui/confirming.js';
import { ago, count, moment, size } from '../ui/format.js';
import { ask, say } from '../ui/ui.js';
import { hasText, language, t } from '../ui/words.js';

/** @typedef {import('../api/types.js').ClusterNode} ClusterNode */
/** @typedef {import('../api/types.js').NodeReport} NodeReport */

/** In these states a node does not run, or cannot be reached. */
const GONE = ['stopped', 'unreachable', 'down'];

/** @param {string} state of a node, a Safekeeper or the cluster */
export function nodeStateView(state) {
  const text = hasText(`n_${state}`) ? t(`n_${state}`) : state;
  return html`<span class="state n-${state}"><i aria-hidden="true"></i>${text}</span>`;
}

/** @param {string} text name of a text with the parts `moment` and `ago` @param {string | undefined} time */
export function timeView(text, time) {
  return time ? html`<time datetime=${time}>${t(text, { moment: moment(time), ago: ago(time) })}</time>` : nothing;
}

/**
 * @param {ClusterNode} node
 * @param {object} context
 * @param {NodeReport | undefined} context.report
 * @param {import('../api/types.js').Problem[]} context.problems of this node
 * @param {boolean} context.isStale whether the page has failed to refresh
 * @param {boolean} context.isAlone whether no other node could take its databases
 */
export function machineView(node, { report, problems, isStale, isAlone }) {
  const isGone = GONE.includes(node.state);
  const state = isStale ? 'unknown' : node.state;
  const troubled = problems.map(({ kind }) => kind);
  return html`<section class="card machine" data-machine=${node.name} data-state=${state}>
    <header>
      <h3>${node.name}</h3>
      ${nodeStateView(state)}
    </header>
    <small>${isStale ? nothing : timeView('state_since', node.since)}</small>
    <p class="roles">
      ${node.roles.map((role) => html`<small class="tag">${role}</small>`)}
      ${node.drained && !node.state.startsWith('drain') ? html`<small class="tag temporary">${t('n_drained')}</small>` : nothing}
    </p>
    ${node.drain_obstacle ? html`<p class="problem">${t('drain_obstacle')} <span lang="en">${node.drain_obstacle}</span></p>` : nothing}
    ${report && !isGone ? gaugesView(report, node, troubled) : html`<p class="hint">${t('no_report')}</p>`}
    ${factsView(node, isGone ? undefined : report, troubled, isStale)}
    ${mayManageNodes() ? actionsView(node, isAlone) : nothing}
  </section>`;
}

/** @param {import('../api/types.js').ClusterRoom} room */
export function roomView(room) {
  if (room.compute_nodes === 0) {
    return html`<p class="room problem">${t('room_no_nodes')}</p>`;
  }
  const survival = room.survives_largest_node;
  return html`<p class="room" data-survives=${survival}>
    ${t('room')}: ${roomLeft(room)}.
    ${room.waiting_wakes > 0 ? t('room_waiting', { count: count(room.waiting_wakes) }) : nothing}
    <span class=${survival === 'no' ? 'problem' : ''}>${t(`survives_${survival}`, { name: room.largest_node, missing: size(room.missing_bytes) })}</span>
  </p>`;
}

/** @param {import('../api/types.js').NodeRoom} room of a node or of the cluster */
function roomLeft({ left_bytes, size_bytes }) {
  return t('free_of', { free: size(left_bytes), total: size(size_bytes) });
}

/** @param {NodeReport} report @param {ClusterNode} node @param {string[]} troubled the kinds of the node's problems */
function gaugesView({ cpus: all, cpu_load: busy, memory_bytes: memory, memory_used_bytes: used, disks }, { room, cpu }, troubled) {
  const { cpus, load, shortage } = cpu ?? { cpus: all, load: busy, shortage: false };
  const percent = new Intl.NumberFormat(language, { style: 'percent' }).format(load);
  /** @param {NodeReport['disks'][0]} disk */
  const usedShare = ({ free_bytes, total_bytes }) => 1 - free_bytes / total_bytes;
  const fullest = Math.max(...disks.map(usedShare));
  return html`<dl class="gauges">
    ${gaugeView(t('cpu_load'), t(shortage ? 'load_short' : 'load_of', { percent, cpus: count(cpus) }), load, shortage)}
    ${gaugeView(t('memory'), t('used_of', { used: size(used), total: size(memory) }), used / memory)}
    ${room ? gaugeView(t('room'), roomLeft(room), 1 - room.left_bytes / room.size_bytes) : nothing}
    ${disks.map((disk) =>
      gaugeView(
        t('disk', disk),
        t('free_of', { free: size(disk.free_bytes), total: size(disk.total_bytes) }),
        usedShare(disk),
        troubled.includes('disk') && usedShare(disk) === fullest,
      ),
    )}
  </dl>`;
}

/**
 * The bar is an SVG, because the content policy forbids a style attribute.
 *
 * @param {string} name @param {string} text @param {number} share @param {boolean} [isBad]
 */
function gaugeView(name, text, share, isBad = false) {
  const width = Math.min(100, Math.max(0, 100 * share || 0));
  return html`<div class=${isBad ? 'bad' : ''}>
    <dt>${name}</dt>
    <dd>${text}<svg aria-hidden="true"><rect width="${width}%" height="100%" /></svg></dd>
  </div>`;
}

/** @param {ClusterNode} node @param {NodeReport | undefined} report @param {string[]} troubled @param {boolean} isStale */
function factsView(node, report, troubled, isStale) {
  const storage = report?.object_storage;
  /** @type {[string, unknown][]} */
  const facts = [
    ['awake_databases', typeof node.databases === 'number' && count(node.databases)],
    ['object_storage', storage && nodeStateView(isStale ? 'unknown' : storage)],
    ['node_version', node.version],
    ['node_zone', node.zone],
    ['node_address', node.address],
  ];
  const certificates = (report?.certificates ?? []).toSorted((one, other) => Date.parse(one.expires_at) - Date.parse(other.expires_at));
  return html`<dl class="facts">
      ${facts.filter(([, value]) => value).map(([name, value]) => html`<div><dt>${t(name)}</dt><dd>${value}</dd></div>`)}
    </dl>
    ${certificates.length > 0 ? certificatesView(certificates, troubled.includes('certificate')) : nothing}`;
}

/** @param {NodeReport['certificates']} certificates the first to expire comes first @param {boolean} isBad */
function certificatesView(certificates, isBad) {
  return html`<details>
    <summary class=${isBad ? 'problem' : ''}>${timeView('first_expiry', certificates[0].expires_at)}</summary>
    <dl class="facts">
      ${certificates.map(({ name, expires_at }) => html`<div><dt>${name}</dt><dd title=${moment(expires_at)}>${ago(expires_at)}</dd></div>`)}
    </dl>
  </details>`;
}

/**
 * One button drains and undrains, so that it keeps the focus.
 *
 * @param {ClusterNode} node @param {boolean} isAlone
 */
function actionsView(node, isAlone) {
  const action = node.drained ? 'undrain' : 'drain';
  /** @param {string} name @param {() => void} open */
  const button = (name, open) => html`<button class="quiet small ${name}" aria-label="${t(name)} ${node.name}" @click=${open}>${t(name)}</button>`;
  return html`<footer>
    ${node.drained || (node.roles.includes('compute') && !isAlone) ? button(action, () => askToDrain(node, action)) : nothing}
    ${GONE.includes(node.state) ? button('remove_node', () => askToRemove(node)) : nothing}
  </footer>`;
}

/** @param {ClusterNode} node */
function pathOfNode({ name }) {
  return `/v2/nodes/${encodeURIComponent(name)}`;
}

/** @param {ClusterNode} node @param {'drain' | 'undrain'} action */
function askToDrain(node, action) {
  ask({
    title: t(`${action}_question`, node),
    action: t(action),
    view: () => html`<p>${t(`${action}_hint`)}</p>`,
    work: async () => {
      await post(`${pathOfNode(node)}/${action}`);
      say(t(`${action}_done`, node));
    },
  });
}

/** @param {ClusterNode} node */
function askToRemove(node) {
  askByName({
    title: t('remove_node_question', node),
    hint: t('remove_node_hint', node),
    name: node.name,
    action: t('remove_node'),
    work: async () => {
      await remove(pathOfNode(node));
      say(t('remove_node_done', node));
    },
  });
}
