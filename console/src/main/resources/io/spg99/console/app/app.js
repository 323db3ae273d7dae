// The Console: who is logged in, which page is open, and what stands around it.

import { html, nothing, render } from 'lit-html';
import { ApiError, get, onLoggedOut, post, remove } from '../api/api.js';
import { endSession, hadSession, hasJustEnded, recordSession } from '../api/browser-session.js';
import { checkContact, isLost, onContactChange } from '../api/contact.js';
import { DatabasePage } from './database.js';
import { DatabasesPage } from '../databases/databases.js';
import { LaterPage, withStyle } from '../ui/later.js';
import * as live from '../api/live.js';
import { noticeView } from '../ui/notice.js';
import { loadProfiles } from '../ui/profiles.js';
import { holder, maySee, onlyConfirms, platform, setHolder } from '../api/rights.js';
import { attempt, closeDialogs, failedView, ignoreSecondClick, messagesView, onUpdate, retryFailed, say, update, why } from '../ui/ui.js';
import { language, switchLanguage, t } from '../ui/words.js';

/** @typedef {import('../api/types.js').Page} Page */

/** By the first part of the address behind the #. Those with fewer rights see fewer. */
const MENU = [
  { name: 'databases', icon: 'M4 6c0-1.7 3.6-3 8-3s8 1.3 8 3-3.6 3-8 3-8-1.3-8-3zm0 0v12c0 1.7 3.6 3 8 3s8-1.3 8-3V6M4 12c0 1.7 3.6 3 8 3s8-1.3 8-3' },
  { name: 'tenants', icon: 'M16 20v-2a4 4 0 0 0-4-4H6a4 4 0 0 0-4 4v2M9 10a4 4 0 1 0 0-8 4 4 0 0 0 0 8zm13 10v-2a4 4 0 0 0-3-3.9M16 2.1a4 4 0 0 1 0 7.8' },
  { name: 'keys', icon: 'M15 7a2 2 0 0 1 2 2m4 0a6 6 0 0 1-7.7 5.7L11 17H9v2H7v2H3v-3.6l6.3-6.3A6 6 0 1 1 21 9z' },
  { name: 'people', icon: 'M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8zm-7 9v-1a5 5 0 0 1 5-5h4a5 5 0 0 1 5 5v1' },
  { name: 'usage', icon: 'M4 20V10m5 10V4m5 16v-7m5 7V8' },
  { name: 'cluster', icon: 'M9 3h6v5H9zM2 16h6v5H2zM16 16h6v5h-6zM12 8v4M5 16v-4h14v4' },
  { name: 'page_reads', icon: 'M3 5h18v6H3zM3 13h18v6H3zM7 8h.01M7 16h.01' },
  { name: 'activity', icon: 'M3 12h4l3-8 4 16 3-8h4' },
  { name: 'audit', icon: 'M5 3h14v18H5zM9 8h6M9 12h6M9 16h3' },
];

/** Pages say how long ago something was. */
const TIMES_PASS_MS = 10_000;

const LOGIN_LINK = /^#login=(\w+)$/;

const THEME = 'spg99.theme';
const THEMES = ['system', 'light', 'dark'];

/** @type {Page | undefined} */
let page;
/** It never goes back from "in", because the end of a session loads the Console again. @type {'unknown' | 'signing_in' | 'in' | 'out'} */
let session = 'unknown';
/** Whether the user has yet to be told that a session has ended. */
let owesMessage = hasJustEnded;
/** Why it is not known whether there is a session. @type {unknown} */
let sessionProblem;
/** Each link is scrolled to only once for a page, so that the user can scroll away. */
const revealed = new Set();
/** Whether a page has replaced another since the last drawing. */
let hasNavigated = false;

/** @returns {[string, URLSearchParams]} what stands behind the # */
function address() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?', 2);
  return [path, new URLSearchParams(query ?? '')];
}

/** @returns {Page} */
function pageFor() {
  const [path, query] = address();
  const [first, tenant, name, part] = path.split('/').map(decodeURIComponent);
  switch (onlyConfirms() ? 'confirm-login' : first) {
    case 'tenants':
      return new LaterPage(async () => new (await import('../databases/tenants.js')).TenantsPage());
    case 'deleted':
      return new LaterPage(async () => new (await import('../databases/deleted.js')).DeletedPage());
    case 'erasure':
      return new LaterPage(async () => new (await import('../databases/erasure.js')).ErasurePage(tenant, name));
    case 'keys':
      return new LaterPage(async () => new (await import('../access/keys.js')).KeysPage());
    case 'people':
      return new LaterPage(async () => new (await import('../access/people.js')).PeoplePage());
    case 'confirm-login':
      return new LaterPage(async () => new (await withStyle('access/confirm-login.css', import('../access/confirm-login.js'))).ConfirmLoginPage(first === 'confirm-login' ? tenant : undefined));
    case 'usage':
      return new LaterPage(async () => new (await withStyle('monitoring/metrics.css', import('../monitoring/usage.js'))).UsagePage(query));
    case 'cluster':
      return new LaterPage(async () => new (await withStyle('cluster/cluster.css', import('../cluster/cluster-page.js'))).ClusterPage());
    case 'page_reads':
      return new LaterPage(async () => new (await import('../cluster/storage.js')).StoragePage());
    case 'activity':
      return new LaterPage(async () => new (await import('../activity/activity.js')).ActivityPage());
    case 'audit':
      return new LaterPage(async () => new (await withStyle('audit/audit.css', import('../audit/audit.js'))).AuditPage(query));
    default:
      return tenant && name ? new DatabasePage(tenant, name, part) : new DatabasesPage(query);
  }
}

function onAddress() {
  if (LOGIN_LINK.test(location.hash)) {
    location.reload();
  } else if (session === 'in') {
    hasNavigated = true;
    closeDialogs(location.hash);
    openPage();
  }
}

function openPage() {
  page?.close();
  page = pageFor();
  page.open();
  window.scrollTo(0, 0);
  revealed.clear();
  update();
}

/** A narrow screen shows only a part of a menu. The tabs of a database are drawn later than its page is opened. */
function revealCurrentLinks() {
  for (const link of document.querySelectorAll('a[aria-current]')) {
    if (!revealed.has(link)) {
      revealed.add(link);
      link.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    }
  }
}

/** Finds out whether there is a session: once, and after each login. */
async function begin() {
  const problem = await logInByAddress();
  const offered = loadOfferedProviders();
  try {
    // A tab whose session has just ended need not ask.
    const key = owesMessage && !hadSession() ? undefined : await get('/v2/keys/current').catch(ignoreRefusal);
    if (key) {
      enter(key);
    } else {
      await offered;
      showLogin(problem || (owesMessage || hadSession() ? t('session_ended') : ''));
    }
    owesMessage = false;
  } catch (error) {
    session = 'unknown';
    sessionProblem = error;
  }
  update();
}

/** Uses a login link or a provider's answer, if the address has one. @returns {Promise<string>} why that has failed, if it has */
async function logInByAddress() {
  const link = LOGIN_LINK.exec(location.hash);
  if (link) {
    // It is used up now, and has no place in the history.
    history.replaceState(null, '', '/');
    return post('/console/session', { link: link[1] }).then(() => '', () => t('login_used'));
  }
  const answer = new URLSearchParams(location.search);
  if (!answer.has('code') && !answer.has('error')) {
    return '';
  }
  session = 'signing_in';
  update();
  return import('../access/sign-in.js').then(({ returnFromProvider, signInProblem }) => returnFromProvider(answer, begin).then(() => '', signInProblem), why);
}

/** A platform that is away or busy says nothing about the key. @param {unknown} error */
function ignoreRefusal(error) {
  if (!(error instanceof ApiError && [401, 403].includes(error.status))) {
    throw error;
  }
}

/** @param {import('../api/types.js').Key} key */
function enter(key) {
  if (session === 'in') {
    // The login was sent twice, perhaps with two keys.
    location.reload();
    return;
  }
  recordSession(key.id);
  setHolder(key);
  session = 'in';
  if (owesMessage) {
    say(t('session_replaced'), true);
  }
  if (!onlyConfirms()) {
    live.start();
    loadProfiles();
    loadHasSignIns();
  }
  openPage();
}

/** @param {string} problem */
function showLogin(problem) {
  recordSession('');
  session = 'out';
  page = new LaterPage(async () => new (await withStyle('access/login.css', import('../access/login.js'))).LoginPage(begin, problem));
  page.open();
}

/** A refusal here must not end the session. */
async function loadOfferedProviders() {
  const found = await fetch('/v2/sign-ins/providers').then((response) => response.json()).catch(() => ({}));
  platform.providers = found.providers ?? [];
  update();
}

async function loadHasSignIns() {
  const found = maySee('keys') ? await get('/v2/providers').catch(() => undefined) : undefined;
  platform.hasSignIns = !!holder().person || found?.items.length > 0;
  update();
}

function applyTheme() {
  document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? THEMES[0];
}

function nextTheme() {
  const now = THEMES.indexOf(localStorage.getItem(THEME) ?? THEMES[0]);
  localStorage.setItem(THEME, THEMES[(now + 1) % THEMES.length]);
  applyTheme();
}

/** @param {string} path */
function icon(path) {
  return html`<svg viewBox="0 0 24 24" aria-hidden="true"><path d=${path} /></svg>`;
}

/** The pages that the menu does not list belong to Databases. */
function menuEntry() {
  const [first] = address()[0].split('/');
  return (MENU.find(({ name }) => name === first) ?? MENU[0]).name;
}

function menuView() {
  const here = menuEntry();
  const { person, name: keyName } = holder();
  return html`<nav aria-label="SPG99">
    <a class="brand" href="#/databases"><img src="/console/icon.svg" alt="" width="26" height="26" />SPG99</a>
    <div class="pages">
      ${MENU.filter(({ name }) => maySee(name)).map(
        ({ name, icon: path }) =>
          html`<a href="#/${name}" aria-current=${here === name ? 'page' : nothing}>${icon(path)}<span>${t(name)}</span></a>`,
      )}
    </div>
    <div class="session">
      ${onlyConfirms() ? nothing : html`<button class="quiet find" @click=${openFinder}><span>${t('search')}</span><kbd>Ctrl K</kbd></button>`}
      ${person ? html`<p class="person" title=${person}><b>${person}</b> ${keyName}</p>` : html`<p title=${t('api_key')}>${keyName}</p>`}
      <div class="tools">
        <button class="quiet small repeats" title=${t('theme')} aria-label=${t('theme')} @click=${nextTheme}>◐</button>
        <button class="quiet small" lang=${language === 'en' ? 'ru' : 'en'} @click=${changeLanguage}>${t('language')}</button>
        <button class="quiet small" @click=${() => attempt(logout)}>${t('logout')}</button>
      </div>
    </div>
  </nav>`;
}

function openFinder() {
  // A second press while the module loads must not open a second dialog.
  attempt(async () => {
    const finder = await withStyle('app/finder.css', import('./finder.js'));
    if (!document.querySelector('dialog[open]')) {
      finder.openFinder();
    }
  });
}

function changeLanguage() {
  return attempt(() => switchLanguage().then(update));
}

async function logout() {
  await remove('/console/session');
  endSession();
}

function view() {
  document.documentElement.lang = language;
  if (session === 'unknown') {
    return sessionProblem ? html`<main class="login">${noticeView(false)}${failedView(sessionProblem, begin)}</main>` : nothing;
  }
  if (session !== 'in') {
    const content = session === 'out' ? page?.view() : html`<p role="status">${t('awaiting_provider')}</p>`;
    return html`<main class="login">${noticeView(false)}${content}</main>${messagesView()}`;
  }
  return html`<a class="skip" href="#main" @click=${toContent}>${t('skip')}</a>${menuView()}
    <main id="main" tabindex="-1" class=${isLost() ? 'stale' : ''}>
      ${noticeView(maySee('cluster') && address()[0] !== 'cluster')}${page?.view() ?? nothing}
    </main>
    ${messagesView()}`;
}

/** @param {Event} event the address behind the # names the page: it stays */
function toContent(event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

let title = '';

function showTitle() {
  const listed = address()[0] === 'deleted' ? 'recently_deleted' : menuEntry();
  const name = page?.title?.() ?? t(session === 'out' ? 'login' : listed);
  if (name !== title) {
    title = name;
    document.title = `${name} · SPG99`;
  }
}

/** If the link that opened a page is gone, the keyboard goes on in that page, and not at the menu. */
function keepFocus() {
  if (hasNavigated && document.activeElement === document.body) {
    document.getElementById('main')?.focus({ preventScroll: true });
  }
  hasNavigated = false;
}

let drawn = true;

/** Dialogs come after this, so that the choice of a grant survives the first drawing of the login. */
const pageEnd = document.body.appendChild(document.createComment(''));

/** Several changes are drawn together. */
function draw() {
  if (drawn) {
    drawn = false;
    requestAnimationFrame(() => {
      drawn = true;
      render(view(), document.body, { renderBefore: pageEnd });
      revealCurrentLinks();
      showTitle();
      keepFocus();
    });
  }
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const writes = event.target instanceof HTMLElement && event.target.matches('input, textarea, select');
  if (session !== 'in' || onlyConfirms() || document.querySelector('dialog[open]')) {
    return;
  }
  if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k') {
    event.preventDefault();
    openFinder();
  } else if (event.key === '/' && !writes && page?.search) {
    event.preventDefault();
    page.search();
  }
}

/** The page is not opened again, so that it keeps what the user has typed. @param {boolean} hasReturned */
function onContact(hasReturned) {
  update();
  if (hasReturned) {
    live.resume();
    // The page must be drawn first, because a hidden tab does not yet show what has failed.
    requestAnimationFrame(retryFailed);
  }
}

onUpdate(draw);
onContactChange(onContact);
// The first refusal only shows that nobody is logged in, and begin() handles it.
onLoggedOut(() => session === 'in' && endSession());
applyTheme();
document.querySelector('noscript')?.remove();
window.addEventListener('hashchange', onAddress);
window.addEventListener('keydown', onKey);
window.addEventListener('click', ignoreSecondClick, { capture: true });
document.addEventListener('visibilitychange', () => document.hidden || checkContact());
setInterval(draw, TIMES_PASS_MS);
checkContact();
begin();
