// Finds a text in the user's language. The texts of the first page are in words-en.js and words-ru.js. Each other
// words-*.js has both languages, and adds them when its page is loaded.

/** @type {Record<string, Record<string, string>>} */
export const WORDS = { en: {}, ru: {} };

const SAVED = 'spg99.language';

/** @type {string} */
export let language = (localStorage.getItem(SAVED) ?? navigator.language).startsWith('ru') ? 'ru' : 'en';

/** @param {string} wanted */
async function load(wanted) {
  Object.assign(WORDS[wanted], (await (wanted === 'ru' ? import('./words-ru.js') : import('./words-en.js'))).default);
  language = wanted;
}

await load(language);

/** Changes to the other language. */
export async function switchLanguage() {
  await load(language === 'en' ? 'ru' : 'en');
  localStorage.setItem(SAVED, language);
}

/** @param {string} name */
export function hasText(name) {
  return Object.hasOwn(WORDS[language], name);
}

/**
 * The text of this name, with the parts in braces filled in.
 *
 * @param {string} name
 * @param {Record<string, unknown>} [parts]
 * @returns {string}
 */
export function t(name, parts = {}) {
  const text = hasText(name) ? WORDS[language][name] : name;
  return text.replace(/\{(\w+)\}/g, (whole, part) => String(parts[part] ?? whole));
}
