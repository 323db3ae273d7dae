// The tab Branches: the tree that a database belongs to, and how its schema differs from another's. Only a comparison wakes a database.

import { html, nothing } from 'lit-html';
import { Loader } from '../api/loader.js';
import { mayReadAll } from '../api/rights.js';
import { why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { BranchTree } from './branches.js';
import { NOW } from './moments.js';
import { requiredScriptButton } from './required-script.js';
import { diffView, loadDiff } from './schema-diff.js';

/** @typedef {import('../api/types.js').Database} Database */

const NEVER = /^$/;

export class BranchesPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.tree = new BranchTree(host);
    this.against = '';
    /** It wakes both databases, so only the user repeats it. */
    this.comparison = new Loader(async () => (this.against && host.database ? loadDiff(host.database, this.against, NOW) : null), { onlyAfter: NEVER });
    this.timeline = host.database?.timeline_id;
  }

  open() {
    this.tree.list.open();
    this.comparison.open();
  }

  close() {
    this.tree.list.close();
    this.comparison.close();
  }

  /** A reset or a restore gives the database another timeline, and outdates the comparison. */
  refresh() {
    const timeline = this.host.database?.timeline_id;
    if (timeline !== this.timeline) {
      this.timeline = timeline;
      this.compare('');
    }
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('.branches input'))?.focus();
  }

  /** @param {string} against the name of the other database; empty for no comparison */
  compare(against) {
    this.against = against;
    this.comparison.reset();
  }

  view() {
    const { database } = this.host;
    return (
      database &&
      html`<div class="columns family">
        <section class="card branches">
          <h2>${t('branches')}</h2>
          ${this.tree.view(database, 'branches')} ${requiredScriptButton(database)}
        </section>
        <section class="card comparison">
          <h2>${t('diff_open')}</h2>
          ${mayReadAll() ? html`${this.formView(database)} ${this.resultView(database)}` : html`<p class="hint">${t('no_comparing')}</p>`}
        </section>
      </div>`
    );
  }

  /** @param {Database} database */
  formView(database) {
    const others = this.tree.databases.filter(({ id }) => id !== database.id);
    const suggested = others.find(({ id }) => id === database.parent_id) ?? this.tree.childrenOf(database)[0];
    const onSubmit = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      if (!this.isComparing()) {
        this.compare(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('against')).trim());
      }
    };
    return html`<form @submit=${onSubmit}>
        <label>${t('diff_against')}<input name="against" value=${suggested?.name ?? ''} list="other-databases" required autocomplete="off" spellcheck="false" /></label>
        <datalist id="other-databases">${others.map(({ name }) => html`<option value=${name}></option>`)}</datalist>
        <button class="primary" aria-disabled=${this.isComparing()}>${t('diff_compare')}</button>
      </form>
      <p class="hint">${t('diff_wakes')}</p>`;
  }

  isComparing() {
    return !!this.against && !this.comparison.value && !this.comparison.problem;
  }

  /** @param {Database} database */
  resultView(database) {
    if (!this.against) {
      return nothing;
    }
    const { value: diff, problem } = this.comparison;
    if (diff) {
      return diffView(diff, database.name, this.against);
    }
    return problem ? html`<p class="problem" role="alert">${why(problem)}</p>` : html`<progress aria-label=${t('diff_open')}></progress>`;
  }
}
