// The pages of a list that is read by IDs. ModulesTest runs this beside the modules.

import assert from 'node:assert/strict';
import { test } from 'node:test';

globalThis.window = {};
globalThis.document = Object.assign(new EventTarget(), { createTreeWalker: () => ({}) });
Object.defineProperty(globalThis, 'localStorage', { value: { getItem: () => 'en' } });
const { pageById } = await import('./ui/cursor-list.js');

const NEWEST_FIRST = Array.from({ length: 250 }, (_, i) => ({ id: 250 - i }));

for (const [order, arrange] of [
  ['newest first, as for the audit log', (items) => items],
  ['oldest first, as for the lines of a log', (items) => items.toReversed()],
]) {
  test(`each entry is shown once, beginning with the newest, if an answer has them ${order}`, async (context) => {
    context.mock.method(globalThis, 'fetch', async (url) => {
      const query = new URLSearchParams(url.split('?')[1]);
      const older = NEWEST_FIRST.filter(({ id }) => id < Number(query.get('before') ?? Infinity));
      return Response.json({ items: arrange(older.slice(0, Number(query.get('limit')))) });
    });
    const shown = [];
    let cursor;
    do {
      const page = await pageById('/list', {}, 'before', cursor);
      shown.push(...page.items);
      cursor = page.next;
    } while (cursor);
    assert.deepEqual(shown, NEWEST_FIRST);
  });
}
