// The databases that problems concern. Anybody can read health, so its messages have only their IDs.

import { html } from 'lit-html';
import { addressOf, get } from '../api/api.js';
import { update } from '../ui/ui.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').Problem} Problem */

/** An ID after a slash is part of an object's key, and stays. */
const ID = /(?<=databases? |, )([0-9a-f]{32})\b/g;

const MOST_IDS = 20;

export class ProblemNames {
  constructor() {
    /** Has no value during a search, and after one that has found nothing. @type {Map<string, Database | undefined>} */
    this.databases = new Map();
  }

  /** Searches for the new IDs without delaying the page. The next call repeats a search that has failed. @param {Problem[]} problems */
  load(problems) {
    const ids = new Set(problems.flatMap(({ message }) => message.match(ID) ?? []));
    for (const id of [...ids].slice(0, MOST_IDS).filter((one) => !this.databases.has(one))) {
      this.databases.set(id, undefined);
      get(`/v2/dbs?search=${id}`).then(
        (/** @type {{items: Database[]}} */ { items }) => {
          const found = items.find((database) => database.id === id);
          this.databases.set(id, found);
          update();
        },
        () => this.databases.delete(id),
      );
    }
  }

  /** The message, with a link in place of each known ID. @param {Problem} problem */
  messageView({ message, fix }) {
    return message.split(ID).map((part) => {
      const database = this.databases.get(part);
      return database ? html`<a href=${addressOf(database)}>${database.tenant}/${database.name}</a>${fix.includes('this ID') ? ` (${part})` : ''}` : part;
    });
  }
}
