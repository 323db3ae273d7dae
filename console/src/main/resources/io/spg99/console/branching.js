// Creates branches and previews, and ends previews.

import { html, nothing } from 'lit-html';
import { NAME } from './actions.js';
import { addressOf, patch, pathOf, post, remove } from './api.js';
import { branchPoint, broughtBackView, momentView } from './history-texts.js';
import { isPreview, PREVIEW_LIFE_MS, previewName } from './lineage.js';
import { NOW } from './moments.js';
import { awaitEnd, settled } from './outcome.js';
import { preparationOf, preparationView } from './preparing.js';
import { ask, copyButton, Refusal, say } from './ui.js';
import { offeredVersions, versionOf, versionView } from './versions.js';
import { t } from './words.js';
import './words-access.js';

/** @typedef {import('./types.js').Database} Database */
/** @typedef {import('./moments.js').Moment} Moment */
/** @typedef {Database & {dsn: string, losses?: import('./types.js').Loss[]}} Branch */

/** The choices for a new branch's life, as the API takes them. */
const LIVES = ['1h', '24h', '7d', '30d'];

/** The server knows only the LSN of a preview, and not the commit by which the user chose it. @type {{id: string, moment: Moment} | undefined} */
let lastPreview;

/**
 * @param {Database} parent
 * @param {Moment} moment
 * @param {{name: string, life: string, keepPasswords: boolean, preparation?: object, version?: number}} branch an empty life never ends
 * @returns {Promise<Branch>} as soon as it can be used
 */
async function create(parent, { at }, { name, life, keepPasswords, preparation, version }) {
  const made = await post(`/v2/tenants/${encodeURIComponent(parent.tenant)}/dbs`, {
    name,
    from: { database: parent.name, at, keep_passwords: keepPasswords, ...preparation },
    expires_at: life || null,
    postgres_version: version,
  });
  const record = await awaitEnd(made);
  if (record && record.state !== 'succeeded') {
    throw new Refusal(t('branch_failed', { why: record.error ?? '' }));
  }
  // Without a record, the reason of a failure is in the branch or, once that is deleted, in the 404 for it.
  const branch = await settled(made, ({ state }) => !['creating', 'deleting'].includes(state));
  if (!record && branch.state === 'error') {
    throw new Refusal(t('branch_failed', { why: branch.last_error ?? '' }));
  }
  return { ...branch, dsn: made.dsn, losses: made.losses };
}

export function keepPasswordsView() {
  return html`<label class="check"
    ><input type="checkbox" name="keep_passwords" /><span>${t('keep_passwords')}<small>${t('keep_passwords_hint')}</small></span></label
  >`;
}

/** @param {Database} parent @param {Moment} [moment] */
export function askToBranch(parent, moment = NOW) {
  /** @type {number[]} */
  let higher = [];
  const redraw = ask({
    title: t('branch_title', parent),
    action: t('create'),
    view: () => html`<p>${momentView(moment)}</p>
      <label>${t('name')}<input name="name" required pattern=${NAME} autocomplete="off" spellcheck="false" autofocus /><small>${t('name_rule')}</small></label>
      <label
        >${t('branch_life')}<select name="life">
          <option value="">${t('never')}</option>
          ${LIVES.map((life) => html`<option value=${life}>${t(`r_${life}`)}</option>`)}
        </select></label
      >
      ${versionView(t('version_of_parent'), higher)} ${keepPasswordsView()} ${preparationView()}`,
    work: async (form) => {
      const [name, life] = ['name', 'life'].map((field) => String(form.get(field)));
      const keepPasswords = form.has('keep_passwords');
      showBranch(await create(parent, moment, { name, life, keepPasswords, preparation: preparationOf(form), version: versionOf(form) }));
    },
  });
  offeredVersions().then(({ postgres_versions: versions = [] }) => {
    // At an earlier moment, the parent may have had the lowest version.
    higher = versions.slice(1).filter((version) => moment.at !== NOW.at || version > (parent.postgres_version ?? 0));
    redraw();
  });
}

/** @param {Branch} branch */
function showBranch(branch) {
  ask({
    title: t('created_database', branch),
    action: t('branch_open'),
    dismiss: () => t('close'),
    view: () => html`<div class="code"><pre tabindex="0">${branch.dsn.replace(/(?<=\/\/[^:]+:)[^@]+/, '••••••••')}</pre>${copyButton(branch.dsn)}</div>
      <p>${t('branch_dsn')}</p> ${broughtBackView(branch.brought_back)}
      ${branch.losses?.some(({ kind }) => kind === 'jobs') ? html`<p>${t('branch_jobs_off')}</p>` : nothing}`,
    work: async () => {
      location.hash = addressOf(branch);
    },
  });
}

/**
 * Creates a preview and opens its tables.
 *
 * @param {Database} parent
 * @param {Moment} moment
 * @param {AbortSignal} left tells that the user has gone to another page meanwhile
 */
export async function openPreview(parent, moment, left) {
  const preview = await create(parent, moment, { name: previewName(parent.name), life: `${PREVIEW_LIFE_MS / 1000}s`, keepPasswords: false });
  lastPreview = { id: preview.id, moment };
  if (left.aborted) {
    say(t('created_database', preview));
  } else {
    location.hash = `${addressOf(preview)}/tables`;
  }
}

/** Returns where a branch begins, with the description that the user chose it by. @param {Database} branch */
export function chosenPoint(branch) {
  const point = branchPoint(branch);
  return point && lastPreview?.id === branch.id && isPreview(branch) ? { ...point, ...lastPreview.moment, at: point.at } : point;
}

/** @param {Database} preview */
export async function keepPreview(preview) {
  await patch(pathOf(preview), { expires_at: null }, '*');
  say(t('preview_kept', preview));
}

/** @param {Database} preview */
export function deletePreview(preview) {
  return remove(`${pathOf({ ...preview, name: preview.id })}?force=true`);
}

/** @param {Database} preview @param {string} next the address to go to afterwards */
export function askToDiscard(preview, next) {
  ask({
    title: t('preview_discard_title'),
    action: t('preview_discard'),
    dangerous: true,
    view: () => html`<p>${t('preview_discard_hint', preview)}</p>`,
    work: async () => {
      await deletePreview(preview);
      location.hash = next;
    },
  });
}
