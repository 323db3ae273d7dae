// What happened, newest first; it grows by itself.

import { html, nothing } from 'lit-html';
import { Feed } from './feed.js';
import { happeningView } from './happenings.js';
import { emptyView, failedView, loadingView, update } from '../ui/ui.js';
import { t } from '../ui/words.js';
import './words-activity.js';

export class ActivityPage {
  constructor() {
    this.feed = new Feed({ kind: 'operation' });
  }

  open() {
    this.feed.open();
  }

  close() {
    this.feed.close();
  }

  toggle() {
    this.feed.close();
    this.feed = new Feed(this.feed.filter.kind ? {} : { kind: 'operation' });
    this.feed.open();
    update();
  }

  view() {
    const { feed } = this;
    const rows = feed.rows();
    return html`<header class="title">
        <h1>${t('activity')}</h1>
        <label class="check"><input type="checkbox" .checked=${!!feed.filter.kind} @change=${() => this.toggle()} />${t('only_operations')}</label>
      </header>
      ${!rows
        ? feed.problem
          ? failedView(feed.problem, () => feed.load())
          : loadingView()
        : rows.length === 0
          ? emptyView(t('nothing_happened'), '')
          : html`<section class="card">
              <ol class="happenings">${rows.map((row) => happeningView(row, true))}</ol>
              ${feed.canLoadOlder() ? html`<button class="quiet" @click=${() => feed.load(true)}>${t('older')}</button>` : nothing}
            </section>`}`;
  }
}
