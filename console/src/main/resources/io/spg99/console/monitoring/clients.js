// The tab Clients, and the reasons why a database is awake. Neither wakes the database.

import { html, nothing } from 'lit-html';
import { LoginList } from '../access/logins.js';
import { pathOf, remove } from '../api/api.js';
import { isLost } from '../api/contact.js';
import { may } from '../api/rights.js';
import { CursorList, pageById } from '../ui/cursor-list.js';
import { ago, count, moment } from '../ui/format.js';
import { ask, listView, say } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';
import './words-clients.js';

/** @typedef {import('../api/types.js').AwakeCause} AwakeCause */

/**
 * @typedef {object} Client
 * @property {string} id
 * @property {string} role
 * @property {string | null} [person]
 * @property {string | null} [login_id]
 * @property {number | null} [process] of the server connection that it uses now
 * @property {string} address
 * @property {string} application_name
 * @property {boolean} [platform]
 * @property {string} state
 * @property {string} pool_mode
 * @property {string[]} pinned
 * @property {string} connected_at
 * @property {string} last_request_at
 */

const REFRESH_MS = 5000;

const HEADINGS = ['client_application', 'client_role', 'client_process', 'client_address', 'state', 'client_connected', 'client_last_request', 'actions'];

/** @param {string} time */
function timeView(time) {
  return html`<time datetime=${time} title=${moment(time)}>${ago(time)}</time>`;
}

/** The platform's sessions use the tenant's login and the caller's address, which would suggest a client of the user. @param {Partial<Client>} client */
function originView({ role, person, address, application_name, platform }) {
  return platform ? html`<b>${application_name}</b>` : html`<b>${application_name || t('client_unnamed')}</b> · <code>${person ?? role}</code> · ${address}`;
}

/** A temporary login has the name under which the list of logins shows it. @param {Client} client */
function loginView({ role, person, login_id: login }) {
  const details = [person && role, login && `spg99_${login}`].filter(Boolean);
  return html`${person ?? role} ${details.map((detail) => html`<small class="line">${detail}</small>`)}`;
}

/** @param {AwakeCause} cause */
function causeText({ reason, interval_seconds: seconds, platform, application_name: application }) {
  // The pauses between a user's clicks are no sign of an application that polls.
  if (application === 'spg99_console' && reason === 'recent_statement') {
    return t('awake_console');
  }
  if (platform) {
    return t('awake_platform');
  }
  if (seconds && reason !== 'job') {
    return seconds === 1 ? t('awake_continuous') : t('awake_repeats', { seconds: count(seconds) });
  }
  return hasText(`awake_${reason}`) ? t(`awake_${reason}`) : t('awake_pinned', { reason });
}

/** Only the server's message names the job. @param {AwakeCause} cause */
function jobView({ reason, message }) {
  return reason === 'job' ? html`<small lang="en">${message}</small>` : nothing;
}

/** @param {AwakeCause[]} causes */
export function causesView(causes) {
  return causes.map(
    (cause) => html`<p>${causeText(cause)} ${cause.last_request_at ? html`${originView(cause)} · ${timeView(cause.last_request_at)}` : jobView(cause)}</p>`,
  );
}

/** @param {AwakeCause[]} [causes] */
export function awakeView(causes) {
  if (!causes?.length || isLost()) {
    return nothing;
  }
  return html`<section class="card awake">
    <h2>${t('awake_because')}</h2>
    ${causesView(causes)}
  </section>`;
}

export class ClientsPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.path = `${pathOf(host)}/clients`;
    /** @type {CursorList<{items: Client[], total: number, missing_gateways: number}>} */
    this.clients = new CursorList((cursor) => pageById(this.path, {}, 'after', cursor), { everyMs: () => REFRESH_MS });
    this.logins = new LoginList(pathOf(host));
  }

  open() {
    this.clients.open();
    this.logins.open();
  }

  close() {
    this.clients.close();
    this.logins.close();
  }

  /** @param {Client} client */
  askToEnd(client) {
    ask({
      title: t('end_client_title'),
      action: t('end_client'),
      dangerous: true,
      view: () => html`<p>${originView(client)}</p><p>${t('end_client_hint')}</p>`,
      work: async () => {
        await remove(`${this.path}/${client.id}`);
        say(t('client_ended'));
      },
    });
  }

  /** @param {Client} client */
  row(client) {
    const mode = client.platform ? 'client_platform' : client.pool_mode === 'session' && 'client_session_mode';
    const tags = mode ? [t(mode), ...client.pinned] : client.pinned;
    return [
      client.application_name || html`<span class="hint">${t('client_unnamed')}</span>`,
      loginView(client),
      client.process ?? '',
      client.address,
      html`${t(`client_${client.state}`)} ${tags.map((tag) => html`<span class="tag">${tag}</span> `)}`,
      timeView(client.connected_at),
      timeView(client.last_request_at),
      may('can_scale') ? html`<button class="quiet small bad" @click=${() => this.askToEnd(client)}>${t('end_client')}</button>` : nothing,
    ];
  }

  view() {
    return html`${this.clients.view((page) => this.clientsView(page))} ${this.logins.view()}`;
  }

  /** @param {{items: Client[], total: number, missing_gateways: number}} page */
  clientsView({ items, total, missing_gateways }) {
    const rows = items.map((client) => this.row(client));
    const ids = items.map(({ id }) => id);
    return html`${awakeView(this.host.database?.awake_because)}
      ${missing_gateways ? html`<p class="problem">${t('clients_missing')}</p>` : nothing}
      ${total ? listView(HEADINGS, rows, ids) : html`<section class="card"><p class="hint">${t('clients_none')}</p></section>`}`;
  }
}
