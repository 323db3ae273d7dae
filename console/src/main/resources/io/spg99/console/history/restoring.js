// Confirms and runs a restore, or a reset from the parent.

import { html, nothing } from 'lit-html';
import { lossesView, runningView, stopsJobs } from '../activity/operation-texts.js';
import { ApiError, get, patch, pathOf, post } from '../api/api.js';
import { awaitEnd, findRunning, settled } from '../api/outcome.js';
import { may } from '../api/rights.js';
import { count } from '../ui/format.js';
import { ask, Refusal, say, why } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { keepPasswordsView } from './branching.js';
import { broughtBackView, momentView, undoTimeText } from './history-texts.js';
import { laterWorkView } from './later-work.js';
import { preparationOf, scriptView } from './preparing.js';

/** @typedef {import('../api/types.js').Database} Database */
/** @typedef {import('../api/types.js').Loss} Loss */
/** @typedef {import('./moments.js').Moment} Moment */

/**
 * @param {Database} database
 * @param {Moment} moment
 * @param {(form: FormData) => unknown} then runs after a successful restore
 * @param {unknown} [fields] further parts of the form
 */
export function askToRestore(database, moment, then, fields = nothing) {
  /** @type {import('../api/types.js').History | undefined} */
  let history;
  const redraw = askToReplace(database, {
    word: 'restore',
    view: () => html`<p>${t('restore_hint', database)}</p><p class="target">${momentView(moment)}</p>${laterWorkView(moment, history)}`,
    fields,
    body: () => ({ at: moment.at }),
    then,
  });
  // Without the history, the dialog still says how far back the moment is.
  get(`${pathOf(database)}/history`)
    .catch(() => undefined)
    .then((found) => {
      history = found;
      redraw();
    });
}

/** @param {Database} branch */
export function askToReset(branch) {
  askToReplace(branch, {
    word: 'reset',
    view: () => html`<p>${t('reset_hint', branch)}</p>`,
    fields: html`${keepPasswordsView()} ${branch.prepared ? scriptView(t('prepare_again')) : nothing}`,
    body: (form) => ({ from: { keep_passwords: form.has('keep_passwords'), ...preparationOf(form) } }),
  });
}

/**
 * @param {Database} database
 * @param {object} parts
 * @param {'restore' | 'reset'} parts.word begins the names of the texts
 * @param {() => unknown} parts.view
 * @param {unknown} parts.fields
 * @param {(form: FormData) => object} parts.body
 * @param {(form: FormData) => unknown} [parts.then]
 * @returns {() => void} draws the dialog again
 */
function askToReplace(database, { word, view, fields, body, then = () => {} }) {
  const { active_connections: connections, history_retention: retention } = database;
  let isRunning = false;
  /** @type {string | undefined} */
  let operation;
  /** It is undefined until the API has answered, and null if the API could not say. @type {Loss[] | null | undefined} */
  let expected;
  const checked = get(`${pathOf(database)}/losses?operation=${word}`)
    .catch(() => ({ losses: null }))
    .then(({ losses }) => {
      expected = losses;
      redraw();
      return losses;
    });
  const redraw = ask({
    title: t(`${word}_title`, database),
    action: t(word),
    dangerous: true,
    view: () => html`${view()}
      <p>${t(`${word}_clients`)} ${connections > 0 ? t('restore_connected', { count: count(connections) }) : nothing}</p>
      ${expected === null ? html`<p>${t('losses_unknown')}</p>` : lossesView(t('losses_expected'), expected ?? [])}
      <p>${t('losses_logins')} ${database.jobs !== false && !stopsJobs(expected ?? []) ? t('losses_jobs_setting') : nothing}</p>
      <p>${t('restore_undo', { retention: undoTimeText(retention) })}</p> ${fields}
      ${isRunning ? runningView(t('restore_running'), operation) : nothing}`,
    work: async (form) => {
      if (expected === undefined && (await checked)?.length !== 0) {
        throw new Refusal(t('losses_review'));
      }
      /** @param {string} [id] */
      const showRunning = (id) => {
        isRunning = true;
        operation = id;
        redraw();
      };
      showRunning();
      const outcome = await restore(database, word, body(form), showRunning).finally(() => (isRunning = false));
      if (!outcome) {
        say(t('op_cancel_done'));
        return;
      }
      // It may open another page, which closes the dialogs of this one.
      const next = then(form);
      showOutcome(t(`${word}_done`, database), outcome.after, outcome.losses);
      await next;
    },
  });
  return redraw;
}

/** @param {string} done @param {Database} database @param {Loss[]} losses */
function showOutcome(done, database, losses) {
  if (!database.brought_back && losses.length === 0) {
    say(done);
    return;
  }
  const jobsOn = {
    action: t('op_jobs_on'),
    work: async () => {
      await patch(pathOf(database), { jobs: true }, '*');
      say(t('op_jobs_are_on'));
    },
  };
  ask({
    title: done,
    dismiss: () => t('done'),
    view: () => html`${lossesView(t('losses_had'), losses)} ${broughtBackView(database.brought_back)}`,
    ...(stopsJobs(losses) && may('can_scale') ? jobsOn : {}),
  });
}

/**
 * Returns the database when it has its new contents, and what it has lost. After a cancellation, it returns nothing.
 *
 * @param {Database} database
 * @param {'restore' | 'reset'} kind
 * @param {object} body
 * @param {(operation?: string) => void} onAccepted
 */
async function restore(database, kind, body, onAccepted) {
  /** @type {Database} */
  const before = await get(pathOf(database));
  /** @param {unknown} error @returns {never} */
  const explain = (error) => {
    const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500;
    throw isRefused ? error : new Refusal(`${why(error)} ${t('restore_unknown')}`);
  };
  const answer = post(`${pathOf(database)}/restore`, body);
  const early = await findRunning(database, kind, answer);
  onAccepted(early);
  const accepted = await answer.catch(async (error) => {
    // A cancellation before the answer makes that an error.
    const record = early && (await get(`/v2/operations/${encodeURIComponent(early)}`).catch(() => undefined));
    return record?.state === 'cancelled' ? { operation_id: early } : explain(error);
  });
  onAccepted(accepted.operation_id);
  const record = await awaitEnd(accepted).catch(explain);
  if (record?.state === 'cancelled') {
    return undefined;
  }
  if (record && record.state !== 'succeeded') {
    throw new Refusal(t('restore_failed', { why: record.error ?? '' }));
  }
  if (record) {
    // The restore has succeeded even if the database cannot be read now.
    return { after: /** @type {Database} */ (await get(pathOf(database)).catch(() => ({ ...accepted, brought_back: null }))), losses: record.losses };
  }
  const after = await settled(accepted, ({ restoring }) => !restoring).catch(explain);
  if (after.timeline_id === before.timeline_id) {
    throw new Refusal(t('restore_failed', { why: after.last_error ?? '' }));
  }
  return { after, losses: /** @type {Loss[]} */ (accepted.losses ?? []) };
}
