// Keeps all tabs of a browser at the same session. When that ends, each tab loads the Console again, so no module has to
// forget what it has in memory.

/** The ID of the session's key. The other tabs get an event when it changes. */
const KEY = 'spg99.key';

const ENDED = 'spg99.ended';

/** Saved queries outlast a session, and `sql/kept.js` shows them only to their user. */
const DRAFT = /^spg99\.sql\.(?!saved\.)/;

const storedId = () => localStorage.getItem(KEY) ?? '';

let keyId = storedId();

/** Whether a session has ended in this tab just before this load. */
export const hasJustEnded = !!sessionStorage.getItem(ENDED);
sessionStorage.removeItem(ENDED);

/** Whether this browser had a session when it last asked the server. */
export const hadSession = () => keyId !== '';

/** Deletes the drafts of any earlier session. @param {string} id of the session's key; empty if there is no session */
export function recordSession(id) {
  const stored = storedId();
  // A late refusal must not end the session that another tab has begun meanwhile.
  if (id ? id !== stored : keyId === stored) {
    for (const name of Object.keys(localStorage).filter((name) => DRAFT.test(name))) {
      localStorage.removeItem(name);
    }
    localStorage.setItem(KEY, id);
  }
  keyId = id;
}

export function endSession() {
  recordSession('');
  loadAgain(true);
}

/** @param {boolean} hasEnded */
function loadAgain(hasEnded) {
  if (hasEnded) {
    sessionStorage.setItem(ENDED, 'yes');
    // The query has the user's table, filters and searches.
    history.replaceState(null, '', `/${location.hash.split('?')[0]}`);
  }
  // The old page would stay on the screen until the server answers.
  document.body.style.display = 'none';
  location.reload();
}

// Back can show a page that has missed the events of the storage.
for (const event of ['storage', 'pageshow']) {
  addEventListener(event, () => storedId() !== keyId && loadAgain(hadSession()));
}
