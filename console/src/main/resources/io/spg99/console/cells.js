// Turns numbers, dates and truth values, as spreadsheets write them, into text that PostgreSQL reads.

/**
 * The ways to read a cell, by convention: "point" and "comma" for a number, "dmy" and "mdy" for a date.
 *
 * @typedef {Record<string, string | undefined>} Readings
 */

/** @param {string} decimal @param {string} group */
function numberPattern(decimal, group) {
  return new RegExp(`^([+-]?)(\\d*|[1-9]\\d{0,2}(?:[${group}\\s'’]\\d{3})+)(?:[${decimal}](\\d+))?(e[+-]?\\d+)?$`, 'i');
}

const POINT = numberPattern('.', ',');
const COMMA = numberPattern(',', '.');
const YEAR_FIRST = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)((?:T|,? +)\d\d?:\d\d.*)?$/;
const YEAR_LAST = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)(,? +\d\d?:\d\d.*)?$/;

const TRUTH = new Map([
  ...['true', 'истина', 'да', 'wahr', 'vrai', 'verdadero'].map((word) => /** @type {const} */ ([word, 'true'])),
  ...['false', 'ложь', 'нет', 'falsch', 'faux', 'falso'].map((word) => /** @type {const} */ ([word, 'false'])),
]);

/** The digits stay text, so that no precision is lost. @param {string} cell @returns {Readings} */
export function numberReadings(cell) {
  const [point, comma] = [POINT, COMMA].map((pattern) => {
    const [, sign, whole, fraction, exponent = ''] = pattern.exec(cell.replace('\u2212', '-')) ?? [];
    return whole || fraction ? `${sign}${whole.replace(/\D/g, '')}${fraction ? `.${fraction}` : ''}${exponent}` : undefined;
  });
  return { point, comma };
}

/** @param {string} year @param {string} month @param {string} day @param {string} [time] */
function isoDate(year, month, day, time = '') {
  // Two digits are read as by PostgreSQL.
  const century = year.length > 2 ? '' : Number(year) < 70 ? '20' : '19';
  const date = `${century}${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`;
  const exists = Number(month) >= 1 && Number(month) <= 12 && Number(day) >= 1 && Number(day) <= 31;
  return exists ? date + time.replace(/^[T, ]+/, ' ') : undefined;
}

/** @param {string} cell @returns {Readings} */
export function dateReadings(cell) {
  const iso = YEAR_FIRST.exec(cell);
  if (iso) {
    const date = isoDate(iso[1], iso[2], iso[3], iso[4]);
    return { dmy: date, mdy: date };
  }
  const [, first, separator, second, year, time] = YEAR_LAST.exec(cell) ?? [];
  if (!year) {
    return {};
  }
  // No country writes the month first with dots.
  return { dmy: isoDate(year, second, first, time), mdy: separator === '.' ? undefined : isoDate(year, first, second, time) };
}

/** @param {string} cell @returns {string | undefined} */
export function truthOf(cell) {
  return TRUTH.get(cell.toLowerCase());
}

/** @param {Readings} readings @returns {string[]} the different values among them */
export function valuesOf(readings) {
  const [one, other] = Object.values(readings);
  return /** @type {string[]} */ ((one === other ? [one] : [one, other]).filter(Boolean));
}

/** Whether it is a number or a date, which a column name rarely is. @param {string | null} cell */
export function looksLikeData(cell) {
  return [numberReadings, dateReadings].some((read) => valuesOf(read(cell?.trim() ?? '')).length > 0);
}

/** What the cells of one column have shown so far. */
export class ColumnSurvey {
  constructor() {
    /** The types that all of them fit, the narrowest first. */
    this.types = new Set(['bigint', 'numeric', 'boolean', 'date', 'timestamp', 'timestamptz']);
    /** The conventions that were the only way to read some cell. @type {Set<string>} */
    this.conventions = new Set();
    this.hasComma = false;
    this.example = '';
  }

  /** The type that a new table gets for this column. */
  get type() {
    return (this.example && [...this.types][0]) || 'text';
  }

  /** @param {string} cell not empty */
  add(cell) {
    this.example ||= cell;
    this.hasComma ||= cell.includes(',');
    const isDigits = /^-?(0|[1-9]\d{0,17})$/.test(cell);
    const number = isDigits ? {} : numberReadings(cell);
    const date = isDigits ? {} : dateReadings(cell);
    this.note(number);
    this.note(date);
    const [moment = ''] = valuesOf(date);
    this.fits('bigint', isDigits);
    // A leading zero or plus belongs to a postal code or a phone number, and a number would lose it.
    this.fits('numeric', isDigits || (valuesOf(number).length > 0 && !/^(\+|-?0\d|\d+e\d)/i.test(cell)));
    this.fits('boolean', this.types.has('boolean') && truthOf(cell) !== undefined);
    this.fits('date', moment.length === 10);
    this.fits('timestamp', /^.{10}( [\d:.]+( ?[AP]M)?)?$/i.test(moment));
    this.fits('timestamptz', /^.{10} [\d:.]+ ?(Z|UTC|[+-][\d:]+)$/.test(moment));
  }

  /** @param {Readings} readings */
  note(readings) {
    const possible = Object.keys(readings).filter((convention) => readings[convention]);
    if (possible.length === 1) {
      this.conventions.add(possible[0]);
    }
  }

  /** @param {string} type @param {boolean} doesFit */
  fits(type, doesFit) {
    if (!doesFit) {
      this.types.delete(type);
    }
  }
}
