// Reads a CSV file piece by piece. TextDecoder decodes it, and Papa Parse splits it.

/** @typedef {{line: number, cells: (string | null)[]}} CsvRecord  a cell is null if it is empty and has no quotes */
/** @typedef {{file: Blob, encoding: string, delimiter: string, newline: string, isPadded?: boolean}} Format  a padded file has a space after each delimiter */
/** @typedef {(text: string, line: number) => string} Shortcut  returns the whole records at the start of the text that need not be split */

export const DELIMITERS = ['\t', ';', '|', ','];

/** The page can draw itself after each piece. */
const PIECE_BYTES = 2 ** 18;

/** An exported row has up to 10 MiB, before its quotes are doubled. */
const MAX_RECORD_LENGTH = 21 * 2 ** 20;

/** A sheet has no more columns, not even empty ones. */
const MAX_CELLS = 16_384;

/** A byte order mark, and a first line that tells Excel the delimiter. */
const PREAMBLE = /^\ufeff?(?:"?sep=(.)"?[^\S\r\n]*(?:\r\n?|\n))?/i;

/** The library is a classic script, which import.js loads. */
const papa = () => /** @type {any} */ (globalThis).Papa;

/** What is wrong with a file, as the name of a text and its parts. */
export class FileProblem extends Error {
  /** @param {string} word @param {Record<string, unknown>} [parts] */
  constructor(word, parts = {}) {
    super(`${word} ${JSON.stringify(parts)}`);
    this.word = word;
    this.parts = parts;
  }
}

/** @param {string} text */
export const lineBreaks = (text) => text.match(/\r\n?|\n/g)?.length ?? 0;

/** @param {Blob} file @param {string} encoding @returns {(from: number, to: number) => Promise<string>} decodes one piece after the other */
function textOf(file, encoding) {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return async (from, to) => {
    try {
      return decoder.decode(await file.slice(from, to).arrayBuffer(), { stream: to < file.size });
    } catch (error) {
      throw new FileProblem(error instanceof TypeError ? 'csv_bad_encoding' : 'csv_unreadable');
    }
  };
}

/** @param {Blob} file @param {string} encoding @returns {Promise<Format & {head: string}>} the delimiter is empty if the library finds none */
export async function findFormat(file, encoding) {
  const head = await textOf(file, encoding)(0, PIECE_BYTES);
  const { meta, errors } = papa().parse(head, { preview: 1, skipEmptyLines: 'greedy', comments: '#', delimitersToGuess: DELIMITERS });
  const found = errors.some((/** @type {{type: string}} */ { type }) => type === 'Delimiter') ? '' : meta.delimiter;
  // A file can mix LF and CRLF, so both end at the LF.
  return { file, encoding, head, delimiter: PREAMBLE.exec(head)?.[1] ?? found, newline: meta.linebreak.at(-1) };
}

/**
 * The library does not say which cells had quotes. Only those can be an empty text, or end with a CR.
 *
 * @param {any[]} cells of a record, which this changes
 * @param {string} text
 * @param {number} at where the record begins in the text
 * @param {string} delimiter
 * @returns {number} how many lines the record has
 */
function markNulls(cells, text, at, delimiter) {
  let lines = 1;
  for (let i = 0; i < cells.length; i++) {
    const cell = cells[i];
    const isLast = i === cells.length - 1;
    if (text[at] === '"') {
      lines += lineBreaks(cell);
      const written = cell.includes('"') ? cell.replaceAll('"', '""') : cell;
      at = isLast ? at : text.indexOf(delimiter, at + written.length + 2) + delimiter.length;
    } else {
      cells[i] = (isLast && cell.endsWith('\r') ? cell.slice(0, -1) : cell) || null;
      at += cell.length + delimiter.length;
    }
  }
  return lines;
}

/**
 * @param {Format} format
 * @param {(record: CsvRecord) => void} take
 * @param {AbortSignal} [signal]
 * @param {Shortcut} [shortcut] is offered each piece but the first
 */
export async function readRecords({ file, encoding, delimiter, newline, isPadded }, take, signal, shortcut) {
  // The library knows a quote only as the first character of a cell.
  const padding = isPadded && new RegExp(`([${delimiter}\\r\\n]|^) *("[^"]*(?:""[^"]*)*"?)?`, 'g');
  const read = textOf(file, encoding);
  let [text, start, line] = ['', 0, 1];
  /** @param {{data: string[][], errors: unknown[], meta: {cursor: number}}} parsed */
  const step = ({ data: [cells], errors, meta }) => {
    if (errors.length > 0 || cells.length > MAX_CELLS) {
      throw errors.length > 0 ? new FileProblem('csv_bad_quote', { line }) : new FileProblem('csv_too_wide', { line, count: MAX_CELLS });
    }
    // The last line break begins no record.
    if (start < text.length) {
      const record = { line, cells };
      line += markNulls(cells, text, start, delimiter);
      take(record);
    }
    start = meta.cursor;
  };
  const parser = new (papa().Parser)({ delimiter, newline, step });
  for (let from = 0, to = PIECE_BYTES; from < file.size; from = to, to += Math.max(PIECE_BYTES, text.length)) {
    text += await read(from, to);
    signal?.throwIfAborted();
    const skipped = (from === 0 ? PREAMBLE.exec(text)?.[0] : shortcut?.(text, line)) ?? '';
    // DOS programs end a file with Ctrl-Z.
    const end = to >= file.size && text.endsWith('\x1a') ? -1 : undefined;
    [text, start, line] = [text.slice(skipped.length, end), 0, line + lineBreaks(skipped)];
    if (text.includes('\0')) {
      throw new FileProblem('csv_nul', { line: line + lineBreaks(text.slice(0, text.indexOf('\0'))) });
    }
    text = padding ? text.replace(padding, '$1$2') : text;
    parser.parse(text, 0, to < file.size);
    text = text.slice(start);
    if (text.length > MAX_RECORD_LENGTH) {
      throw new FileProblem('csv_too_long', { line });
    }
  }
}
