// The page of an erasure: first what it would purge, then its progress, and at last its receipt.

import { html, nothing } from 'lit-html';
import { get, pathOf, post } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { saveFile } from '../csv/export.js';
import { askByName } from '../ui/confirming.js';
import { count, moment } from '../ui/format.js';
import { listView, loadedView } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { erasureAddress } from './deleting.js';
import './words-erasure.js';

/** @typedef {import('../api/types.js').Erasure} Erasure */

const POLL_MS = 2000;

export class ErasurePage {
  /** @param {string} tenant @param {string} name of the database, or its ID */
  constructor(tenant, name) {
    this.path = `${pathOf({ tenant, name })}/erasure`;
    /** @type {Loader<Erasure>} */
    this.erasure = new Loader(() => get(this.path), {
      everyMs: (erasure) => (erasure?.state === 'erasing' && !erasure.delayed_until ? POLL_MS : Infinity),
      // The plan stays as the user has read it, until the user acts on it.
      concerns: () => false,
      loaded: (erasure) => this.useId(erasure),
    });
  }

  open() {
    this.erasure.open();
  }

  close() {
    this.erasure.close();
  }

  title() {
    return t('erasure');
  }

  /** Another database can take the name, so the later requests and a bookmark have the ID. @param {Erasure} erasure */
  useId(erasure) {
    this.path = `${pathOf(erasure)}/erasure`;
    if (location.hash.startsWith('#/erasure/')) {
      history.replaceState(null, '', erasureAddress(erasure));
    }
  }

  /** @param {Erasure} plan the one that the user has seen: the API refuses another count */
  askToErase(plan) {
    askByName({
      title: t('erase_question', plan),
      hint: t('erase_hint', plan),
      name: plan.name,
      action: t('erase'),
      more: html`<label class="check"><input type="checkbox" name="force" />${t('erase_force')}</label>`,
      work: async (form) => {
        try {
          this.erasure.show(await post(this.path, { count: plan.count, force: form.has('force') }));
        } catch (error) {
          // The erasure may have begun, so the plan must not stay below the notice of a lost platform.
          this.erasure.reset();
          throw error;
        }
      },
    });
  }

  view() {
    return html`${this.erasure.value ? nothing : html`<h1 class="unseen">${t('erasure')}</h1>`}
      ${loadedView(this.erasure, (erasure) => this.erasureView(erasure))}`;
  }

  /** @param {Erasure} erasure */
  erasureView(erasure) {
    const save = () => saveFile(new Blob([JSON.stringify(erasure, null, 2)], { type: 'application/json' }), `erasure-${erasure.id}.json`);
    const guarded = erasure.databases.some((database) => database.protected);
    return html`<header class="title">
        <h1>${t('erasure')}: ${erasure.tenant} / ${erasure.name}</h1>
        <div class="actions">
          <button class="quiet" @click=${save}>${t('erasure_download')}</button>
          ${erasure.state === 'planned' ? html`<button class="danger" ?disabled=${guarded} @click=${() => this.askToErase(erasure)}>${t('erase')}</button>` : nothing}
        </div>
      </header>
      <section class="card erasure" role="status" data-state=${erasure.state}>
        <p><b>${t(`erasure_${erasure.state}`, { count: count(erasure.count) })}</b></p>
        ${erasure.waiting_for ? html`<p lang="en">${erasure.waiting_for}</p>` : nothing}
        ${erasure.delayed_until ? html`<p>${t('erasure_delayed', { moment: moment(erasure.delayed_until) })}</p>` : nothing}
        ${guarded ? html`<p class="problem">${t('erasure_guarded')}</p>` : nothing}
      </section>
      ${databasesView(erasure)} ${sharedView(erasure)} ${remainsView(erasure)}`;
  }
}

/** @param {string} title @param {string[]} headings @param {unknown[][]} rows */
function sectionView(title, headings, rows) {
  return rows.length > 0 ? html`<section class="access"><h2>${title}</h2>${listView(headings, rows)}</section>` : nothing;
}

/** @param {string} note the server's */
function noteView(note) {
  return html`<small lang="en">${note}</small>`;
}

/** @param {Erasure} erasure */
function databasesView({ databases }) {
  const rows = databases.map(({ name, id, state, protected: guarded, purged_at: purged }) => [
    html`${name} ${guarded ? html`<span class="tag problem">${t('erasure_protected')}</span>` : nothing}`,
    html`<code>${id}</code>`,
    t(`member_${state}`, { moment: moment(purged) }),
  ]);
  return sectionView(t('databases'), ['name', 'id', 'state'], rows);
}

/** @param {Erasure} erasure */
function sharedView({ shared }) {
  const rows = shared.map(({ name, id, reason, note }) => [name, html`<code>${id}</code>`, html`${t(`sharer_${reason}`)} ${noteView(note)}`]);
  return sectionView(t('erasure_shared'), ['name', 'id', 'reason'], rows);
}

/** @param {Erasure} erasure */
function remainsView({ remains, purged_at: purged }) {
  const rows = remains.map(({ place, until, note }) => [html`${t(`place_${place}`)} ${noteView(note)}`, moment(until) || t('erasure_no_end')]);
  return sectionView(t(purged ? 'erasure_remains' : 'erasure_would_remain'), ['erasure_place', 'purge_at'], rows);
}
