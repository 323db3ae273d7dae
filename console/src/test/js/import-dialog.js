// Does what the user of the CSV dialog does, without a page and without a database.

import Papa from 'papaparse';

// What the modules need of a browser.
globalThis.Papa = Papa;
globalThis.window = {};
globalThis.document = Object.assign(new EventTarget(), { createTreeWalker: () => ({}) });
Object.defineProperty(globalThis, 'localStorage', { value: { getItem: () => 'en' } });

const { ImportJob, TYPES } = await import('./csv/import-job.js');

/** @param {Record<string, string>} types by the name of the column */
export function tableOf(types) {
  const columns = Object.entries(types).map(([name, type]) => ({ name, type, baseType: type, category: TYPES[type] ?? 'E', isNullable: true }));
  return { schema: 'public', name: 'item', columns };
}

/**
 * @param {string | Buffer} content of the file
 * @param {object} [user] the table, and the answers; forms has the conventions by the column, and actions those for the misfits
 */
export async function read(content, { table, encoding, delimiter, header, forms = {}, actions = [], ...options } = {}) {
  const job = new ImportJob('', table);
  const steps = [
    () => job.open(new File([content], 'file.csv')),
    () => encoding && job.read(() => job.sheetWith({ encoding, delimiter: '' })),
    () => delimiter && job.read(() => job.sheetWith({ delimiter })),
    () => header !== undefined && job.setHeaderLine(header),
    ...actions.map((action, i) => () => job.actions.set(job.misfits()[i].id, action) && job.repair()),
    ...Object.keys(forms).map((i) => () => job.conventions.set(`${i}${job.targets(job.found)[i].category}`, forms[i]) && job.repair()),
    () => Object.keys(options).length > 0 && job.choose(options),
  ];
  for (const step of steps) {
    step();
    await job.reading;
  }
  const { found, prepared } = job;
  return {
    job,
    message: job.problem || job.question(found),
    names: found && job.targets(found).flatMap((target) => target?.name ?? []),
    types: found && job.choices(found).join(' '),
    rows: await prepared?.rows.text(),
  };
}
