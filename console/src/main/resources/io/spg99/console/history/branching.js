// Creates branches and previews, and ends previews.

import { html, nothing } from 'lit-html';
import { access, certificateNote, plainUrl } from '../access/connect.js';
import { addressOf, get, patch, pathOf, post, remove } from '../api/api.js';
import { isPreview, PREVIEW_LIFE_MS } from '../api/lineage.js';
import { NAME, previewName } from '../api/names.js';
import { awaitEnd, cancel, settled } from '../api/outcome.js';
import { ask, copyButton, Refusal, say } from '../ui/ui.js';
import { offeredVersions, versionOf, versionView } from '../ui/versions.js';
import { t } from '../ui/words.js';
import { branchPoint, broughtBackView, momentView } from './history-texts.js';
import { NOW } from './moments.js';
import { preparationOf, preparationView } from './preparing.js';
import '../access/words-access.js';
import '../activity/words-operations.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('./moments.js').Moment} Moment */
/** @typedef {Database & {dsn?: string, losses?: import('../api/types.js').Loss[]}} Branch */

/** The choices for a new branch's life, as the API takes them. */
const LIVES = ['1h', '24h', '7d', '30d'];

/** The server knows only the LSN of a preview, and not the commit by which the user chose it. @type {{id: string, moment: Moment} | undefined} */
let lastPreview;

/**
 * @param {Database} parent
 * @param {Moment} moment
 * @param {{name: string, life: string, keepPasswords: boolean, preparation?: object, version?: number}} branch an empty life never ends
 * @param {AbortSignal} [cancelled]
 * @returns {Promise<Branch>} as soon as it can be used
 */
async function create(parent, { at }, { name, life, keepPasswords, preparation, version }, cancelled) {
  const made = await post(`/v2/tenants/${encodeURIComponent(parent.tenant)}/dbs`, {
    name,
    from: { database: parent.name, at, keep_passwords: keepPasswords, ...preparation },
    expires_at: life || null,
    postgres_version: version,
  });
  // A cancellation that fails is sent again, until the operation has ended in one way or the other.
  const record = await awaitEnd(made, () => cancelled?.aborted && cancel(made.operation_id).catch(() => {}));
  if (record?.state === 'cancelled') {
    cancelled?.throwIfAborted();
  }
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
    stoppable: true,
    view: () => html`<p>${momentView(moment)}</p>
      <label>${t('name')}<input name="name" required pattern=${NAME} autocomplete="off" spellcheck="false" autofocus /><small>${t('name_rule')}</small></label>
      <label
        >${t('branch_life')}<select name="life">
          <option value="">${t('never')}</option>
          ${LIVES.map((life) => html`<option value=${life}>${t(`r_${life}`)}</option>`)}
        </select></label
      >
      ${versionView(t('version_of_parent'), higher)} ${keepPasswordsView()} ${preparationView()}`,
    work: async (form, cancelled) => {
      const [name, life] = ['name', 'life'].map((field) => String(form.get(field)));
      const keepPasswords = form.has('keep_passwords');
      const branch = await create(parent, moment, { name, life, keepPasswords, preparation: preparationOf(form), version: versionOf(form) }, cancelled);
      const credentials = await get(`${pathOf(branch)}/credentials`).catch(() => undefined);
      if (cancelled.aborted) {
        await takeBack(branch);
        throw cancelled.reason;
      }
      showBranch(branch, credentials && access(credentials, branch.name, false));
    },
  });
  offeredVersions().then(({ postgres_versions: versions = [] }) => {
    // At an earlier moment, the parent may have had the lowest version.
    higher = versions.slice(1).filter((version) => moment.at !== NOW.at || version > (parent.postgres_version ?? 0));
    redraw();
  });
}

/** Removes a branch that became ready before its cancellation arrived. @param {Branch} branch */
async function takeBack(branch) {
  await remove(`${pathOf(branch)}?purge=true`).catch(() => {
    throw new Refusal(t('op_too_late', branch));
  });
}

/** @param {string} dsn @param {import('../access/connect.js').Access} [login] */
function dsnView(dsn, login) {
  return html`<div class="code"><pre tabindex="0">${dsn.replace(/(?<=\/\/[^:]+:)[^@]+/, '••••••••')}</pre>${copyButton(dsn)}</div>
    <p>${t('branch_dsn')} ${login ? certificateNote(login) : nothing}</p>`;
}

/** A key without SQL access gets no DSN. @param {Branch} branch @param {import('../access/connect.js').Access} [login] */
function showBranch(branch, login) {
  const dsn = login ? plainUrl(login) : branch.dsn;
  ask({
    title: t('created_database', branch),
    action: t('branch_open'),
    dismiss: () => t('close'),
    view: () => html`${dsn ? dsnView(dsn, login) : nothing} ${broughtBackView(branch.brought_back)}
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
  return remove(`${pathOf(preview)}?force=true`);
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
