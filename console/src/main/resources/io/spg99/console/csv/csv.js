// A result as CSV that is safe to open in a spreadsheet.

/** PostgreSQL's types of numbers: int8, int2, int4, oid, float4, float8, money, numeric. */
export const NUMBERS = [20, 21, 23, 26, 700, 701, 790, 1700];

/** What a spreadsheet may evaluate as a formula. Some skip white space first. Apostrophes in front get one more, so that an import can remove one. */
const FORMULA = /^'*(\s*[=+\-@]|[\t\r])/;

/** In many languages a spreadsheet also splits at semicolons or tabs. COPY ends at a backslash with a dot. */
const NEEDS_QUOTES = /[",;\t\r\n]|^(\\\.)?$/;

/** @param {string | null} text */
export function withQuotes(text) {
  return text === null ? '' : NEEDS_QUOTES.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Removes the apostrophe that an export has added. @param {string} cell */
export function withoutApostrophe(cell) {
  return cell[0] === "'" && FORMULA.test(cell) ? cell.slice(1) : cell;
}

/**
 * @param {string | null} value
 * @param {boolean} isNumeric whether its column has a type of numbers
 */
export function field(value, isNumeric) {
  if (value === null) {
    return '';
  }
  // The digit excludes -Infinity, which is a formula to a spreadsheet.
  const isNumber = isNumeric && /\d/.test(value);
  return withQuotes(!isNumber && FORMULA.test(value) ? `'${value}` : value);
}

/**
 * Follows RFC 4180. NULL is an empty field, and an empty text is "". An apostrophe keeps text from being a formula.
 *
 * @param {Pick<import('../api/types.js').SqlResult, 'fields' | 'rows'>} result
 */
export function csv({ fields, rows }) {
  const numeric = fields.map(({ dataTypeID }) => NUMBERS.includes(dataTypeID));
  const header = fields.map(({ name }) => field(name, false));
  const lines = [header, ...rows.map((row) => row.map((value, i) => field(value, numeric[i])))];
  return lines.map((line) => `${line.join(',')}\r\n`).join('');
}
