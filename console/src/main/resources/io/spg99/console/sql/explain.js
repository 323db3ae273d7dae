// Shows the plan of a statement from the tab Queries, without running the statement.

import { html, nothing } from 'lit-html';
import { planView } from './plan.js';
import { transact } from '../data/session.js';
import { ownStatement } from '../data/statements.js';
import { ask, loadingView, why } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** The platform keeps this much of a statement. The plan of a cut one could mislead. */
const KEPT_LENGTH = 1000;

/** The statistics replace the constant in interval '1 day' too, but only a constant may stand there. */
const TYPED_PARAMETER = /\b(interval|date|timestamptz|(?:timestamp|time)(?: with(?:out)? time zone)?)(?<!\bat time)\s+(\$\d+)/gi;

/** Sent directly, the statement would need a value for each $1. A cursor also refuses a text with a second statement. */
const EXPLAIN = `DO $$ DECLARE plans pg_catalog.refcursor; plan pg_catalog.text; BEGIN
  OPEN plans FOR EXECUTE pg_catalog.current_setting('console.explain'); FETCH plans INTO plan; PERFORM pg_catalog.set_config('console.explain', plan, true);
END $$`;

/** @param {string} text as the statistics have it, with $1, $2 and so on for its constants */
function explainable(text) {
  return text.replace(TYPED_PARAMETER, '$2::$1').replace(/\bextract\s*\(\s*(\$\d+)\s+from\b/gi, 'pg_catalog.extract($1,');
}

/**
 * @param {string} path of the database
 * @param {string} text of a statement
 */
export async function showPlan(path, text) {
  /** @type {unknown} */
  let outcome = text.length >= KEPT_LENGTH ? html`<p class="problem">${t('plan_cut')}</p>` : undefined;
  const redraw = ask({
    title: t('plan'),
    wide: true,
    view: () => html`<div class="code"><pre tabindex="0">${text}</pre></div>
      <p class="hint">${t('plan_generic')}</p>
      ${outcome ?? loadingView()}`,
  });
  if (outcome) {
    return;
  }
  try {
    const statements = [
      { query: ownStatement(`SELECT pg_catalog.set_config('console.explain', $1, true)`), params: [`EXPLAIN (GENERIC_PLAN, FORMAT JSON) ${explainable(text)}`] },
      { query: ownStatement(EXPLAIN) },
      { query: ownStatement(`SELECT pg_catalog.current_setting('console.explain')`) },
    ];
    const [[plan]] = await transact(path, statements, { readOnly: true });
    outcome = planView(JSON.parse(plan ?? '[]'));
  } catch (error) {
    outcome = html`<p class="problem" role="alert">${why(error)}</p>${text.includes('$') ? html`<p>${t('plan_failed_hint')}</p>` : nothing}`;
  }
  redraw();
}
