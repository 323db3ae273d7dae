// Rounds and cuts a value as the type of its column would in silence, so that an import can show the result.

const NUMBER = /^(-?)(\d*)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

/** A date or a time as PostgreSQL writes it. */
export const ISO = /^\d{4,}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:[+-]\d\d(?::\d\d){0,2})?)?(?: BC)?$/;

const TIME = /^(?:(\d{4,}-\d\d-\d\d) )?(\d\d?:\d\d(?::\d\d)?)(?:\.(\d+))?([+-][\d:]+)?( BC)?$/;

export const isWhole = (/** @type {string} */ type) => /^(smallint|integer|bigint)$/.test(type);
const scaleOf = (/** @type {string} */ type) => (type === 'money' ? '2' : /^numeric\(\d+,(-?\d+)\)$/.exec(type)?.[1]);
const precisionOf = (/** @type {string} */ type) => Number(/\((\d)\)/.exec(type)?.[1] ?? 6);
const hasOffset = (/** @type {string} */ type) => type === 'timestamptz' || type.endsWith(' with time zone');

/**
 * @param {import('./values.js').Target} target
 * @returns {string} a pattern for usual cells that the column stores as they are written, which saves most of the work
 */
export function unchangedValues({ category, type, convention }) {
  if (category === 'D') {
    const time = ` \\d\\d:\\d\\d:\\d\\d(?:\\.\\d{0,${precisionOf(type)}}(?<=\\d))?${hasOffset(type) ? '(?:[+-]\\d\\d(?::\\d\\d)?)?' : ''}`;
    return `\\d{4}-\\d\\d-\\d\\d${type.startsWith('timestamp') ? `(?:${time})?` : ''}`;
  }
  if (category === 'N' && !type.includes(',-')) {
    const scale = isWhole(type) || convention !== 'point' ? 0 : Number(scaleOf(type) ?? 100);
    const length = { real: 6, 'double precision': 15 }[type] ?? 100;
    return `-?(?![\\d.]{${length + 1}})(?:0|[1-9]\\d*)${scale > 0 ? `(?:\\.\\d{1,${scale}})?` : ''}`;
  }
  // The empty class matches nothing.
  return category === 'B' ? '(?:t|f|true|false|TRUE|FALSE)' : type === 'uuid' ? '[\\da-f-]{36}' : '[]';
}

/** Returns a number as digits without zeros at their ends, times a power of ten. @param {string} number */
function partsOf(number) {
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = NUMBER.exec(number) ?? [];
  const all = (whole + fraction).replace(/^0+/, '');
  const digits = all.slice(0, [...all].findLastIndex((digit) => digit !== '0') + 1);
  return { sign, digits, power: digits ? Number(exponent) - fraction.length + all.length - digits.length : 0 };
}

/** Rounds half away from zero, as PostgreSQL does. @param {string} number @param {number} scale can be negative */
function toScale(number, scale) {
  const { sign, digits, power } = partsOf(number);
  if (!digits || power >= -scale) {
    return number;
  }
  const kept = digits.length + power + scale;
  const units = BigInt(digits.slice(0, Math.max(0, kept))) + BigInt(digits[kept] >= '5');
  const text = scale > 0 ? String(units).padStart(scale + 1, '0') : String(units * 10n ** BigInt(-scale));
  return (units > 0 ? sign : '') + (scale > 0 ? `${text.slice(0, -scale)}.${text.slice(-scale)}` : text);
}

/**
 * @param {string} number
 * @param {(value: number) => number} narrow gives the nearest value of the type
 * @param {boolean} isExport PostgreSQL writes a few values with more digits than they need, such as 9.999999999999999e+22
 */
function toFloat(number, narrow, isExport) {
  const value = narrow(Number(number));
  // PostgreSQL refuses what is too large or too small.
  if (value === 0 || !Number.isFinite(value) || (narrow === Number && String(value) === number)) {
    return number;
  }
  let length = 1;
  while (narrow(Number(value.toPrecision(length))) !== value) {
    length++;
  }
  const shortest = String(Number(value.toPrecision(length)));
  const { digits } = partsOf(number);
  const forms = isExport && digits.length <= 17 ? [shortest, value.toPrecision(digits.length)] : [shortest];
  return forms.some((form) => partsOf(form).digits === digits) ? number : shortest;
}

/** @param {string} number @param {string} type @param {boolean} isExport */
export function storedNumber(number, type, isExport) {
  const plain = number.replace(/^\+/, '').replace(/^(-?)0+(?=\d)/, '$1');
  if (type === 'real' || type === 'double precision') {
    return toFloat(plain, type === 'real' ? Math.fround : Number, isExport);
  }
  const scale = scaleOf(type);
  return isWhole(type) ? plain.replace(/\.0+$/, '') : scale ? toScale(plain, Number(scale)) : plain;
}

/** @param {string} day empty for a time alone @param {string} time @returns {string[]} both of them, one second later */
function nextSecond(day, time) {
  const next = new Date(Date.parse(`${day || '2000-01-01'}T${time.padStart(8, '0')}Z`) + 1000);
  const [, nextDay, nextTime] = /^\+?0*(\d{4,}-\d\d-\d\d)T(.{8})/.exec(next.toJSON() ?? '') ?? ['', day, time];
  return day ? [nextDay, nextTime] : ['', nextTime === '00:00:00' ? '24:00:00' : nextTime];
}

/** A date has no time, a time has no day, and only some types have an offset. @param {string} date @param {string} type */
export function storedDate(date, type) {
  if (type === 'date') {
    return ISO.test(date) ? date.replace(/ \d\S*/, '') : date;
  }
  const [, written = '', clock, fraction = '', offset = '', era = ''] = TIME.exec(date) ?? [];
  if (!clock || (fraction && clock.length < 7)) {
    return date;
  }
  const [carry, digits] = toScale(`0.${fraction || '0'}`, precisionOf(type)).split('.');
  const dayOfType = type.startsWith('timestamp') ? written : '';
  // The calendar of JavaScript has no era, so such a value is cut instead.
  const [day, time] = carry === '1' && !era ? nextSecond(dayOfType, clock) : [dayOfType, clock];
  return `${day && `${day} `}${time}${fraction && digits ? `.${digits}` : ''}${hasOffset(type) ? offset : ''}${day && era}`;
}

/** PostgreSQL refuses a text that is too long, unless only spaces are too many. @param {string} text @param {string} type */
export function storedText(text, type) {
  const length = text.endsWith(' ') && Number(/^character(?: varying)?\((\d+)\)$/.exec(type)?.[1]);
  const letters = length ? [...text] : [];
  return length && letters.slice(length).every((letter) => letter === ' ') ? letters.slice(0, length).join('') : text;
}
