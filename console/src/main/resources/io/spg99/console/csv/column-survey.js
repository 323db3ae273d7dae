// Collects what the cells of one column show: its type, its conventions, and the values that do not fit. Its size does not grow with the file.

import { contentOf } from './cells.js';
import { hasShortYear } from './dates.js';

/** @typedef {import('./cells.js').Kind} Kind */
/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */

/** A column remembers this many different values that do not fit. It counts all further ones together. */
export const MAX_VALUES = 10;

/** The dialog names this many lines of a value. */
const MAX_LINES = 3;

/** A column is of another kind once this many values have had no room, and they outnumber those that fit. */
const HOPELESS = 1000;

/** What people and programs write where a value is missing, and the error values of spreadsheets. */
const PLACEHOLDER =
  /^(?:[-‐‑–—−_.?*#]+|#?n[/.]?[ad]\.?|#?н[/.]?д\.?|#[\p{L}\d/ ]+[!?]|err:\d+|\\N|[(<]?(?:null|none|blank|empty|na|пусто)[)>]?|nil|nan|nat|tb[ad]|unknown|missing|нет(?: данных)?|неизвестно)$/iu;

/** The lines in which a value occurs. */
class Occurrences {
  /** @param {string} value @param {CsvRecord} first */
  constructor(value, first) {
    this.value = value;
    this.first = first;
    this.count = 0;
    /** The first of them. @type {number[]} */
    this.lines = [];
    /** Is equal for two values that occur in the same lines. */
    this.hash = 0;
  }

  /** @param {number} line */
  add(line) {
    this.hash = (Math.imul(this.hash, 1_000_003) + line) | 0;
    if (++this.count <= MAX_LINES) {
      this.lines.push(line);
    }
  }
}

/** How well a column's cells fit one kind of value. */
class Fit {
  /** @param {Kind} kind @param {string[]} types */
  constructor(kind, types) {
    this.kind = kind;
    /** The types that hold all cells of this kind, the narrowest first. */
    this.types = types;
    this.fitting = 0;
    this.signs = { doubt: false, proof: false };
    this.misfits = 0;
    /** The cells of other kinds, by their text. @type {Map<string, Occurrences>} */
    this.values = new Map();
    /** Those for which the map had no room. @type {Occurrences | undefined} */
    this.others = undefined;
    this.isHopeless = false;
  }

  /** Whether its cells may as well be codes. */
  get isInDoubt() {
    return this.signs.doubt && !this.signs.proof;
  }

  /** @param {import('./cells.js').Content} content of a cell */
  addFitting({ types, sign }) {
    if (sign) {
      this.signs[sign] = true;
    }
    this.fitting++;
    if (!this.types.every((type) => types.includes(type))) {
      this.types = this.types.filter((type) => types.includes(type));
    }
  }

  /** @param {string} cell @param {CsvRecord} record */
  addMisfit(cell, record) {
    this.misfits++;
    let found = this.values.get(cell);
    if (!found && this.values.size < MAX_VALUES) {
      found = new Occurrences(cell, record);
      this.values.set(cell, found);
    } else if (!found) {
      this.others ??= new Occurrences(cell, record);
      found = this.others;
      this.isHopeless = found.count > Math.max(HOPELESS, this.fitting);
    }
    found.add(record.line);
  }

  /** Whether at least half of the cells fit. A placeholder such as n/a says nothing about its column, however often it occurs. */
  get isMajority() {
    const placeholders = [...this.values.values()].reduce((sum, { value, count }) => sum + (PLACEHOLDER.test(value) ? count : 0), 0);
    return !this.isHopeless && this.fitting > 0 && this.fitting >= this.misfits - placeholders;
  }
}

export class ColumnSurvey {
  constructor() {
    this.fits = [new Fit('number', ['bigint', 'numeric']), new Fit('date', ['date', 'timestamp', 'timestamptz']), new Fit('truth', ['boolean'])];
    /** The first cell that shows each convention, or has two readings. @type {Map<string, {line: number, value: string}>} */
    this.shown = new Map();
    this.currencies = new Set();
    /** An export has an empty text here, which only a column of text can hold. */
    this.hasEmptyText = false;
    this.hasShortYears = false;
    this.hasOnlyUuids = true;
    this.example = '';
    /** Of the previous cell. @type {import('./cells.js').Content | undefined} */
    this.content = undefined;
  }

  /** The kind that the column would have without its misfits; undefined for a column of text. */
  get kind() {
    return this.fits.find((fit) => fit.isMajority && !fit.isInDoubt && fit.types.length > 0)?.kind;
  }

  /** The type that a new table gets for this column. */
  get type() {
    const isText = this.hasEmptyText || this.isInDoubt || this.currencies.size > 1 || !this.example;
    return (!isText && (this.hasOnlyUuids ? 'uuid' : this.wholeFit?.types[0])) || 'text';
  }

  /** The kind that all cells fit. */
  get wholeFit() {
    return this.fits.find(({ fitting, misfits }) => fitting > 0 && misfits === 0);
  }

  /** A column with only f loses nothing as a boolean, which PostgreSQL writes as f. */
  get isInDoubt() {
    return this.wholeFit?.kind !== 'truth' && !!this.wholeFit?.isInDoubt;
  }

  /** Returns the convention that the cells show, if they agree, and the first cell with two readings. @param {string} category of the target */
  formAs(category) {
    const [kind, ...both] = { N: ['number', 'point', 'comma'], D: ['date', 'dmy', 'mdy'] }[category] ?? [''];
    const shown = both.filter((one) => this.shown.has(one));
    return { convention: shown.length === 1 ? shown[0] : '', unclear: this.shown.get(kind) };
  }

  /** @param {string} cell without spaces around it @param {CsvRecord} record that has the cell */
  add(cell, record) {
    this.hasOnlyUuids &&= !cell || /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(cell);
    if (!cell || (this.shown.size === 0 && this.fits.every(({ isHopeless }) => isHopeless))) {
      return;
    }
    this.example ||= cell;
    const content = this.content?.form?.test(cell) ? this.content : contentOf(cell);
    this.content = content;
    for (const fit of this.fits) {
      if (content.kind === fit.kind) {
        fit.addFitting(content);
      } else if (!fit.isHopeless) {
        fit.addMisfit(cell, record);
      }
    }
    if (content.shows && !this.shown.has(content.shows)) {
      this.shown.set(content.shows, { line: record.line, value: cell });
    }
    if (content.currency) {
      this.currencies.add(content.currency);
    }
    this.hasShortYears ||= !content.form && content.kind !== 'number' && !!content.sign && !/^\d{4}|^\d\d?\D\d\d?\D\d{4}/.test(cell) && hasShortYear(cell);
  }
}
