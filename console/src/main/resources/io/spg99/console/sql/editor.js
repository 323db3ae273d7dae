// The text that is edited: CodeMirror, fetched when the first editor is opened, and what the browser keeps of it.

import { html } from 'lit-html';
import { keep, kept, KEPT_LENGTH, mayHavePassword, storageKey } from './kept.js';
import { load } from '../ui/later.js';
import { update } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').SqlError} SqlError */

const LIBRARY = '/console/lib/codemirror';

/** In this order: each adds to the first. */
const SCRIPTS = ['lib/codemirror.js', 'mode/sql/sql.js', 'addon/hint/show-hint.js', 'addon/hint/sql-hint.js', 'addon/edit/matchbrackets.js'];
const STYLES = [`${LIBRARY}/lib/codemirror.css`, `${LIBRARY}/addon/hint/show-hint.css`, '/console/sql/sql.css'];

/** @type {Promise<void> | undefined} */
let library;

async function loadLibrary() {
  const styles = STYLES.map((href) => load('link', { rel: 'stylesheet', href }));
  for (const script of SCRIPTS) {
    await load('script', { src: `${LIBRARY}/${script}` });
  }
  await Promise.all(styles);
}

export class Editor {
  /**
   * @param {string} databaseId
   * @param {{run: () => void, explain: () => void}} actions
   */
  constructor(databaseId, actions) {
    this.textKey = storageKey('text', databaseId);
    this.schemaKey = storageKey('schema', databaseId);
    this.actions = actions;
    this.isReady = false;
    /** CodeMirror's own part of the page. */
    this.place = document.createElement('div');
    this.place.className = 'editor';
    /** @type {any} */
    this.mirror = undefined;
    /** @type {any} */
    this.mark = undefined;
    /** @type {Record<string, string[]>} */
    this.tables = JSON.parse(kept(this.schemaKey) || '{}');
  }

  async open() {
    library ??= loadLibrary();
    try {
      await library;
    } catch {
      library = undefined; // the next one tries again
      this.place.textContent = t('no_answer');
      return;
    }
    if (!this.mirror) {
      this.create();
    }
    this.isReady = true;
    update();
    // It measures itself, which takes a place in the page.
    requestAnimationFrame(() => {
      this.mirror.refresh();
      this.mirror.focus();
    });
  }

  create() {
    const { CodeMirror } = /** @type {any} */ (window);
    this.place.textContent = '';
    this.mirror = CodeMirror(this.place, {
      value: kept(this.textKey),
      mode: 'text/x-pgsql',
      lineNumbers: true,
      lineWrapping: true,
      matchBrackets: true,
      screenReaderLabel: t('sql_text'),
      hintOptions: { tables: this.tables, completeSingle: false },
      extraKeys: {
        'Ctrl-Enter': () => this.actions.run(),
        'Cmd-Enter': () => this.actions.run(),
        'Ctrl-Space': 'autocomplete',
        // Leaves the editor, as it leaves every field.
        Tab: false,
        'Shift-Tab': false,
      },
    });
    this.mirror.on('change', () => {
      this.keepText();
      update();
    });
    this.mirror.on('inputRead', (/** @type {any} */ mirror, /** @type {{text: string[]}} */ change) => {
      if (change.text[0] === '.') {
        mirror.showHint();
      }
    });
  }

  keepText() {
    const text = this.mirror.getValue();
    keep(this.textKey, mayHavePassword(text) ? '' : text.slice(0, KEPT_LENGTH));
  }

  /** Ctrl-Z brings the previous text back. @param {string} text */
  replace(text) {
    this.mirror?.setValue(text);
    this.mirror?.focus();
  }

  close() {
    this.mirror?.closeHint?.();
  }

  view() {
    return html`${this.place}`;
  }

  /** The selection, or all. @returns {{text: string, start: number}} and where it begins */
  chosen() {
    if (!this.mirror) {
      return { text: '', start: 0 };
    }
    const selection = this.mirror.getSelection();
    return selection.trim()
      ? { text: selection, start: this.mirror.indexFromPos(this.mirror.getCursor('from')) }
      : { text: this.mirror.getValue(), start: 0 };
  }

  knowsSchema() {
    return Object.keys(this.tables).length > 0;
  }

  /** @param {string[][]} columns each with its table */
  setSchema(columns) {
    // A table can be named "constructor".
    this.tables = Object.create(null);
    for (const [table, column] of columns) {
      (this.tables[table] ??= []).push(column);
    }
    const text = JSON.stringify(this.tables);
    if (text.length < KEPT_LENGTH) {
      keep(this.schemaKey, text);
    }
    this.mirror?.setOption('hintOptions', { tables: this.tables, completeSingle: false });
  }

  /**
   * @param {string} text that was run
   * @param {number} start where it begins here
   * @param {SqlError} error
   */
  markError(text, start, error) {
    const position = Number(error.position);
    if (!(position >= 1)) {
      return;
    }
    // PostgreSQL counts characters, JavaScript half of some.
    const before = Array.from(text).slice(0, position - 1).join('').length;
    const word = /^(\w+|.)/su.exec(text.slice(before))?.[0] ?? '';
    const [from, to] = [start + before, start + before + word.length].map((index) => this.mirror.posFromIndex(index));
    this.mark = this.mirror.markText(from, to, { className: 'wrong', attributes: { title: error.message } });
  }

  clearError() {
    this.mark?.clear();
  }

  /** Puts the cursor there. */
  showError() {
    const place = this.mark?.find();
    if (place) {
      this.mirror.setSelection(place.from, place.to);
      this.mirror.focus();
    }
  }
}
