// Ctrl-K: goes to a database or page by a part of its name.

import { html, render } from 'lit-html';
import { addressOf, get } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { maySee } from '../api/rights.js';
import { byKey, shownState, stateView, valueOf, why } from '../ui/ui.js';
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
  let typed = '';
  /** The address of the entry that the arrow keys have chosen since the last input. */
  let picked = '';
  /** Its text lags behind the typed one. @type {Loader<{text: string, items: Database[]}>} */
  const found = new Loader(
    async () => ({ text: typed, ...(await get(`/v2/dbs?sort=tenant&limit=${FETCHED}&search=${encodeURIComponent(typed.trim())}`)) }),
    { concerns: () => false },
  );

  const listed = () => {
    const { text = typed, items = [] } = found.value ?? {};
    const places = matches(items, text.trim().toLowerCase().replace(/\s*\/\s*/, '/'));
    return { places, chosen: Math.max(0, places.findIndex(({ href }) => href === picked)) };
  };

  /** @param {InputEvent} event */
  const onInput = (event) => {
    typed = valueOf(event);
    picked = '';
    found.load(WAIT_MS);
  };

  /** @param {KeyboardEvent} event */
  const onKey = async (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const { places, chosen } = listed();
    if (step && places.length > 0) {
      event.preventDefault();
      picked = places[(chosen + step + places.length) % places.length].href;
      draw();
    } else if (event.key === 'Enter' && !event.isComposing) {
      event.preventDefault();
      const text = typed;
      const isCurrent = () => text === typed && found.value?.text === text;
      // After a failure, the list still has the pages.
      if (picked || found.problem || isCurrent() || (await found.load().then(isCurrent))) {
        const now = listed();
        go(now.places[now.chosen]);
      }
    }
  };

  /** @param {Place | undefined} place */
  const go = (place) => {
    if (place && dialog.open) {
      dialog.close();
      location.hash = place.href;
    }
  };

  const draw = () => {
    const { places, chosen } = listed();
    const problem = found.problem ? why(found.problem) : '';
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
  };

  dialog.addEventListener('close', () => {
    found.close();
    dialog.remove();
  });
  document.body.append(dialog);
  draw();
  dialog.showModal();
  found.redraw = draw;
  found.open();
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
