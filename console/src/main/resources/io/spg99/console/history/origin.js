// The strip above a branch's tabs. It says where the branch comes from, and offers what can be done with a branch or a preview.

import { html, nothing } from 'lit-html';
import { addressOf } from '../api/api.js';
import { isPreview } from '../api/lineage.js';
import { Loader } from '../api/loader.js';
import { may, mayReadAll } from '../api/rights.js';
import { moment } from '../ui/format.js';
import { attempt, branchTagsView, Refusal } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { askToDiscard, chosenPoint, deletePreview, keepPreview } from './branching.js';
import { findParent } from './family.js';
import { momentView } from './history-texts.js';
import { NOW } from './moments.js';
import { byPointName } from './points.js';
import { preparedTagsView } from './preparing.js';
import { askToReset, askToRestore } from './restoring.js';

/** @typedef {import('../api/types.js').Database} Database */

export class Origin {
  /** @param {Database} branch */
  constructor(branch) {
    this.parent = new Loader(() => findParent(branch), {
      concerns: ({ kind, tenant, database_id }) => database_id === branch.parent_id || (kind === 'operation' && tenant === branch.tenant),
    });
  }

  open() {
    this.parent.open();
  }

  close() {
    this.parent.close();
  }

  get isParentDeleted() {
    return this.parent.value === null;
  }

  /** @param {Database} branch @param {(parent: Database) => unknown} action */
  withParent(branch, action) {
    return attempt(async () => {
      const parent = await findParent(branch);
      if (!parent) {
        throw new Refusal(t('parent_deleted', branch));
      }
      await action(parent);
    });
  }

  /** @param {Database} branch */
  view(branch) {
    const point = chosenPoint(branch);
    const preview = isPreview(branch);
    const name = this.parent.value?.name ?? branch.parent ?? '';
    const parentAddress = `${addressOf({ tenant: branch.tenant, name })}/${preview ? 'history' : 'branches'}`;
    const parent = this.isParentDeleted
      ? html`<b>${branch.parent}</b> <small class="tag">${t('u_deleted')}</small>`
      : html`<a href=${parentAddress}>${name}</a>`;
    return html`<section class="card origin ${preview ? 'preview' : ''}" aria-label=${t(preview ? 'preview' : 'branch')}>
      <div>
        <p>
          ${t(preview ? 'origin_preview' : 'origin_branch')} ${parent}
          ${!preview && branch.branched_at ? html`<span title="LSN ${branch.branched_lsn}">${t('as_of', { moment: moment(branch.branched_at) })}</span>` : nothing}
          ${branchTagsView(branch)} ${preparedTagsView(branch)}
        </p>
        ${point && (preview || !branch.branched_at) ? html`<p>${momentView(point)}</p>` : nothing}
        ${preview ? html`<p class="hint">${t('preview_is_copy', branch)}</p>` : nothing}
      </div>
      <div class="chips">${preview ? this.previewActions(branch, this.isParentDeleted ? '#/databases' : parentAddress) : this.branchActions(branch)}</div>
    </section>`;
  }

  /** @param {Database} branch */
  branchActions(branch) {
    const reset = () => this.withParent(branch, () => askToReset(branch));
    const compare = () => this.withParent(branch, (parent) => attempt(async () => (await import('./schema-diff.js')).askToCompare(branch, NOW, [parent])));
    if (this.isParentDeleted) {
      return nothing;
    }
    return html`${mayReadAll() ? html`<button class="quiet small" ?disabled=${branch.restoring} @click=${compare}>${t('diff_open')}</button>` : nothing}
      ${may('can_create_db') && may('can_delete') ? html`<button class="quiet small" ?disabled=${branch.restoring} @click=${reset}>${t('reset_from_parent')}</button>` : nothing}`;
  }

  /** @param {Database} preview @param {string} next the address to go to when the preview is gone */
  previewActions(preview, next) {
    const point = chosenPoint(preview);
    const discardView = html`<label class="check"><input type="checkbox" name="discard" checked />${t('preview_discard_after')}</label>`;
    /** @param {FormData} form */
    const restored = async (form) => {
      if (location.hash.startsWith(addressOf(preview))) {
        location.hash = next;
      }
      if (form.has('discard')) {
        await attempt(() => deletePreview(preview));
      }
    };
    const restore = () => this.withParent(preview, async (parent) => point && askToRestore(parent, await byPointName(parent, point), restored, discardView));
    const keep = () => attempt(() => keepPreview(preview));
    return html`${
      may('can_delete') && point && !this.isParentDeleted ? html`<button class="primary" @click=${restore}>${t('preview_restore', preview)}</button>` : nothing
    }
    ${may('can_scale') ? html`<button class="quiet" @click=${keep}>${t('preview_keep')}</button>` : nothing}
    ${may('can_delete') ? html`<button class="quiet bad" @click=${() => askToDiscard(preview, next)}>${t('preview_discard')}</button>` : nothing}`;
  }
}
