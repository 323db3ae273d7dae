// Lays out JSON for reading. It never parses a value, because JavaScript would round numbers and drop repeated keys.

/** The last string has no closing quote if the value was cut. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|\[\s*\]|\{\s*\}|[[\]{},:]|[^\s"[\]{},:]+/gs;

/** Deeper values are not indented further, so that the text grows only with the length of the value. */
const MAX_DEPTH = 20;

/**
 * @param {string} json
 * @returns {{text: string, kind: '' | 'name' | 'string' | 'literal'}[]} its parts, with one value on each line
 */
export function jsonParts(json) {
  const tokens = json.match(TOKEN) ?? [];
  let depth = 0;
  /** @param {number} change */
  const newLine = (change) => {
    depth = Math.max(0, depth + change);
    return `\n${'  '.repeat(Math.min(depth, MAX_DEPTH))}`;
  };
  return tokens.map((token, i) => {
    if (token.length === 1 && '[{]},:'.includes(token)) {
      const text = token === ':' ? ': ' : ']}'.includes(token) ? newLine(-1) + token : token + newLine(token === ',' ? 0 : 1);
      return { text, kind: '' };
    }
    return { text: token, kind: token[0] !== '"' ? 'literal' : tokens[i + 1] === ':' ? 'name' : 'string' };
  });
}

/** @param {string} json */
export function indented(json) {
  return jsonParts(json)
    .map(({ text }) => text)
    .join('');
}

/** @param {import('../api/types.js').Column} column @returns {string | undefined} "json" or "jsonb" */
export function jsonTypeOf({ plainType }) {
  return /^pg_catalog\."?(jsonb?)"?$/.exec(plainType)?.[1];
}
