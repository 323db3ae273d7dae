// A text area reports every line break as LF. These functions keep the carriage returns of a value that is edited in one.

/** @param {string} value */
export const withLineFeeds = (value) => value.replace(/\r\n?/g, '\n');

/**
 * Applies one edit. The line breaks around it stay as they were, and new ones are CRLF if all others are.
 *
 * @param {string} value before the edit
 * @param {string} typed what the text area has now
 */
export function edited(value, typed) {
  if (!value.includes('\r')) {
    return typed;
  }
  const shown = withLineFeeds(value);
  const most = Math.min(shown.length, typed.length);
  let start = 0;
  let end = 0;
  while (start < most && shown[start] === typed[start]) {
    start++;
  }
  while (start + end < most && shown.at(-1 - end) === typed.at(-1 - end)) {
    end++;
  }
  const old = value.match(/\r\n|./gs) ?? [];
  const lineBreak = /\r(?!\n)|(?<!\r)\n/.test(value) ? '\n' : '\r\n';
  const added = typed.slice(start, typed.length - end).replaceAll('\n', lineBreak);
  const pieces = [...old.slice(0, start), added, ...old.slice(old.length - end)].filter(Boolean);
  // A lone CR and an LF that now follows it must stay two line breaks.
  return pieces.map((piece, i) => (piece === '\r' && pieces[i + 1]?.[0] === '\n' ? '\r\n' : piece)).join('');
}
