// How the nodes read pages: the Pageservers' caches, the time of a read, and requests to object storage.

import { html, nothing } from 'lit-html';
import { get } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { count, milliseconds, size } from '../ui/format.js';
import { loadedView } from '../ui/ui.js';
import { language, t } from '../ui/words.js';
import './words-cluster.js';

/**
 * @typedef {object} NodeStorage totals since the node started
 * @property {string} name
 * @property {number} cache_hits
 * @property {number} cache_misses
 * @property {number} cache_bytes
 * @property {number} cache_limit_bytes
 * @property {number} pageserver_reads
 * @property {number} pageserver_read_seconds
 * @property {number} bucket_reads
 * @property {number} bucket_read_seconds
 * @property {number} bucket_requests
 * @property {number} block_cache_bytes
 * @property {number} borrowed_bytes
 * @property {number} disk_free_bytes
 */

/** @typedef {{name: string, free_bytes: number, cache_bytes: number, borrowed_bytes: number}} ComputeDisk */

/** @typedef {(field: Exclude<keyof NodeStorage, 'name'>) => number} Sum adds one field over some nodes */

const REFRESH_MS = 5000;

/** @param {number} hits @param {number} misses */
function hitRatio(hits, misses) {
  const percent = new Intl.NumberFormat(language, { style: 'percent', maximumFractionDigits: 1 });
  return hits + misses > 0 ? percent.format(hits / (hits + misses)) : '–';
}

/** @param {number} seconds @param {number} reads */
function meanTime(seconds, reads) {
  return reads > 0 ? `${milliseconds((1000 * seconds) / reads)} (${count(reads)})` : '–';
}

/** @type {{name: string, text: (sum: Sum) => string}[]} */
const COLUMNS = [
  { name: 'pages_hit_ratio', text: (sum) => hitRatio(sum('cache_hits'), sum('cache_misses')) },
  {
    name: 'pages_cache_size',
    text: (sum) => (sum('cache_limit_bytes') ? `${size(sum('cache_bytes'))} / ${size(sum('cache_limit_bytes'))}` : '–'),
  },
  { name: 'pages_from_pageserver', text: (sum) => meanTime(sum('pageserver_read_seconds'), sum('pageserver_reads')) },
  { name: 'pages_from_bucket', text: (sum) => meanTime(sum('bucket_read_seconds'), sum('bucket_reads')) },
  { name: 'pages_requests', text: (sum) => count(sum('bucket_requests')) },
  { name: 'pages_block_cache', text: (sum) => (sum('block_cache_bytes') ? `${size(sum('block_cache_bytes'))} (${size(sum('borrowed_bytes'))})` : '–') },
  { name: 'pages_disk_free', text: (sum) => (sum('disk_free_bytes') + sum('block_cache_bytes') ? size(sum('disk_free_bytes')) : '–') },
];

/** @param {string} title @param {NodeStorage[]} nodes */
function rowView(title, nodes) {
  /** @type {Sum} */
  const sum = (field) => nodes.reduce((total, node) => total + node[field], 0);
  return html`<tr>
    <td class="name">${title}</td>
    ${COLUMNS.map(({ text }) => html`<td>${text(sum)}</td>`)}
  </tr>`;
}

/** @returns {Promise<NodeStorage[]>} */
async function readNodes() {
  /** @type {{items: NodeStorage[], compute_disks?: ComputeDisk[]}} */
  const { items, compute_disks: disks = [] } = await get('/v2/nodes/storage');
  return items.map((node) => {
    const disk = disks.find(({ name }) => name === node.name);
    return { ...node, block_cache_bytes: disk?.cache_bytes ?? 0, borrowed_bytes: disk?.borrowed_bytes ?? 0, disk_free_bytes: disk?.free_bytes ?? 0 };
  });
}

export class StoragePage {
  nodes = new Loader(readNodes, { everyMs: () => REFRESH_MS });

  open() {
    this.nodes.open();
  }

  close() {
    this.nodes.close();
  }

  view() {
    return html`<header class="title"><h1>${t('page_reads')}</h1></header>${loadedView(this.nodes, tableView)}`;
  }
}

/** @param {NodeStorage[]} nodes */
function tableView(nodes) {
  return html`<div class="storage" tabindex="0" role="region" aria-label=${t('page_reads')}>
      <table class="list usage">
        <thead>
          <tr><th>${t('pages_node')}</th>${COLUMNS.map(({ name }) => html`<th>${t(name)}</th>`)}</tr>
        </thead>
        <tbody>
          ${nodes.map((node) => rowView(node.name, [node]))}
          ${nodes.length > 1 ? rowView(t('pages_all_nodes'), nodes) : nothing}
        </tbody>
      </table>
    </div>
    <p class="hint">${t('pages_hint')}</p>`;
}
