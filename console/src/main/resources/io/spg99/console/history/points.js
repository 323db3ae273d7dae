// Lists, creates, changes and deletes the restore points of a database.

import { html, nothing } from 'lit-html';
import { get, patch, pathOf, post, remove } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { localText } from '../api/local-time.js';
import { awaitEnd } from '../api/outcome.js';
import { may } from '../api/rights.js';
import { moment, size } from '../ui/format.js';
import { ask, byKey, loadedView, Refusal } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { momentView } from './history-texts.js';
import { expiryOf } from './retention.js';

/** @typedef {import('./moments.js').Moment} Moment */
/** @typedef {{period: string, first: string, last: string}} Periods */
/**
 * @typedef {object} Point
 * @property {string} name
 * @property {string} state
 * @property {string | null} at
 * @property {string | null} [lsn]
 * @property {string | null} expires_at
 * @property {number | null} stored_bytes
 * @property {boolean} [scheduled]
 * @property {Periods[]} [stands_for]
 * @property {boolean} [late]
 */

const UNSETTLED_MS = 2000;
const CALM_MS = 60_000;

export class RestorePoints {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.path = `${pathOf(host)}/restore-points`;
    /** A database has at most 100 points, so the list has no pages. @type {Loader<{items: Point[]}>} */
    this.list = new Loader(() => get(this.path), {
      everyMs: (/** @type {{items: Point[]} | undefined} */ list) => (list?.items.every(({ state }) => state === 'ready') ? CALM_MS : UNSETTLED_MS),
      concerns: ({ tenant, name }) => tenant === host.tenant && name === host.name,
    });
  }

  get points() {
    return this.list.value?.items;
  }

  /** @param {string} typed @returns {(Moment & {text: string, pointTime?: number}) | undefined} the moment of the point with this name */
  named(typed) {
    const point = this.points?.find(({ name, state }) => name === typed.trim() && state === 'ready');
    return point && pointMoment(point);
  }

  /** @param {Moment} chosen @returns {string} a sentence that names the point nearest to its time, or nothing */
  nearestText({ time = 0 }) {
    const [nearest] = (this.points ?? [])
      .flatMap(({ name, state, at }) => (state === 'ready' && at ? [{ name, time: Date.parse(at) }] : []))
      .toSorted((one, other) => Math.abs(one.time - time) - Math.abs(other.time - time));
    return nearest ? t('moment_nearest_point', { name: nearest.name, at: localText(nearest.time) }) : '';
  }

  /** @param {Moment} chosen */
  askToCreate(chosen) {
    ask({
      title: t('point_title'),
      action: t('create'),
      view: () => html`<p>${momentView(chosen)}</p>
        <label>${t('name')}<input name="name" required maxlength="63" autocomplete="off" spellcheck="false" autofocus /><small>${t('point_name_rule')}</small></label>
        ${expiryView(null)}`,
      work: async (form) => {
        const point = await post(this.path, { name: form.get('name'), at: chosen.at, expires_at: expiryIn(form) });
        const record = point.state === 'ready' ? undefined : await awaitEnd(point);
        await this.list.load();
        if (record && record.state !== 'succeeded') {
          throw new Refusal(t('point_failed', { why: record.error ?? '' }));
        }
      },
    });
  }

  /** @param {Point} point */
  askForExpiry(point) {
    ask({
      title: t('point_named', point),
      action: t('save'),
      view: () => html`${point.scheduled ? html`<p>${t('point_take_over')}</p>` : nothing} ${expiryView(point.expires_at)}`,
      work: async (form) => {
        await patch(`${this.path}/${encodeURIComponent(point.name)}`, { expires_at: expiryIn(form) }, '*');
      },
    });
  }

  /** @param {Point} point */
  askToDelete(point) {
    ask({
      title: t('point_delete_title', point),
      action: t('delete'),
      dangerous: true,
      view: () => html`<p>${t('point_delete_hint')}</p>`,
      work: async () => {
        await remove(`${this.path}/${encodeURIComponent(point.name)}`);
      },
    });
  }

  /** @param {string} typed the text of the chosen moment @param {(name: string) => void} choose */
  view(typed, choose) {
    /** @param {Point} point */
    const rowView = (point) => html`<li aria-current=${point.name === typed.trim()}>
      <div><p>${point.name}</p><small>${factsText(point)}</small></div>
      <span class="chips">
        <button class="quiet small" ?disabled=${point.state !== 'ready'} @click=${() => choose(point.name)}>${t('point_choose')}</button>
        ${
          may('can_delete')
            ? html`<button class="quiet small" @click=${() => this.askForExpiry(point)}>${t('point_expiry')}</button>
              <button class="quiet small bad" @click=${() => this.askToDelete(point)}>${t('delete')}</button>`
            : nothing
        }
      </span>
    </li>`;
    /** @param {{items: Point[]}} list */
    const pointsView = ({ items }) =>
      items.length === 0 ? html`<p class="hint">${t('no_points')}</p>` : html`<ol class="events">${byKey(items, ({ name }) => name, rowView)}</ol>`;
    return html`<section class="card points"><h2>${t('points')}</h2>${loadedView(this.list, pointsView)}</section>`;
  }
}

/**
 * Returns the moment by the name of a restore point that has its LSN, because only the name reaches beyond the retention.
 *
 * @param {import('../api/types.js').Database} database
 * @param {Moment} chosen
 * @returns {Promise<Moment & {text?: string}>}
 */
export async function byPointName(database, chosen) {
  /** @type {{items: Point[]}} */
  const { items } = await get(`${pathOf(database)}/restore-points`);
  const point = items.find(({ lsn }) => lsn === chosen.at);
  return point ? pointMoment(point) : chosen;
}

/** @param {Point} point */
function pointMoment(point) {
  const pointTime = point.at ? Date.parse(point.at) : undefined;
  return { at: point.name, pointTime, text: t('point_named', point) + (pointTime ? `, ${localText(pointTime)}` : '') };
}

/** @param {Point} point */
function factsText({ state, at, expires_at, stored_bytes, scheduled, stands_for = [], late }) {
  const periods = stands_for.map((range) => t(`point_${range.period}${range.first === range.last ? '' : 's'}`, range)).join(', ');
  return [
    state !== 'ready' && t('point_creating'),
    at && moment(at),
    periods && t(late ? 'point_stands_late' : 'point_stands_for', { periods }),
    stored_bytes !== null && t('point_cost', { size: size(stored_bytes) }),
    expires_at ? t('point_until', { time: moment(expires_at) }) : t(scheduled ? 'point_by_schedule' : 'point_for_ever'),
  ]
    .filter(Boolean)
    .join(' · ');
}

/** @param {string | null} time */
function expiryView(time) {
  return html`<label
    >${t('point_expiry')}<input name="expires_at" value=${time ? localText(Date.parse(time)) : ''} autocomplete="off" /><small>${t('point_expiry_hint')}</small></label
  >`;
}

/** @param {FormData} form */
function expiryIn(form) {
  return expiryOf(String(form.get('expires_at')), 'point_expiry_hint');
}
