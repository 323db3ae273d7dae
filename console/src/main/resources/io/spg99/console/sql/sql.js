// SQL: an editor on a database's page. Opening it asks the database nothing; running wakes it.

import { html, nothing } from 'lit-html';
import { ApiError, pathOf, runSql } from '../api/api.js';
import { Editor } from './editor.js';
import { CsvExport } from '../csv/export.js';
import { count } from '../ui/format.js';
import { askToSave, historyView } from './history.js';
import { KeptQueries } from './kept.js';
import { planOf, planView } from './plan.js';
import { hasSeveralStatements, mayHaveNoPlan, requestPlan, wouldChange } from './plan-request.js';
import { isBackslashCommand, KNOWN_COMMANDS, runBackslashCommand } from './psql.js';
import { resultView } from './results.js';
import { mayWrite } from '../api/rights.js';
import { hasChangedNothing, readCatalog } from '../data/session.js';
import { structureView } from '../data/structure.js';
import { ask, errorKind, update, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import '../data/words-data.js';

/** @typedef {import('../api/types.js').SqlAnswer} SqlAnswer */
/** @typedef {import('../api/types.js').SqlError} SqlError */

/** Of each result. */
const MAX_ROWS = 1000;

/** Statements other than SET whose effect ends with the session. */
const CREATES_TEMPORARY = /\bcreate\s+(?:local\s+)?temp(?:orary)?\b/i;
const SESSION_COMMANDS = ['SET', 'PREPARE', 'LISTEN'];

/** Columns that are offered: more would take long to find one in. */
const MAX_COLUMNS = 10000;

/** What the owner can see, without what is PostgreSQL's own. */
const SCHEMA = `SELECT CASE WHEN pg_table_is_visible(c.oid) THEN '' ELSE quote_ident(n.nspname) || '.' END || quote_ident(c.relname) AS "table",
    quote_ident(a.attname) AS "column"
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid
  WHERE c.relkind IN ('r', 'v', 'm', 'f', 'p') AND a.attnum > 0 AND NOT a.attisdropped
    AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'pg_toast') AND n.nspname NOT LIKE 'pg_temp%'
  ORDER BY c.relname, a.attnum LIMIT ${MAX_COLUMNS}`;

const CHANGES_SCHEMA = /\b(create|alter|drop)\b/i;

/** The results of this many databases stay in memory. */
const KEPT_PAGES = 5;

/** Oldest first. @type {Map<string, SqlPage>} */
const keptPages = new Map();

/**
 * The page as it was left, with its results and what still runs.
 *
 * @param {import('../api/types.js').Host} host
 */
export function sqlPageOf(host) {
  const page = keptPages.get(host.id) ?? new SqlPage(host);
  page.host = host;
  keptPages.delete(host.id);
  keptPages.set(host.id, page);
  if (keptPages.size > KEPT_PAGES) {
    const [oldest] = keptPages.keys();
    keptPages.delete(oldest);
  }
  return page;
}

class SqlPage {
  /** @param {import('../api/types.js').Host} host */
  constructor(host) {
    this.host = host;
    /** The timeline on which the last run began. A restore gives the database another one. @type {string | undefined} */
    this.timeline = undefined;
    this.database = pathOf(host);
    this.path = `${this.database}/sql`;
    this.editor = new Editor(host.id, { run: () => this.run(), explain: () => this.explain() });
    this.queries = new KeptQueries(host.id);
    this.export = new CsvExport(this.database);
    this.readOnly = !mayWrite();
    /** While something runs. @type {AbortController | undefined} */
    this.running = undefined;
    this.begun = 0;
    /** What is announced: how it went. */
    this.summary = '';
    /** @type {SqlAnswer | undefined} */
    this.answer = undefined;
    /** @type {unknown} */
    this.plan = undefined;
    /** What \d has found. @type {import('../api/types.js').Table[] | undefined} */
    this.tables = undefined;
    /** The name of a text that is shown above the output. */
    this.note = '';
    /** @type {unknown} */
    this.problem = undefined;
  }

  open() {
    this.editor.open();
  }

  close() {
    this.editor.close();
  }

  run() {
    const { text, start } = this.editor.chosen();
    if (isBackslashCommand(text)) {
      return this.ask((signal) => this.answerPsql(text, signal));
    }
    const wasRestored = this.isOutdated();
    return this.ask(async (signal) => {
      /** @type {SqlAnswer} */
      const answer = await runSql(this.path, { script: text, max_rows: MAX_ROWS, read_only: this.readOnly }, signal);
      this.answer = answer;
      if (answer.error) {
        this.editor.markError(text, start, answer.error);
      }
      if (answer.error?.code === '42601' && Array.from(text)[Number(answer.error.position) - 1] === '\\') {
        this.note = 'sql_psql_help';
      } else if (answer.results.some(({ command }) => SESSION_COMMANDS.includes(command)) || (!answer.error && CREATES_TEMPORARY.test(text))) {
        this.note = 'sql_session_ended';
      }
      if (wasRestored || !this.editor.knowsSchema() || CHANGES_SCHEMA.test(text)) {
        this.loadSchema();
      }
      return !answer.error;
    });
  }

  /** @param {string} text @param {AbortSignal} signal */
  async answerPsql(text, signal) {
    const found = await runBackslashCommand(this.database, text, signal);
    if (!found) {
      this.note = 'sql_psql_help';
    } else if ('tables' in found) {
      this.tables = found.tables;
    } else {
      const { names, rows, isCut } = found;
      const fields = names.map((name) => ({ name, dataTypeID: 0 }));
      const milliseconds = Date.now() - this.begun;
      this.answer = { results: [{ command: text.trim(), rowCount: rows.length, truncated: isCut, milliseconds, fields, rows, outcome: 'committed' }], notices: [], error: null };
    }
    return !!found || text.trim() === '\\?';
  }

  explain() {
    const chosen = this.editor.chosen();
    return this.ask((signal) => this.fetchPlan('estimate', chosen, signal));
  }

  /** A statement is first run read-only. If PostgreSQL refuses that, the user decides whether it may write and be rolled back. */
  async analyze() {
    const chosen = this.editor.chosen();
    const { readOnly } = this;
    let writes = false;
    await this.ask(async (signal) => {
      const isDone = await this.fetchPlan('read', chosen, signal);
      writes = !readOnly && wouldChange(this.answer?.error);
      return isDone;
    });
    if (!writes || !this.editor.place.isConnected) {
      return;
    }
    this.answer = undefined;
    this.summary = '';
    this.editor.clearError();
    update();
    const analyzeWrite = async (/** @type {AbortSignal} */ signal) => {
      const isDone = await this.fetchPlan('write', chosen, signal);
      this.note = isDone ? 'sql_analyze_rolled_back' : '';
      return isDone;
    };
    ask({
      title: t('sql_analyze_question'),
      action: t('sql_analyze_write'),
      view: () => html`<p>${t('sql_analyze_writes')}</p><p>${t('sql_analyze_remains')}</p>`,
      // The page has its own Cancel for the run.
      work: async () => void this.ask(analyzeWrite),
    });
  }

  /**
   * @param {import('./plan-request.js').PlanMode} mode
   * @param {{text: string, start: number}} chosen
   * @param {AbortSignal} signal
   */
  async fetchPlan(mode, { text, start }, signal) {
    const { plans, error } = await requestPlan(this.database, text, mode, signal);
    this.plan = plans;
    if (error) {
      this.answer = { results: [], notices: [], error };
      this.note = mayHaveNoPlan(text, error) ? 'sql_no_plan' : '';
      this.editor.markError(text, start, error);
    }
    return !error;
  }

  /** @param {(signal: AbortSignal) => Promise<boolean>} work tells whether all of it went well */
  async ask(work) {
    if (this.running || !this.editor.chosen().text.trim()) {
      return;
    }
    const controller = new AbortController();
    this.running = controller;
    this.queries.remember(this.editor.chosen().text.trim());
    this.begun = Date.now();
    this.timeline = this.host.database?.timeline_id;
    this.answer = this.plan = this.tables = this.problem = this.export.problem = undefined;
    this.note = '';
    this.summary = t('sql_running');
    this.editor.clearError();
    update();
    try {
      const isDone = await work(controller.signal);
      const seconds = count(Number(((Date.now() - this.begun) / 1000).toFixed(2)));
      this.summary = this.isOutcomeUnknown() ? t('sql_check') : t(isDone ? 'sql_done' : 'sql_failed', { seconds });
    } catch (error) {
      this.problem = controller.signal.aborted ? undefined : error;
      this.summary = controller.signal.aborted ? t('sql_cancelled') : hasChangedNothing(error) ? '' : t('sql_check');
    }
    this.running = undefined;
    update();
  }

  isOutdated() {
    return !!this.timeline && this.timeline !== this.host.database?.timeline_id;
  }

  isOutcomeUnknown() {
    return this.answer?.error?.outcome === 'unknown';
  }

  /** Only after something has run: then the database is awake, and used. */
  async loadSchema() {
    const [columns] = await readCatalog(this.database, [{ query: SCHEMA }]).catch(() => []);
    if (columns) {
      this.editor.setSchema(columns.map(({ table, column }) => [table, column]));
    }
  }

  view() {
    const toggle = () => {
      this.readOnly = !this.readOnly;
      update();
    };
    const isEmpty = !this.editor.chosen().text.trim();
    return html`<section class="sql workbench">
      ${this.editor.view()}
      <div class="row">
        <div class="actions">
          ${this.running
            ? html`<button class="danger" @click=${() => this.running?.abort()}>${t('cancel')}</button>`
            : html`<button class="primary" ?disabled=${!this.editor.isReady} @click=${() => this.run()}>${t('sql_run')} <kbd>Ctrl ↵</kbd></button>`}
          <button class="quiet" ?disabled=${!!this.running || !this.editor.isReady} @click=${() => this.explain()}>${t('sql_explain')}</button>
          <button class="quiet" title=${t('sql_analyze_hint')} ?disabled=${!!this.running || !this.editor.isReady} @click=${() => this.analyze()}>${t('sql_analyze')}</button>
          <button class="quiet" ?disabled=${isEmpty} @click=${() => askToSave(this.queries, this.editor.chosen().text)}>${t('sql_save')}</button>
          ${this.export.buttonView('export', () => ({ query: this.editor.chosen().text }), isEmpty)}
          <label class="check"><input type="checkbox" name="read_only" .checked=${this.readOnly} ?disabled=${!mayWrite()} @change=${toggle} />${t('sql_read_only')}</label>
        </div>
        <p class="hint" role="status">${this.summary}</p>
      </div>
      <div class="output">
        ${this.exportProblemView()} ${this.problem ? html`<p class="problem" role="alert">${why(this.problem)}</p>` : nothing}
        ${this.outputView()}
      </div>
      ${historyView(this.queries, (text) => this.editor.replace(text))}
    </section>`;
  }

  exportProblemView() {
    const { problem } = this.export;
    return problem instanceof ApiError && hasSeveralStatements(problem.body) ? this.errorView(problem.body) : this.export.problemView();
  }

  outputView() {
    // An error stays, because the restore may be its cause.
    if (this.isOutdated() && (this.plan || this.tables || this.answer?.results.length)) {
      return html`<p class="hint">${t('sql_outdated')}</p>${this.answer?.error ? this.errorView(this.answer.error) : nothing}`;
    }
    const { note, plan, tables, answer } = this;
    return html`${note ? html`<p class="run-note" role="status">${t(note, { commands: KNOWN_COMMANDS })}</p>` : nothing} ${plan ? planView(plan) : nothing}
    ${tables?.map((table) => html`<section class="table described"><h2>${table.schema}.${table.name}</h2>${structureView(table)}</section>`)}
    ${answer ? this.answerView(answer) : note || plan || tables ? nothing : html`<p class="hint">${t('sql_hint')}</p>`}`;
  }

  /** @param {SqlAnswer} answer */
  answerView({ results, notices, error }) {
    return html`${notices.map((notice) => html`<p class="notice"><b>${notice.severity}</b> ${notice.message}</p>`)}
    ${results.map((result) => {
      const plan = planOf(result);
      return plan ? planView(plan) : resultView(result, MAX_ROWS);
    })}
    ${error ? this.errorView(error) : nothing}`;
  }

  /** @param {SqlError} error */
  errorView(error) {
    if (hasSeveralStatements(error)) {
      return html`<p class="problem" role="alert">${t('sql_several')}</p>`;
    }
    const place = error.position ? html`<button class="quiet small" @click=${() => this.editor.showError()}>${t('sql_show_place')}</button>` : nothing;
    return html`<div class="card problem" role="alert">
      <p>${errorKind(error)}</p>
      <p><b>${error.message}</b></p>
      ${[error.detail, error.hint, error.where].filter(Boolean).map((more) => html`<p>${more}</p>`)}
      <p class="hint">SQLSTATE ${error.code} ${place}</p>
    </div>`;
  }
}
