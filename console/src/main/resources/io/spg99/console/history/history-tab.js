// The tab History: the user chooses a moment, and then previews it, branches from it or restores it. Nothing here wakes the database.

import { html, nothing } from 'lit-html';
import { live as asTyped } from 'lit-html/directives/live.js';
import { addressOf, get, pathOf, serverTime } from '../api/api.js';
import { Loader } from '../api/loader.js';
import { isOwner, may, mayReadAll } from '../api/rights.js';
import { ago, count, moment, size } from '../ui/format.js';
import { attempt, valueOf as inputValue, loadedView, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { BranchTree } from './branches.js';
import { askToBranch, openPreview } from './branching.js';
import { branchPoint, broughtBackView, changeText, commitMark, exactText, momentView, restoreMark, restoreText, retentionText } from './history-texts.js';
import { lsnDistance } from './lsn.js';
import { withOlderCommits } from './marks.js';
import { isLsn, momentAt, NOW, parseMoment } from './moments.js';
import { RestorePoints } from './points.js';
import { askToRestore } from './restoring.js';
import { askToCompare } from './schema-diff.js';
import { askToRestoreTable, restoreTableButton } from './table-restore.js';
import { Timeline } from './timeline.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').History} History */
/** @typedef {import('./marks.js').Mark} Mark */
/** @typedef {import('./moments.js').Moment} Moment */

const COMMITS_PER_REQUEST = 100;
const ROWS_AT_ONCE = 10;

/** The start of the window moves even if the database does not change. */
const REFRESH_MS = 60_000;

export class HistoryPage {
  /**
   * @param {import('../api/types.js').Host} host
   * @param {URLSearchParams} query can name the chosen moment
   */
  constructor(host, query) {
    this.host = host;
    /** @type {Loader<History>} */
    this.history = new Loader(async () => withOlderCommits(await get(`${pathOf(host)}/history?limit=${COMMITS_PER_REQUEST}`), this.history.answer), {
      everyMs: () => REFRESH_MS,
      concerns: () => false,
    });
    this.stamp = stampOf(host.database);
    /** Undefined if the field's text cannot be read. `2h ago` is resolved as it is typed, so what is shown is what is sent. */
    this.chosen = parseMoment(query.get('at') ?? '', serverTime());
    this.typed = this.chosen ? fieldText(this.chosen) : (query.get('at') ?? '');
    this.shownCommits = ROWS_AT_ONCE;
    this.shownRestores = ROWS_AT_ONCE;
    this.isOpeningPreview = false;
    /** @type {unknown} */
    this.previewProblem = undefined;
    this.closed = new AbortController();
    this.timeline = new Timeline((picked) => this.choose(picked));
    this.tree = new BranchTree(host);
    this.points = new RestorePoints(host);
  }

  open() {
    this.history.open();
    this.points.list.open();
    this.tree.list.open();
  }

  close() {
    this.closed.abort();
    this.history.close();
    this.points.list.close();
    this.tree.list.close();
  }

  search() {
    /** @type {HTMLElement | null} */ (document.querySelector('input[name=at]'))?.focus();
  }

  refresh() {
    const stamp = stampOf(this.host.database);
    if (stamp !== this.stamp) {
      this.stamp = stamp;
      this.history.refresh();
      this.points.list.refresh();
    }
  }

  /** @param {History} history */
  async showOlder({ notable_commits: commits, more_commits }) {
    this.shownCommits += COMMITS_PER_REQUEST / 2;
    update();
    const before = commits.at(-1)?.before_lsn;
    if (before && more_commits && commits.length < this.shownCommits) {
      /** @type {History} */
      const older = await get(`${pathOf(this.host)}/history?${new URLSearchParams({ limit: String(COMMITS_PER_REQUEST), before })}`);
      const known = this.history.value;
      if (known?.notable_commits.at(-1)?.before_lsn === before) {
        this.history.show({ ...known, notable_commits: [...known.notable_commits, ...older.notable_commits], more_commits: older.more_commits });
        this.history.refresh();
      }
    }
  }

  /**
   * @param {Moment | undefined} chosen
   * @param {string} [typed]
   */
  choose(chosen, typed = fieldText(chosen ?? NOW)) {
    this.chosen = chosen;
    this.typed = typed;
    this.previewProblem = undefined;
    if (this.history.value && chosen) {
      this.timeline.reveal(windowOf(this.history.value), chosen.time ?? serverTime());
    }
    update();
  }

  /** The view looks the name up, so the choice ends when the point is deleted. @param {string} name */
  choosePoint(name) {
    this.choose(undefined, name);
    document.querySelector('.chooser')?.scrollIntoView({ block: 'nearest' });
  }

  /** @param {Database} database @param {Moment} chosen */
  async preview(database, chosen) {
    // The browser's Back button then returns to the same moment.
    history.replaceState(null, '', `${addressOf(database)}/history?${new URLSearchParams({ at: chosen.at })}`);
    this.isOpeningPreview = true;
    this.previewProblem = undefined;
    update();
    await openPreview(database, chosen, this.closed.signal).catch((error) => (this.previewProblem = error));
    this.isOpeningPreview = false;
    update();
  }

  /** @param {Database} database @param {History} history @returns {Mark[]} oldest first */
  marks(database, history) {
    /** @type {(Mark | undefined)[]} */
    const branches = this.tree.childrenOf(database).map((branch) => {
      const { at = '', time } = branchPoint(branch) ?? {};
      return time === undefined ? undefined : { kind: 'branch', at, time, text: t('branch_point', branch) };
    });
    return [...history.notable_commits.map(commitMark).reverse(), ...history.restores.map(restoreMark), ...branches]
      .filter((mark) => mark !== undefined)
      .filter(({ time }) => time >= Date.parse(history.earliest))
      .sort((one, other) => one.time - other.time);
  }

  view() {
    const { database } = this.host;
    return database && loadedView(this.history, (history) => this.historyView(database, history));
  }

  /** @param {Database} database @param {History} history */
  historyView(database, history) {
    return html`${figuresView(database, history)} ${this.chooserView(database, history)}
      <div class="columns">
        <div>${this.commitsView(history)}</div>
        <div>${this.points.view(this.typed, (name) => this.choosePoint(name))} ${this.restoresView(database, history)}</div>
      </div>`;
  }

  /** @param {Moment} chosen @param {History} history */
  outsideText(chosen, history) {
    return `${t('moment_outside', { earliest: moment(history.earliest) })} ${this.points.nearestText(chosen)}`;
  }

  /** @param {Database} database @param {History} history */
  chooserView(database, history) {
    const window = windowOf(history);
    const marks = this.marks(database, history);
    const isBareLsn = this.chosen && isLsn(this.chosen.at) && this.chosen.time === undefined;
    const chosen = (isBareLsn && marks.find(({ at }) => at === this.chosen?.at)) || this.chosen || this.points.named(this.typed);
    const fault = !chosen ? t('moment_unreadable') : isOutside(chosen, window) ? this.outsideText(chosen, history) : '';
    const usable = fault || database.restoring ? undefined : chosen;
    const onInput = (/** @type {Event} */ event) => this.choose(parseMoment(inputValue(event), serverTime()), inputValue(event));
    return html`<section class="card chooser">
      <h2>${t('choose_moment')}</h2>
      ${this.timeline.view(window, marks, chosen)}
      <div class="choice">
        <label
          >${t('moment')}<input name="at" .value=${asTyped(this.typed)} placeholder="now" autocomplete="off" spellcheck="false" maxlength="80"
            aria-invalid=${!!fault} aria-describedby="chosen" @input=${onInput} /><small>${t('moment_hint')}</small></label
        >
        <div id="chosen" role="status">${chosen ? momentView(chosen) : nothing} ${fault ? html`<p class="problem">${fault}</p>` : nothing}</div>
      </div>
      <div class="chips">
        ${
          may('can_create_db')
            ? html`<button class="primary" ?disabled=${!usable || this.isOpeningPreview} @click=${() => usable && this.preview(database, usable)}>
                ${t(this.isOpeningPreview ? 'preview_opening' : 'preview_open')}
              </button>
              <button class="quiet" ?disabled=${!usable} @click=${() => usable && askToBranch(database, usable)}>${t('branch_here')}</button>
              <button class="quiet" ?disabled=${!usable} @click=${() => usable && this.points.askToCreate(usable)}>${t('point_here')}</button>`
            : nothing
        }
        ${
          mayReadAll()
            ? html`<button class="quiet" ?disabled=${!usable} @click=${() => usable && askToCompare(database, usable, this.tree.databases)}>${t('diff_open')}</button>`
            : nothing
        }
        ${
          isOwner()
            ? html`<button class="quiet" ?disabled=${!usable || usable === NOW} @click=${() => usable && askToRestoreTable(database, usable)}>${t('table_restore')}</button>`
            : nothing
        }
        ${
          may('can_delete')
            ? html`<button class="quiet bad" ?disabled=${!usable || usable === NOW} @click=${() => usable && this.restore(database, usable)}>${t('restore_here')}</button>`
            : nothing
        }
      </div>
      ${this.previewProblem ? html`<p class="problem" role="alert">${why(this.previewProblem)}</p>` : nothing}
      <p class="hint">${t(may('can_create_db') ? 'preview_hint' : 'no_branching')} ${may('can_delete') ? nothing : t('no_restoring')}</p>
    </section>`;
  }

  /** @param {Database} database @param {Moment} to */
  restore(database, to) {
    askToRestore(database, to, () => this.choose(NOW));
  }

  /** @param {History} history */
  commitsView(history) {
    const commits = history.notable_commits;
    /** @param {import('../api/types.js').Commit} commit */
    const rowView = (commit) => {
      const mark = commitMark(commit);
      const choose = () => {
        this.choose(mark);
        document.querySelector('.chooser')?.scrollIntoView({ block: 'nearest' });
        requestAnimationFrame(() => /** @type {HTMLElement | null} */ (document.querySelector('.chooser > .chips button'))?.focus());
      };
      return html`<li aria-current=${mark.at === this.chosen?.at}>
        <div>
          ${commit.changes.map((change) => html`<p>${changeText(change)}</p>`)}
          ${commit.omitted_changes > 0 ? html`<p>${t('more_changes', { count: count(commit.omitted_changes) })}</p>` : nothing}
          <small>${timeView(commit.at)} · ${commit.role}${commit.undone ? html` <span class="tag">${t('undone')}</span>` : nothing}</small>
        </div>
        <span class="offers">
          <button class="quiet small" title=${mark.text} @click=${choose}>${t('just_before')}</button>
          ${restoreTableButton(this.host, commit)}
        </span>
      </li>`;
    };
    return html`<section class="card commits">
      <h2>${t('lane_commit')}</h2>
      <ol class="events">${commits.slice(0, this.shownCommits).map(rowView)}</ol>
      ${commits.length === 0 ? html`<p class="hint">${t('no_notable_commits')}</p>` : nothing}
      ${
        history.more_commits || commits.length > this.shownCommits
          ? html`<button class="quiet" @click=${() => attempt(() => this.showOlder(history))}>${t('older')}</button>`
          : nothing
      }
    </section>`;
  }

  /** @param {Database} database @param {History} history */
  restoresView(database, { restores }) {
    /** @param {import('../api/types.js').Restore} restore */
    const rowView = (restore) => {
      const before = restoreMark(restore);
      const back = restore.brought_back ?? { logins: [], passwords: [], prepared_transactions: restore.prepared_transactions, omitted_names: 0 };
      return html`<li>
        <div>
          <p>${restoreText(restore)}</p>
          ${broughtBackView(back)}
          <small>${timeView(restore.at)}${before ? nothing : ` · ${t('no_undo')}`}</small>
        </div>
        ${
          before && may('can_delete')
            ? html`<button class="quiet small" ?disabled=${database.restoring} @click=${() => this.restore(database, before)}>${t('undo')}</button>`
            : nothing
        }
      </li>`;
    };
    const showAll = () => {
      this.shownRestores = Infinity;
      update();
    };
    return restores.length === 0
      ? nothing
      : html`<section class="card restores">
          <h2>${t('lane_restore')}</h2>
          <ol class="events">${restores.slice(0, this.shownRestores).map(rowView)}</ol>
          ${restores.length > this.shownRestores ? html`<button class="quiet" @click=${showAll}>${t('older')}</button>` : nothing}
        </section>`;
  }
}

/** The history changes with these fields, mostly without an event. @param {Database | undefined} database */
function stampOf(database) {
  return [database?.timeline_id, database?.archived_lsn, database?.history_retention, database?.next_point_at, database?.state === 'creating'].join();
}

/** The window ends now, because the server archives the newest WAL before it looks for a moment. @param {History} history */
function windowOf({ earliest, latest }) {
  return { from: Date.parse(earliest), to: Math.max(Date.parse(latest), serverTime()) };
}

/** Only the server can tell whether an LSN is in the window. @param {Moment} moment @param {import('./marks.js').Range} window */
function isOutside({ at, time }, { from, to }) {
  return !isLsn(at) && time !== undefined && (time < from || time > to);
}

/** @param {Moment} moment */
function fieldText({ at, time }) {
  return at === NOW.at ? '' : isLsn(at) || time === undefined ? at : exactText({ at, time });
}

/** @param {string} time */
function timeView(time) {
  return html`<time datetime=${time} title=${momentAt(Date.parse(time)).at}>${moment(time)}, ${ago(time)}</time>`;
}

/** @param {Database} database */
function bucketView({ wal_lsn, archived_lsn, archive_lag_seconds }) {
  if (!wal_lsn || (archived_lsn && lsnDistance(archived_lsn, wal_lsn) <= 0)) {
    return t('bucket_current');
  }
  if (!archived_lsn) {
    return t('bucket_unknown');
  }
  const seconds = count(Math.max(1, archive_lag_seconds));
  return html`${t('bucket_behind', { seconds })} <small>${size(lsnDistance(archived_lsn, wal_lsn))} WAL</small>`;
}

/** @param {Database} database */
function scheduleView({ point_schedule: schedule = 'none', next_point_at: next, point_overdue: isOverdue }) {
  if (schedule === 'none') {
    return nothing;
  }
  const due = next
    ? html`<small class=${isOverdue ? 'problem' : ''}>${t(isOverdue ? 'point_overdue' : 'point_next', { time: moment(next) })}</small>`
    : nothing;
  return html`<div class="schedule"><dt>${t('point_schedule')}</dt><dd>${schedule.replaceAll(',', ', ')} ${due}</dd></div>`;
}

/** @param {Database} database @param {History} history */
function figuresView(database, { earliest }) {
  const { live_bytes: live, history_bytes: past, history_retention: retention, last_error } = database;
  return html`<section class="card">
    <dl class="figures retained">
      <div><dt>${t('history_since')}</dt><dd>${ago(earliest)} <small>${moment(earliest)}</small></dd></div>
      <div>
        <dt>${t('history_retention')}</dt>
        <dd>${retentionText(retention)} ${may('can_scale') ? html`<small><a href="${addressOf(database)}/settings?setting=history_retention">${t('change_in_settings')}</a></small>` : nothing}</dd>
      </div>
      ${scheduleView(database)}
      <div><dt>${t('bucket')}</dt><dd>${bucketView(database)}</dd></div>
      <div><dt>${t('live_bytes')}</dt><dd>${size(live)} <small>${t('live_bytes_hint')}</small></dd></div>
      <div><dt>${t('history_bytes')}</dt><dd>${size(past)}</dd></div>
    </dl>
    ${last_error ? html`<p class="problem">${t('last_error')}: ${last_error}</p>` : nothing}
  </section>`;
}
