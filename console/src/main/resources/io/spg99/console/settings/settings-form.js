// A form with some of a database's settings. It lists the changes above the button Save, and sends only those.

import { html, nothing } from 'lit-html';
import { live as asTyped } from 'lit-html/directives/live.js';
import { ApiError, get, getTagged, patch, pathOf, serverTime } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { may } from '../api/rights.js';
import { parseExpiry } from '../history/moments.js';
import { expiryOf, saveRetention, saveSchedule } from '../history/retention.js';
import { moment } from '../ui/format.js';
import { PROFILES, profileText } from '../ui/profiles.js';
import { ask, loadedView, Refusal, say, update, why } from '../ui/ui.js';
import { hasText, t } from '../ui/words.js';
import { DEFAULT, defaultLimits, fieldValue, grouped, sentValue } from './setting-values.js';
import './words-settings.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').Setting} Setting */

/** The bar with Save lies over the lower edge of the window, and grows with each change. @param {HTMLElement} field */
function uncover(field) {
  const bar = document.querySelector('.settings > footer')?.getBoundingClientRect();
  const row = field.closest('.setting')?.getBoundingClientRect();
  if (bar && row && row.bottom > bar.top) {
    window.scrollBy(0, row.bottom - bar.top);
  }
}

export class SettingsForm {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    this.path = pathOf(host);
    /** @type {Loader<{items: Setting[], postgres_versions?: number[]}>} */
    this.offered = new Loader(() => get('/v2/database-settings'), { concerns: () => false });
    /** The fields that differ from the database. @type {Map<string, string | boolean>} */
    this.changes = new Map();
    /** The tag of the settings that the user saw at the first change. */
    this.tag = '*';
    this.isSaving = false;
    /** Whether a save for that tag has got no clear answer, so that it may have taken effect. */
    this.isUnanswered = false;
    /** Why the last save has failed. */
    this.refusal = '';
  }

  open() {
    this.offered.open();
  }

  close() {
    this.offered.close();
    if (this.changes.size > 0 && !this.isSaving) {
      say(t('left_unsaved'), true);
    }
  }

  /** @param {Database} database @param {Setting} setting @param {HTMLInputElement} field */
  onInput(database, setting, field) {
    if (this.changes.size === 0) {
      this.tag = this.host.tag;
      this.isUnanswered = false;
    }
    const value = field.type === 'checkbox' ? field.checked : field.value;
    if (value === fieldValue(database, setting)) {
      this.changes.delete(setting.name);
    } else {
      this.changes.set(setting.name, value);
    }
    this.refusal = '';
    update();
    requestAnimationFrame(() => uncover(field));
  }

  /** The buttons disappear with the changes, so the focus returns to a field that had one. */
  returnFocus() {
    if (document.activeElement?.closest('.settings > footer')) {
      document.getElementById(`setting-${[...this.changes.keys()].at(-1)}`)?.focus({ preventScroll: true });
    }
  }

  discard() {
    this.returnFocus();
    this.changes.clear();
    this.refusal = '';
    update();
  }

  /** @param {Database} database */
  async save(database) {
    if (this.isSaving || this.changes.size === 0) {
      return;
    }
    const changes = new Map(this.changes);
    this.isSaving = true;
    this.refusal = '';
    update();
    try {
      const settings = Object.fromEntries(
        [...changes].map(([name, value]) => [name, name === 'expires_at' ? expiryOf(String(value), 'expiry_unreadable') : sentValue(name, value)]),
      );
      await this.confirm(database, settings, () => this.send(settings, changes));
    } catch (error) {
      this.refusal = why(error);
    }
    this.isSaving = false;
    update();
  }

  /** Asks first if the change deletes slots, passwords, history or restore points. @param {Database} database @param {Record<string, unknown>} settings @param {() => Promise<void>} send */
  async confirm(database, settings, send) {
    const [retention, schedule] = ['history_retention', 'point_schedule'].map((setting) => {
      const typed = String(settings[setting] ?? '');
      return typed.trim().toLowerCase() === DEFAULT ? this.offered.value?.items.find(({ name }) => name === setting)?.default : typed;
    });
    const last = () => (schedule ? saveSchedule(database, schedule, send) : send());
    const next = () => (retention ? saveRetention(database, retention, last) : last());
    /** @param {unknown} value @param {string} question @param {string} hint @param {() => Promise<void>} work */
    const askIfOff = async (value, question, hint, work) => {
      if (value === false) {
        ask({ title: question, action: t('setting_turn_off'), dangerous: true, view: () => html`<p>${hint}</p>`, work });
      } else {
        await work();
      }
    };
    await askIfOff(settings.logical_replication, t('logical_off_question', database), t('logical_off_hint'), () =>
      askIfOff(settings.outgoing_connections, t('outgoing_off_question', database), t('outgoing_off_hint'), next),
    );
  }

  /** Fails if somebody else has changed the settings meanwhile. @param {object} settings @param {Map<string, string | boolean>} sent */
  async send(settings, sent) {
    try {
      this.showSaved(await patch(this.path, settings, this.tag), sent);
    } catch (error) {
      if (!(error instanceof ApiError) || (error.status >= 400 && error.status < 500 && error.status !== 412)) {
        throw error;
      }
      this.isUnanswered ||= error.status !== 412;
      await this.findOutcome(error, sent);
    }
  }

  /** Reads the settings to learn what a save has done. @param {ApiError} error its answer @param {Map<string, string | boolean>} sent */
  async findOutcome(error, sent) {
    const now = await getTagged(this.path).catch(() => {
      throw this.isUnanswered ? new Refusal(`${why(error)} ${t('save_unknown')}`) : error;
    });
    if (this.offered.answer?.items.every((setting) => !sent.has(setting.name) || sent.get(setting.name) === fieldValue(now.value, setting))) {
      this.showSaved(now, sent);
    } else if (now.tag === this.tag) {
      throw new Refusal(`${why(error)} ${t('save_missing')}`);
    } else {
      this.host.record.show(now);
      this.discard();
      // The server writes a value in its own way, so only the user can tell whether it is theirs.
      say(t(this.isUnanswered ? 'changed_unanswered' : 'changed_meanwhile'), true);
    }
  }

  /** @param {{value: Database, tag: string}} saved @param {Map<string, string | boolean>} sent */
  showSaved({ value, tag }, sent) {
    this.returnFocus();
    // The user may have typed more while the request was running.
    this.changes = new Map([...this.changes].filter(([name, typed]) => typed !== sent.get(name)));
    this.tag = tag;
    this.isUnanswered = false;
    this.host.record.show({ value, tag });
    say(t('saved'));
  }

  /** @param {(database: Database, groups: [string, Setting[]][]) => unknown} fieldsView */
  view(fieldsView) {
    const { database } = this.host;
    return database && loadedView(this.offered, ({ items }) => this.formView(database, items, fieldsView));
  }

  /** @param {Database} database @param {Setting[]} declared @param {Parameters<SettingsForm['view']>[0]} fieldsView */
  formView(database, declared, fieldsView) {
    const onSubmit = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      this.save(database);
    };
    return html`<form class="settings" @submit=${onSubmit}>
      ${may('can_scale') ? nothing : html`<p class="hint">${t('no_changing')}</p>`} ${fieldsView(database, grouped(declared))}
      ${this.changes.size > 0 ? this.changesView(database, declared) : nothing}
    </form>`;
  }

  /** @param {Database} database @param {Setting[]} declared */
  changesView(database, declared) {
    const changed = declared.filter(({ name }) => this.changes.has(name));
    return html`<footer>
      <div>
        <ul aria-label=${t('unsaved')}>
          ${changed.map(
            (setting) =>
              html`<li>${t(setting.name)}: ${this.text(database, setting, fieldValue(database, setting))} → <b>${this.text(database, setting, this.changes.get(setting.name) ?? '')}</b></li>`,
          )}
        </ul>
        ${this.refusal ? html`<p class="problem" role="alert">${this.refusal}</p>` : nothing}
      </div>
      <button type="button" class="quiet" ?disabled=${this.isSaving} @click=${() => this.discard()}>${t('discard_changes')}</button>
      <button class="primary" aria-disabled=${this.isSaving}>${t('save')}</button>
    </footer>`;
  }

  /** @param {Database} database @param {Setting} setting @param {string | boolean} value */
  text(database, { name, choices }, value) {
    const defaults = defaultLimits(database, this.changes, PROFILES[PROFILES.length - 1]);
    if (name === 'autoscale' && value && this.changes.get(name)) {
      const [min, max] = ['min_profile', 'max_profile'].map((limit) => {
        const chosen = this.changes.get(limit) ?? fieldValue(database, { name: limit, form: '' });
        return chosen === DEFAULT ? defaults[limit] : chosen;
      });
      return t('autoscale_between', { min, max });
    }
    if (typeof value === 'boolean') {
      return t(value ? 'on' : 'off');
    }
    if (choices.length === 0) {
      return value || t('empty_setting');
    }
    const limit = value === DEFAULT && defaults[name];
    return limit ? t('by_default', { value: profileText(limit) }) : profileText(t(value));
  }

  /** @param {Database} database @param {Setting} setting */
  rowView(database, setting) {
    const { name } = setting;
    const value = this.changes.get(name) ?? fieldValue(database, setting);
    const expiry = name === 'expires_at' && (this.changes.has(name) ? parseExpiry(String(value), serverTime())?.at : database.expires_at);
    const isProtected = this.changes.get('protected') ?? database.protected;
    return html`<div class="setting ${this.changes.has(name) ? 'changed' : ''}">
      <div>
        <label for="setting-${name}">${t(name)}</label>
        <small id="hint-${name}">
          ${hasText(`${name}_hint`) ? t(`${name}_hint`) : nothing}
          ${expiry ? html`<b class="problem">${t(isProtected ? 'expires_protected' : 'expires_at_is', { moment: moment(expiry) })}</b>` : nothing}
        </small>
      </div>
      ${this.fieldView(database, setting, value)}
    </div>`;
  }

  /** @param {Database} database @param {Setting} setting @param {string | boolean} value */
  fieldView(database, setting, value) {
    const { name, form, choices } = setting;
    const isFixed = setting.fixed || !may('can_scale');
    const onInput = (/** @type {Event} */ event) => this.onInput(database, setting, /** @type {HTMLInputElement} */ (event.target));
    if (typeof value === 'boolean') {
      return html`<input type="checkbox" role="switch" id="setting-${name}" name=${name} aria-describedby="hint-${name}" ?disabled=${isFixed}
        .checked=${asTyped(value)} @input=${onInput} />`;
    }
    if (choices.length > 0) {
      const all = `${name}_chosen` in database ? [DEFAULT, ...choices] : choices;
      return html`<select id="setting-${name}" name=${name} aria-describedby="hint-${name}" ?disabled=${isFixed} @input=${onInput}>
        ${all.map((choice) => html`<option value=${choice} .selected=${asTyped(choice === value)}>${this.text(database, setting, choice)}</option>`)}
      </select>`;
    }
    return html`<input id="setting-${name}" name=${name} aria-describedby="hint-${name}" autocomplete="off" spellcheck="false" ?disabled=${isFixed}
      ?required=${form === 'TIME' && name !== 'expires_at'} placeholder=${hasText(`${name}_empty`) ? t(`${name}_empty`) : nothing} .value=${value} @input=${onInput} />`;
  }
}
