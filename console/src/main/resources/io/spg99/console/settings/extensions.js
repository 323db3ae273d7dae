// The tab Extensions: those that are enabled in a database, and those that its owner can enable.

import { html } from 'lit-html';
import { pathOf } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { mayWrite } from '../api/rights.js';
import { readCatalog, transact, wakeView } from '../data/session.js';
import { quoted } from '../data/statements.js';
import { attempt, emptyView, listView, loadedView, say, update, valueOf } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {{name: string, version: string, isEnabled: boolean, comment: string}} Extension */

/** PL/Perl is not offered, because the bundled PostgreSQL lacks the library that it needs. */
const EXTENSIONS = `SELECT e.name, coalesce(e.installed_version, e.default_version) AS version,
    e.installed_version IS NOT NULL AS "isEnabled", coalesce(e.comment, '') AS comment
  FROM pg_available_extensions e
  WHERE e.installed_version IS NOT NULL OR e.name IN (SELECT name FROM pg_available_extension_versions WHERE (trusted OR NOT superuser) AND name !~ 'plperl')
  ORDER BY 3 DESC, 1`;

export class ExtensionsPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.path = pathOf(host);
    /** @type {Loader<Extension[]>} */
    this.extensions = new Loader(async () => (await readCatalog(this.path, [{ query: EXTENSIONS }]))[0], { onlyAfter: /\/sql$/ });
    this.searched = '';
    this.isEnabling = false;
  }

  open() {
    this.extensions.open();
  }

  close() {
    this.extensions.close();
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('main input[type=search]'))?.focus();
  }

  /** CASCADE also enables the extensions that it needs. @param {string} name */
  async enable(name) {
    this.isEnabling = true;
    update();
    await attempt(async () => {
      await transact(this.path, [{ query: `CREATE EXTENSION IF NOT EXISTS ${quoted(name)} CASCADE` }]);
      say(t('extension_enabled_now', { name }));
    });
    this.isEnabling = false;
    update();
  }

  view() {
    return loadedView(this.extensions, (all) => this.extensionsView(all), () => wakeView(true));
  }

  /** @param {Extension[]} all */
  extensionsView(all) {
    const onSearch = (/** @type {Event} */ event) => {
      this.searched = valueOf(event).trim().toLowerCase();
      update();
    };
    const found = all.filter(({ name, comment }) => `${name} ${comment}`.toLowerCase().includes(this.searched));
    const rows = found
      .map(({ name, version, isEnabled, comment }) => [
        name,
        version,
        html`<span lang="en">${comment}</span>`,
        isEnabled
          ? html`<span class="tag">${t('extension_enabled')}</span>`
          : html`<button class="quiet small" aria-label="${t('extension_enable')}: ${name}" ?disabled=${this.isEnabling || !mayWrite()} @click=${() => this.enable(name)}>
              ${t('extension_enable')}
            </button>`,
      ]);
    return html`<div class="row">
        ${wakeView(false)}
        <div class="search"><input type="search" placeholder=${t('search')} aria-label=${t('search')} @input=${onSearch} /></div>
      </div>
      ${rows.length ? listView(['name', 'version', 'description', 'actions'], rows, found.map(({ name }) => name)) : emptyView(t('no_match'), t('extensions_hint'))}`;
  }
}
