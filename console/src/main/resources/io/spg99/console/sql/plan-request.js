// Asks PostgreSQL for the plan of a statement from the editor. No request commits anything.

import { runSql } from '../api/api.js';

/** @typedef {import('../api/types.js').SqlError} SqlError */

/** With VERBOSE, the plan has each worker's time, and the expressions that use a subplan. */
const ANALYZE = 'EXPLAIN (ANALYZE, VERBOSE, BUFFERS, FORMAT JSON) ';

const MODES = {
  estimate: { explain: 'EXPLAIN (FORMAT JSON) ', query: '', readOnly: true },
  // A read-only transaction is not enough. Under EXPLAIN it creates a table, and its functions can end other sessions.
  read: { explain: ANALYZE, query: '?enforce_read_only=true', readOnly: true },
  write: { explain: ANALYZE, query: '', readOnly: false },
};

/** @typedef {keyof typeof MODES} PlanMode */

const TYPED_EXPLAIN = /^[\s;]*(?:explain\b(?:\s*\((?!\s*(?:select|with|values|table)\b)[^()]*\)|(?:\s+(?:analy[sz]e|verbose)\b)*))?/i;

/** Puts spaces in the place of comments, which can nest. It knows no strings, so only a statement's first words are right. @param {string} text */
function withoutComments(text) {
  let depth = 0;
  let isInLine = false;
  return text.replace(/--|\/\*|\*\/|./gs, (token) => {
    const wasInComment = isInLine || depth > 0;
    if (isInLine) {
      isInLine = token !== '\n' && token !== '\r';
    } else if (token === '/*' || (token === '*/' && depth > 0)) {
      depth += token === '/*' ? 1 : -1;
    } else {
      isInLine = token === '--' && depth === 0;
    }
    return wasInComment || isInLine || depth > 0 ? ' '.repeat(token.length) : token;
  });
}

/** Puts spaces in the place of the user's own EXPLAIN, so that positions stay right. Comments stay, because they can be hints. @param {string} text */
export function withoutExplain(text) {
  const [typed = ''] = TYPED_EXPLAIN.exec(withoutComments(text)) ?? [];
  return typed.replace(/./gs, (unit, index) => (/\s/.test(unit) ? text[index] : ' ')) + text.slice(typed.length);
}

/** Whether PostgreSQL has refused a text because it has several statements. @param {Partial<SqlError> | undefined} error */
export const hasSeveralStatements = (error) => error?.code === '42601' && error.routine === 'exec_parse_message';

const BEGINS_WITH_PLAN = /^\s*(?:\(|(?:select|with|values|table|insert|update|delete|merge|execute|declare|refresh)\b)/i;

/**
 * Whether a syntax error may only mean that EXPLAIN does not take this kind of statement.
 *
 * @param {string} text
 * @param {SqlError} error
 */
export const mayHaveNoPlan = (text, error) =>
  error.code === '42601' && !hasSeveralStatements(error) && !BEGINS_WITH_PLAN.test(withoutComments(withoutExplain(text)));

/** Whether the mode `read` has refused a statement because it changes something. @param {SqlError | null | undefined} error */
export const wouldChange = (error) => error?.code === '25006';

/**
 * @param {string} path of the database
 * @param {string} text
 * @param {PlanMode} mode
 * @param {AbortSignal} [signal]
 * @returns {Promise<{plans?: unknown[], error?: SqlError}>} the error's position is one in the text
 */
export async function requestPlan(path, text, mode, signal) {
  const { explain, query, readOnly } = MODES[mode];
  const queries = [{ query: explain + withoutExplain(text) }, { query: 'ROLLBACK' }];
  const found = await runSql(`${path}/sql${query}`, { queries, read_only: readOnly }, signal);
  return found.code
    ? { error: { ...found, position: found.position && String(Number(found.position) - explain.length) } }
    : { plans: found.results[0].rows[0]['QUERY PLAN'] };
}
