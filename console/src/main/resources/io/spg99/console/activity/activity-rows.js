// Merges events and the records of long operations into the rows of a list.

/** @typedef {import('../api/types.js').Happening} Happening */
/** @typedef {import('../api/types.js').Operation} Operation */
/** @typedef {{at: string, operation: Operation, requests: Happening[], first?: Happening}} RecordRow */
/** @typedef {{at: string, event: Happening} | RecordRow} Row */

/** How the server's reason for a change shows its cause. @type {Record<string, RegExp>} */
const CAUSES = {
  idle: /\bidle\b/i,
  autoscaler: /\bL(\d) to L(?!\1)\d.*\bautoscaler\b/i,
  resize: /\bL(\d) to L(?!\1)\d/,
  restore: /\brestored?\b|^(reset|recovery) to/i,
  expiry: /\bexpired\b/i,
  restart: /\ba restart was requested\b/,
};

/** The server's reasons that say no more than the Console's own text for the change. */
const ROUTINE = /^((timeline )?created|timeline restored|a client is waiting|(a \w+ was|deletion) requested|the writer (is configured.*|has stopped))$/;

/**
 * Returns the rows, newest first. A record replaces all events of its operation.
 *
 * @param {Happening[]} events newest first
 * @param {Operation[]} records newest first
 * @returns {Row[]}
 */
export function rowsOf(events, records) {
  /** @type {Map<string, RecordRow>} */
  const byId = new Map(records.map((operation) => [operation.id, { at: operation.started_at, operation, requests: [] }]));
  /** @type {Row[]} */
  const rows = [...byId.values()];
  for (const event of events) {
    const row = byId.get(event.operation_id ?? '');
    if (!row) {
      rows.push({ at: event.at, event });
    } else if (event.kind === 'operation') {
      row.requests.push(event);
    } else {
      row.first = event;
    }
  }
  return rows.sort((one, other) => Date.parse(other.at) - Date.parse(one.at));
}

/** Returns the first rows, and the running operations among the others. @param {Row[]} rows @param {number} count */
export function newest(rows, count) {
  return rows.filter((row, i) => i < count || isRunning(row));
}

/** Keeps the newest of a job's equal events, which would otherwise fill a short list. @param {Row[]} rows newest first */
export function withoutRepeatedJobEvents(rows) {
  const reasons = rows.map((row) => ('event' in row && row.event.kind === 'job' ? row.event.reason : undefined));
  return rows.filter((_, i) => !reasons[i] || reasons.indexOf(reasons[i]) === i);
}

/** Returns the newest failure or postponement that no later event has ended. @param {Happening[]} events of jobs, newest first */
export function openJobProblem(events) {
  /** A failure also has the ID, by which a deletion names the job. @param {Happening} event */
  const namesOf = ({ reason = '' }) => /^(job (?:\d+|".*")) has [^(]*(?:\((job \d+))?/.exec(reason)?.slice(1) ?? [];
  // Any later event shows that jobs can start again.
  return events.find((event, i) =>
    event.to === 'failed' ? !events.slice(0, i).some((later) => namesOf(event).includes(namesOf(later)[0] ?? '')) : event.to === 'postponed' && i === 0,
  );
}

/** @param {Row} row */
export function isRunning(row) {
  return 'operation' in row && row.operation.state === 'running';
}

/** @param {Happening} event */
export function causesOf({ reason = '' }) {
  // Quoted names are a client's own text.
  return Object.keys(CAUSES).filter((cause) => CAUSES[cause].test(reason.split(': role "')[0]));
}

/** @param {Happening} event */
export function hasRoutineReason({ reason = '' }) {
  return reason === '' || ROUTINE.test(reason);
}

/** Returns the names of the texts that could explain a change, the most exact first. @param {Happening} event */
export function reasonWords(event) {
  if (event.kind === 'storage') {
    return [`storage_${event.to}`];
  }
  if (event.kind === 'takeover') {
    return [causesOf(event).includes('restart') ? 'why_takeover_restart' : 'why_takeover'];
  }
  return [...causesOf(event).map((cause) => `why_${event.to}_${cause}`), `why_${event.from}_${event.to}`, `why_${event.to}`];
}
