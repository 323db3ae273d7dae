// What happened, newest first; it grows by itself.

import { html } from 'lit-html';
import { CursorList } from '../ui/cursor-list.js';
import { PAGE_ROWS } from '../ui/paged-list.js';
import { feedOptions, readFeed } from './feed.js';
import { happeningView } from './happenings.js';
import { emptyView } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { pageOf } from './activity-pages.js';
import './words-activity.js';

export class ActivityPage {
  /** @type {import('./feed.js').Filter} */
  filter = { kind: 'operation' };
  feed = new CursorList(async (cursor = { offset: 0 }) => {
    const { events, records } = await readFeed(this.filter, cursor);
    return pageOf(events, records, cursor, PAGE_ROWS);
  }, feedOptions(this.filter));

  open() {
    this.feed.open();
  }

  close() {
    this.feed.close();
  }

  toggle() {
    if (this.filter.kind) {
      delete this.filter.kind;
    } else {
      this.filter.kind = 'operation';
    }
    this.feed.reset();
  }

  view() {
    return html`<header class="title">
        <h1>${t('activity')}</h1>
        <label class="check"><input type="checkbox" .checked=${!!this.filter.kind} @change=${() => this.toggle()} />${t('only_operations')}</label>
      </header>
      ${this.feed.view(({ items }) =>
        items.length === 0
          ? emptyView(t('nothing_happened'), '')
          : html`<section class="card"><ol class="happenings">${items.map((row) => happeningView(row, true))}</ol></section>`,
      )}`;
  }
}
