// What all pages show things with: messages, dialogs, small parts.

import { html, nothing, render } from 'lit-html';
import { repeat } from 'lit-html/directives/repeat.js';
import { ApiError } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { ago, moment, size } from './format.js';
import { isPreview } from '../api/lineage.js';
import { onLoaded } from '../api/loader.js';
import { hasText, t } from './words.js';

const MESSAGE_MS = 6000;

/** Numbers the dialogs, because one can open before another has closed. */
let dialogs = 0;

/** @type {() => void} */
let redraw = () => {};

/** @param {() => void} draw draws everything anew, soon */
export function onUpdate(draw) {
  redraw = draw;
}

/** To be called when something that is shown has changed. */
export function update() {
  redraw();
}

onLoaded(update);

/** @typedef {{text: string, bad: boolean}} Message */

/** @type {Message[]} */
let messages = [];

/**
 * @param {string} text
 * @param {boolean} [bad]
 */
export function say(text, bad = false) {
  const message = { text, bad };
  messages = [...messages.slice(-2), message];
  update();
  setTimeout(() => {
    messages = messages.filter((other) => other !== message);
    update();
  }, MESSAGE_MS);
}

/** An error whose message is already in the user's language. */
export class Refusal extends Error {}

/**
 * The server writes English. So the kind of an error is said in the user's language, and the server's text follows.
 *
 * @param {unknown} error
 * @returns {string} what to tell of it
 */
export function why(error) {
  if (!(error instanceof ApiError)) {
    return error instanceof Refusal ? error.message : t('failed', { why: String(error) });
  }
  if (error.status === 0) {
    return t('no_answer');
  }
  const { detail, hint } = error.body;
  const text = [error.message, detail, hint].filter(Boolean).map((part) => part.replace(/[^.]$/, '$&.'));
  return `${errorKind(error.body)} ${text.join(' ').replace(/^[a-z]+\b(?!_)/, (word) => word[0].toUpperCase() + word.slice(1))}`;
}

/** @param {{error?: string, code?: string, outcome?: string}} body of an error of the API or of PostgreSQL */
export function errorKind({ error, code, outcome }) {
  const words = [outcome && 'sql_check', `e_${code}`, `e_${code?.slice(0, 2)}`, `e_${code ? 'SqlError' : error}`];
  return t(words.find((word) => word && hasText(word)) ?? 'e_Internal');
}

/** @param {Event} event of a form's field */
export function valueOf(event) {
  return /** @type {HTMLInputElement} */ (event.target).value;
}

/**
 * Does something that the user asked for, and tells if it fails.
 *
 * @param {() => Promise<void>} work
 */
export async function attempt(work) {
  try {
    await work();
  } catch (error) {
    say(why(error), true);
  }
}

/** It would repeat an action, or hit the button that has taken its place, such as Cancel. @param {MouseEvent} event */
export function ignoreSecondClick(event) {
  if (event.detail > 1 && /** @type {Element} */ (event.target).closest('button:not(.pages *, th *, .repeats)')) {
    event.preventDefault();
    event.stopPropagation();
  }
}

export function messagesView() {
  return html`<div class="messages" role="status" aria-live="polite">
    ${messages.map((message) => html`<p class=${message.bad ? 'message bad' : 'message'}>${message.text}</p>`)}
  </div>`;
}

/**
 * Shows a dialog until it is closed. One that has a form closes when that is sent and its work is done; if the work fails, it stays and
 * says why.
 *
 * @param {import('../api/types.js').Dialog} parts
 * @returns {() => void} draws it again; input in its form does that too
 */
export function ask({ title, view, action, dismiss = () => t(action ? 'cancel' : 'done'), dangerous, wide = false, loader, stoppable, unsaved, work }) {
  const dialog = document.createElement('dialog');
  const id = `dialog-${++dialogs}`;
  dialog.setAttribute('aria-labelledby', id);
  dialog.classList.toggle('large', wide);
  dialog.dataset.address = location.hash;
  let problem = '';
  let busy = false;
  const cancelled = new AbortController();

  /** @param {SubmitEvent} event */
  const submit = async (event) => {
    event.preventDefault();
    if (busy) {
      return;
    }
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
    busy = true;
    problem = '';
    draw();
    try {
      await work?.(form, cancelled.signal);
      busy = false;
      dialog.close();
    } catch (error) {
      problem = why(error);
      if (cancelled.signal.aborted && error === cancelled.signal.reason) {
        say(t('cancelled'));
      } else if (!dialog.open) {
        say(problem, true);
      }
    }
    busy = false;
    draw();
  };

  const draw = () =>
    render(
      html`<form @submit=${submit} @input=${draw}>
        <h2 id=${id}>${title}</h2>
        ${view()} ${problem ? html`<p class="problem" role="alert">${problem}</p>` : nothing}
        <footer>
          <small role="status">${busy ? t(stoppable ? 'sql_running' : 'goes_on') : nothing}</small>
          <button type="button" class=${action ? 'quiet' : 'primary'} @click=${() => dialog.close()}>
            ${busy ? t(stoppable ? 'cancel' : 'close') : dismiss()}
          </button>
          ${action
            ? html`<button type="submit" class=${dangerous ? 'danger' : 'primary'} ?disabled=${busy}>${action}</button>`
            : nothing}
        </footer>
      </form>`,
      dialog,
    );

  dialog.addEventListener('cancel', (event) => {
    const warning = !busy && unsaved?.();
    if (warning && warning !== problem) {
      event.preventDefault();
      problem = warning;
      draw();
    }
  });
  dialog.addEventListener('close', () => {
    if (busy) {
      cancelled.abort();
    }
    loader?.close();
    dialog.remove();
  });
  if (loader) {
    loader.redraw = draw;
    loader.open();
  }
  document.body.append(dialog);
  draw();
  dialog.showModal();
  /** @type {HTMLElement | null} */ (dialog.querySelector('[autofocus]'))?.focus();
  if (work && !action) {
    dialog.querySelector('form')?.requestSubmit();
  }
  return draw;
}

/** @param {string} [kept] the dialogs that were opened at this address stay */
export function closeDialogs(kept) {
  document.querySelectorAll('dialog').forEach((dialog) => (kept && dialog.dataset.address === kept) || dialog.close());
}

/** @param {string} text */
export function copyButton(text) {
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    say(t('copied'));
  };
  return html`<button type="button" class="quiet small copy" @click=${() => attempt(copy)}>${t('copy')}</button>`;
}

/** During a restore or an import, a database has the state "creating". @param {import('../api/types.js').Database} database */
export function shownState({ state, restoring, import: unfinished }) {
  const status = unfinished?.status === 'following' && unfinished.error ? 'stalled' : unfinished?.status;
  return state === 'deleting' ? state : status ? `import_${status}` : restoring ? 'restoring' : state;
}

/** The present state of a database, which is unknown while the platform is lost. @param {string} state */
export function stateView(state) {
  return recordedStateView(isLost() ? 'unknown' : state);
}

/** @param {string} state that a database had at some time */
export function recordedStateView(state) {
  return html`<span class="state ${state}" title=${state}><i aria-hidden="true"></i>${t(`s_${state}`)}</span>`;
}

/** Marks a preview, a protected database, and one that will be deleted. @param {import('../api/types.js').Database} database */
export function branchTagsView(database) {
  const expiry = !database.protected && database.expires_at;
  return html`${isPreview(database) ? html`<small class="tag temporary">${t('preview')}</small>` : nothing}
  ${database.protected ? html`<small class="tag" title=${t('protected')}>${t('is_protected')}</small>` : nothing}
  ${expiry ? html`<small class="tag" title=${moment(expiry)}>${t('expires_in', { when: ago(expiry) })}</small>` : nothing}`;
}

/** @param {import('../api/types.js').Database} database */
export function dataSizeView({ database_bytes: bytes, max_storage_bytes: limit }) {
  return bytes ? html`<small class="line">${t(limit ? 'data_of' : 'data_is', { size: size(bytes), limit: size(limit) })}</small>` : nothing;
}

/** @param {import('../api/types.js').Database} database */
export function changedView({ changed_at: time }) {
  return time ? html`<small class="line" title=${moment(time)}>${t('changed_when', { when: ago(time) })}</small>` : nothing;
}

/** @param {{labels?: Record<string, string>}} database */
export function labelsView({ labels = {} }) {
  return html`<div class="labels">${Object.entries(labels).map((pair) => html`<small class="tag">${pair.join('=')}</small>`)}</div>`;
}

/** @param {string} label @param {unknown} problem of the request that had it */
export function isBadLabel(label, problem) {
  return !!label && problem instanceof ApiError && problem.status === 400;
}

/** It waits for Enter, because half a label is invalid. @param {string} label @param {unknown} problem @param {(label: string) => void} look */
export function labelFilterView(label, problem, look) {
  const onChange = (/** @type {Event} */ event) => look(valueOf(event).trim());
  return html`<label class="search">
      <span class="unseen">${t('labels')}</span>
      <input name="label" placeholder=${t('label_filter')} .value=${label} autocomplete="off" spellcheck="false" @change=${onChange} />
    </label>
    ${isBadLabel(label, problem) ? html`<p class="problem" role="alert">${why(problem)}</p>` : nothing}`;
}

/** Indents a row of a tree. Deeper rows would leave no room for their names. @param {number} depth */
export function depthClass(depth) {
  return depth > 0 ? `nested depth-${Math.min(depth, 5)}` : '';
}

/**
 * @param {string} title
 * @param {unknown} hint
 * @param {unknown} [action]
 */
export function emptyView(title, hint, action) {
  return html`<div class="empty"><h2>${title}</h2><p>${hint}</p>${action ?? nothing}</div>`;
}

/**
 * Draws a list by key, so that a tick, a typed text or the focus stays with its item when the list changes. Every list with a
 * control or a link needs this.
 *
 * @template T
 * @param {Iterable<T>} items
 * @param {(item: T, index: number) => unknown} keyOf
 * @param {(item: T, index: number) => unknown} view
 */
export function byKey(items, keyOf, view) {
  return repeat(items, keyOf, view);
}

/**
 * A table whose first column has names.
 *
 * @param {string[]} headings names of texts; the column "actions" is for buttons
 * @param {unknown[][]} rows
 * @param {unknown[]} [keys] one for each row, if the rows have a control or a link
 */
export function listView(headings, rows, keys) {
  /** @param {unknown} cell @param {number} i */
  const cellView = (cell, i) =>
    i === 0 || headings[i] === 'actions'
      ? html`<td class=${i === 0 ? 'name' : 'actions'}>${cell}</td>`
      : html`<td data-name=${cell === '' ? nothing : t(headings[i])}>${cell}</td>`;
  return html`<table class="list">
    <thead>
      <tr>${headings.map((name) => html`<th scope="col"><span class=${name === 'actions' ? 'unseen' : ''}>${t(name)}</span></th>`)}</tr>
    </thead>
    <tbody>${byKey(rows, (_, i) => keys?.[i] ?? i, (row) => html`<tr>${row.map(cellView)}</tr>`)}</tbody>
  </table>`;
}

/** While the first answer is awaited. */
export function loadingView() {
  return html`<div class="loading" role="status" aria-label=${t('loading')}><i></i><i></i><i></i><i></i></div>`;
}

/**
 * @param {unknown} error
 * @param {() => void} again
 */
export function failedView(error, again) {
  return emptyView(why(error), html`<button type="button" class="quiet retry" @click=${again}>${t('try_again')}</button>`);
}

/**
 * Shows a loader's value, or else its failure, or else that it is loading.
 *
 * @template T
 * @param {import('../api/loader.js').Loader<T>} loader
 * @param {(value: T) => unknown} valueView
 * @param {() => unknown} [waitingView]
 */
export function loadedView(loader, valueView, waitingView = loadingView) {
  const { value, problem } = loader;
  return value !== undefined ? valueView(value) : problem ? failedView(problem, () => loader.retry()) : waitingView();
}

/** Loads again whatever the page shows as failed. It repeats no change and no statement of the user. */
export function retryFailed() {
  document.querySelectorAll('button.retry').forEach((button) => /** @type {HTMLElement} */ (button).click());
}
