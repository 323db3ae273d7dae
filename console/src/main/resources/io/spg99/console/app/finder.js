// Ctrl-K: goes to a database or page by a part of its name.

import { html, render } from 'lit-html';
import { addressOf, get } from '../api/api.js';
import { maySee } from '../api/rights.js';
import { byKey, shownState, stateView, why } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {{text: string, names: string[], href: string, state?: string}} Place */

const SHOWN = 8;
/** More are fetched than shown, so that an exact name is found among many that contain it. */
const FETCHED = 100;
const WAIT_MS = 120;
const PAGES = ['databases', 'tenants', 'keys', 'people', 'usage', 'cluster', 'page_reads', 'activity', 'audit'];

export function openFinder() {
  const dialog = document.createElement('dialog');
  dialog.className = 'finder';
  dialog.setAttribute('aria-label', t('go_to'));
  /** @type {Place[]} */
  let places = pages('');
  let chosen = 0;
  let typed = '';
  /** The text that the list is for. It lags behind the typed one. @type {string | undefined} */
  let listed;
  /** Whether the arrow keys have chosen an entry since the last input. */
  let isPicked = false;
  let problem = '';
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let waiting;

  /** @returns {Promise<boolean>} whether the list now belongs to the text, and the user still wants it */
  const search = async () => {
    clearTimeout(waiting);
    const text = typed;
    const found = await get(`/v2/dbs?sort=tenant&limit=${FETCHED}&search=${encodeURIComponent(text.trim())}`).catch((error) => ({ items: [], error }));
    if (text !== typed || !dialog.open) {
      return false;
    }
    const picked = isPicked ? places[chosen].href : '';
    places = matches(found.items, text.trim().toLowerCase().replace(/\s*\/\s*/, '/'));
    chosen = Math.max(0, places.findIndex(({ href }) => href === picked));
    isPicked = places[chosen]?.href === picked;
    problem = found.error ? why(found.error) : '';
    listed = text;
    draw();
    return !problem;
  };

  /** @param {InputEvent} event */
  const onInput = (event) => {
    clearTimeout(waiting);
    typed = /** @type {HTMLInputElement} */ (event.target).value;
    isPicked = false;
    waiting = setTimeout(search, WAIT_MS);
  };

  /** @param {KeyboardEvent} event */
  const onKey = async (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && places.length > 0) {
      event.preventDefault();
      chosen = (chosen + step + places.length) % places.length;
      isPicked = true;
      draw();
    } else if (event.key === 'Enter' && !event.isComposing) {
      event.preventDefault();
      if ((isPicked || listed === typed || (await search())) && places[chosen]) {
        go(places[chosen]);
      }
    }
  };

  /** @param {Place} place */
  const go = (place) => {
    dialog.close();
    location.hash = place.href;
  };

  const draw = () =>
    render(
      html`<input
          type="search"
          role="combobox"
          aria-expanded="true"
          aria-controls="places"
          aria-activedescendant="place-${chosen}"
          aria-label=${t('go_to')}
          placeholder=${t('go_to')}
          autocomplete="off"
          spellcheck="false"
          @input=${onInput}
          @keydown=${onKey}
        />
        <ul id="places" role="listbox" aria-label=${t('go_to')}>
          ${byKey(
            places,
            ({ href }) => href,
            (place, i) =>
              html`<li id="place-${i}" role="option" aria-selected=${i === chosen} @click=${() => go(place)}>
                <span>${place.text}</span>${place.state ? stateView(place.state) : ''}
              </li>`,
          )}
        </ul>
        ${problem || places.length === 0 ? html`<p class="hint" role="status">${problem || t('no_match')}</p>` : ''}`,
      dialog,
    );

  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  draw();
  dialog.showModal();
  search();
}

/**
 * Returns the databases and then the pages. What has exactly the typed name comes first.
 *
 * @param {Database[]} databases
 * @param {string} text in lower case
 * @returns {Place[]}
 */
function matches(databases, text) {
  /** @param {Place[]} places */
  const exactFirst = (places) => places.toSorted((one, other) => Number(isExact(other)) - Number(isExact(one)));
  const isExact = (/** @type {Place} */ { names }) => names.some((name) => name.toLowerCase() === text);
  const found = databases.map((database) => ({
    text: `${database.tenant} / ${database.name}${database.parent ? ` (${t('branch_of', database)})` : ''}`,
    names: [database.name, `${database.tenant}/${database.name}`],
    href: addressOf(database),
    state: shownState(database),
  }));
  return exactFirst([...exactFirst(found).slice(0, SHOWN), ...pages(text)]);
}

/**
 * @param {string} text
 * @returns {Place[]}
 */
function pages(text) {
  return PAGES.filter((name) => maySee(name) && t(name).toLowerCase().includes(text.toLowerCase())).map((name) => ({
    text: t(name),
    names: [t(name)],
    href: `#/${name}`,
  }));
}
