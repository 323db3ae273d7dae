// The names of a new table and its columns.

/** PostgreSQL would cut a longer name. */
const MAX_BYTES = 63;

/** Every table has these columns. */
const SYSTEM_COLUMNS = ['tableoid', 'xmin', 'cmin', 'xmax', 'cmax', 'ctid'];

/** Cuts a name between two characters. @param {string} name @param {string} [ending] in ASCII */
export function shortened(name, ending = '') {
  return name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(MAX_BYTES - ending.length)).read).trimEnd() + ending;
}

/** @param {string[]} headers @returns {string[]} names that PostgreSQL accepts; a header that is one stays as it is */
export function proposeNames(headers) {
  const wanted = headers.map((header, i) => shortened(header.replace(/\p{Cc}+/gu, ' ').trim()) || `column_${i + 1}`);
  const taken = new Set([...SYSTEM_COLUMNS, ...wanted]);
  return wanted.map((name, i) => {
    let free = name;
    for (let number = 2; isTaken(wanted, i) && taken.has(free); number++) {
      free = shortened(name, `_${number}`);
    }
    taken.add(free);
    return free;
  });
}

/** Whether PostgreSQL or an earlier column has this name. @param {string[]} names @param {number} i */
export const isTaken = (names, i) => SYSTEM_COLUMNS.includes(names[i]) || names.indexOf(names[i]) < i;
