// Collects what the cells of one column show: its type, its conventions, and the values that do not fit. Its size does not grow with the file.

import { contentOf } from './cells.js';
import { hasShortYear } from './dates.js';

/** @typedef {import('./cells.js').Kind} Kind */
/** @typedef {import('./spreadsheet.js').CsvRecord} CsvRecord */

/** A column remembers this many different values that do not fit. It counts all further ones together. */
export const MAX_VALUES = 10;

/** The dialog names this many lines of a value. */
const MAX_LINES = 3;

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
  /** @param {string[]} types */
  constructor(types) {
    /** The types that hold all cells of this kind, the narrowest first. */
    this.types = types;
    this.fitting = 0;
    this.signs = { doubt: false, proof: false };
    this.misfits = 0;
    /** The cells of other kinds, by their text. @type {Map<string, Occurrences>} */
    this.values = new Map();
    /** Those for which the map had no room. @type {Occurrences | undefined} */
    this.others = undefined;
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
    }
    found.add(record.line);
  }

  /** Whether at least half of the cells fit. A placeholder such as n/a says nothing about its column, however often it occurs. */
  get isMajority() {
    const placeholders = [...this.values.values()].reduce((sum, { value, count }) => sum + (PLACEHOLDER.test(value) ? count : 0), 0);
    return this.fitting > 0 && this.fitting >= this.misfits - placeholders;
  }
}

/** @type {Kind[]} */
const KINDS = ['number', 'date', 'truth'];

export class ColumnSurvey {
  constructor() {
    /** @type {Record<Kind, Fit>} */
    this.fits = { number: new Fit(['bigint', 'numeric']), date: new Fit(['date', 'timestamp', 'timestamptz']), truth: new Fit(['boolean']) };
    /** The conventions that were the only way to read some cell. @type {Set<string>} */
    this.conventions = new Set();
    this.hasComma = false;
    /** An export has an empty text here, which only a column of text can hold. */
    this.hasEmptyText = false;
    this.hasShortYears = false;
    this.example = '';
  }

  /** The kind that the column would have without its misfits; undefined for a column of text. */
  get kind() {
    return KINDS.find((kind) => this.fits[kind].isMajority && !this.fits[kind].isInDoubt && this.fits[kind].types.length > 0);
  }

  /** The type that a new table gets for this column. */
  get type() {
    return (!this.hasEmptyText && !this.isInDoubt && this.wholeFit?.types[0]) || 'text';
  }

  /** The kind that all cells fit. */
  get wholeFit() {
    return Object.values(this.fits).find(({ fitting, misfits }) => fitting > 0 && misfits === 0);
  }

  get isInDoubt() {
    return this.wholeFit?.isInDoubt ?? false;
  }

  /** @param {string} cell without spaces around it @param {CsvRecord} record that has the cell */
  add(cell, record) {
    if (!cell) {
      return;
    }
    this.example ||= cell;
    const content = contentOf(cell);
    this.hasComma ||= content.kind === 'number' && cell.includes(',');
    for (const kind of KINDS) {
      if (content.kind === kind) {
        this.fits[kind].addFitting(content);
      } else {
        this.fits[kind].addMisfit(cell, record);
      }
    }
    const { point, comma, dmy, mdy } = content.readings;
    if (!point !== !comma || !dmy !== !mdy) {
      this.conventions.add(point ? 'point' : comma ? 'comma' : dmy ? 'dmy' : 'mdy');
    }
    this.hasShortYears ||= !!(dmy ?? mdy) && !/^\d{4}/.test(cell) && hasShortYear(cell);
  }
}
