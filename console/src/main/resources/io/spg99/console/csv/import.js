// The dialog that imports a CSV file into a table, or into a new one.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { count, size } from '../ui/format.js';
import { ask, attempt, byKey, say, valueOf as typedValue } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { FIRST_YEAR } from './dates.js';
import { saveFile } from './export.js';
import { ImportJob, MAX_FILE_BYTES, SKIP, TYPES } from './import-job.js';
import { misfitsView } from './misfits-view.js';
import { DELIMITERS, ENCODINGS } from './spreadsheet.js';
import { listChanges, MAX_CHANGES } from './upload.js';

/** @typedef {import('./upload.js').Survey} Survey */

/** A list of changed values is open if it is this short. */
const FEW_CHANGES = 5;

/** Quotes show the spaces around a value, and an empty one. @param {string | null} value */
function valueText(value) {
  const text = value !== null && value.length > 80 ? `${value.slice(0, 80)}…` : value;
  return text === null ? 'NULL' : /^$|^\s|\s$/.test(text) ? `"${text}"` : text;
}

/** @param {ImportJob} job @param {string[]} schemas */
function jobView(job, schemas) {
  const choose = (/** @type {Event} */ event) => job.read(() => job.open(/** @type {HTMLInputElement} */ (event.target).files?.[0]));
  const misfits = misfitsView(job.misfits(), {
    actions: job.actions,
    isNewTable: !job.table,
    delimiter: job.sheet.delimiter,
    nameOf: (i) => job.nameOf(i),
    onChange: () => job.repair(),
  });
  return html`<label
      >${t('csv_file')}<input type="file" name="file" accept=".csv,.tsv,.txt,text/csv" required @change=${choose} />
      <small>${t('csv_hint', { limit: size(MAX_FILE_BYTES) })}</small></label
    >
    ${job.encoding ? optionsView(job, schemas) : nothing} ${misfits}
    ${job.problem ? html`<p class="problem" role="alert">${job.problem}</p>` : nothing}
    ${job.found ? html`${columnsView(job, job.found)} ${changesView(job, job.found)}` : job.isReading ? html`<p role="status">${t('csv_reading')}</p>` : nothing}`;
}

/**
 * @param {string} name
 * @param {string} value
 * @param {string[][]} options each a value and its text
 * @param {(value: string) => void} set
 * @param {Record<string, unknown>} [parts] of its label
 */
function selectView(name, value, options, set, parts) {
  return html`<label
    >${t(`csv_${name}`, parts)}<select name=${name} @input=${(/** @type {Event} */ event) => set(typedValue(event))}>
      ${options.map(([option, text]) => html`<option value=${option} .selected=${live(option === value)}>${text}</option>`)}
    </select></label
  >`;
}

/** The choices that only some files need. @param {ImportJob} job @param {Survey} found */
function rareOptionsView(job, found) {
  const { firstYear, removesApostrophes, keepsBlankRows } = job.conventions(found);
  const hasShortYears = job.targets().some((target, i) => target?.category === 'D' && found.columns[i].hasShortYears);
  const centuries = [new Date().getFullYear() - 99, FIRST_YEAR, 2000].map((first) => [String(first), `${first}–${first + 99}`]);
  const options = (/** @type {string} */ name, /** @type {string[]} */ ...values) => values.map((value) => [value, t(`csv_${name}_${value}`)]);
  const apostrophes = () =>
    selectView('apostrophes', removesApostrophes ? 'remove' : 'keep', options('apostrophes', 'remove', 'keep'), (one) => job.choose({ apostrophes: one }));
  const blank = () =>
    selectView('blank', keepsBlankRows ? 'keep' : 'leave', options('blank', 'keep', 'leave'), (one) => job.choose({ blank: one }), {
      count: count(found.blank.count),
      line: found.blank.firstLine,
    });
  return html`${hasShortYears ? selectView('years', String(firstYear), centuries, (one) => job.choose({ firstYear: Number(one) })) : nothing}
  ${found.hasApostrophes ? apostrophes() : nothing} ${found.blank.count > 0 ? blank() : nothing}`;
}

/** @param {ImportJob} job @param {string[]} schemas */
function optionsView(job, schemas) {
  const { number, date } = job.found ? job.conventions(job.found) : job.chosen;
  const encodings = ENCODINGS.map((one) => [one, one]);
  const delimiters = [...new Set([...DELIMITERS, job.sheet.delimiter])].map((one) => [one, one === '\t' ? t('csv_tab') : one]);
  const numbers = Object.entries({ '': t('csv_as_found'), point: '1,234.5', comma: '1 234,5' });
  const dates = Object.entries({ '': t('csv_as_found'), dmy: t('csv_dmy'), mdy: t('csv_mdy'), ymd: t('csv_ymd') });
  const setHeader = (/** @type {Event} */ event) => job.read(() => job.setHeaderLine(Number(typedValue(event))));
  const setName = (/** @type {Event} */ event) => {
    job.tableName = typedValue(event);
  };
  const newTable = () =>
    html`<label>${t('schema')}<select name="schema">${schemas.map((one) => html`<option value=${one} ?selected=${one === 'public'}>${one}</option>`)}</select></label>
      <label>${t('csv_new_table')}<input name="table" required autocomplete="off" spellcheck="false" .value=${job.tableName} @input=${setName} /></label>`;
  return html`<div class="options">
    ${selectView('encoding', job.encoding, encodings, (one) => job.read(() => job.setEncoding(one)))}
    ${selectView('delimiter', job.sheet.delimiter, delimiters, (one) => job.read(() => job.setDelimiter(one)))}
    <label>${t('csv_header')}<input type="number" name="header" min="0" required .value=${String(job.sheet.headerLine)} @input=${setHeader} /></label>
    ${selectView('number', number, numbers, (one) => job.choose({ number: one }))} ${selectView('date', date, dates, (one) => job.choose({ date: one }))}
    ${job.found ? rareOptionsView(job, job.found) : nothing} ${job.table ? nothing : newTable()}
  </div>`;
}

/** @param {ImportJob} job @param {Survey} found */
function columnsView(job, found) {
  const choices = job.choices();
  const { all, leftOut } = job.counts(found);
  const counts = t(leftOut > 0 ? 'csv_rows_without' : 'csv_rows', { count: count(all), leftOut: count(leftOut) });
  const own = job.table?.columns.flatMap((column, i) => (column.isGenerated ? [] : [[String(i), `${column.name} (${column.type})`]]));
  const options = [...(own ? [['', t('csv_choose')], ...own] : Object.keys(TYPES).map((type) => [type, type])), [SKIP, t('csv_skip')]];
  const heading = t(job.table ? 'csv_target' : 'type');
  /** @param {import('./column-survey.js').ColumnSurvey} column @param {number} i */
  const rowView = ({ example, isInDoubt }, i) => {
    const change = job.prepared?.changes[i].first.get(example);
    const note = change ? t('csv_read_as', { value: valueText(change.value) }) : isInDoubt && choices[i] === 'text' ? t('csv_doubt') : '';
    return html`<tr>
      <th scope="row">${job.nameOf(i)}</th>
      <td><code>${example.slice(0, 80)}</code>${note ? html`<small>${note}</small>` : nothing}</td>
      <td>
        <select required aria-label="${heading}: ${job.nameOf(i)}" @input=${(/** @type {Event} */ event) => job.pick(i, typedValue(event))}>
          ${options.map(([value, text]) => html`<option value=${value} .selected=${live(value === choices[i])}>${text}</option>`)}
        </select>
      </td>
    </tr>`;
  };
  return html`<table class="mapping">
    <caption><span role="status">${job.isReading ? t('csv_reading') : counts}</span></caption>
    <thead><tr><th scope="col">${t('csv_column')}</th><th scope="col">${t('csv_example')}</th><th scope="col">${heading}</th></tr></thead>
    <tbody>${found.columns.map(rowView)}</tbody>
  </table>`;
}

/** @param {ImportJob} job @param {Survey} found */
function changesView(job, found) {
  const changed = job.prepared?.changes.flatMap((changes, column) => (changes.count > 0 ? [{ ...changes, column }] : [])) ?? [];
  if (changed.length === 0) {
    return nothing;
  }
  const headings = [t('csv_change_line'), t('column'), t('csv_change_written'), t('csv_change_stored')];
  const save = () => attempt(async () => saveFile(await listChanges(job.decisions(found), headings), 'changed-values.csv'));
  /** @param {(typeof changed)[0]} changes */
  const listView = ({ count: all, first, column }) =>
    html`<details ?open=${first.size <= FEW_CHANGES}>
      <summary>${t('csv_changes_of', { column: job.nameOf(column), count: count(all) })}</summary>
      <ul tabindex="0" aria-label=${job.nameOf(column)}>
        ${[...first].map(
          ([cell, { line, value }]) =>
            html`<li><small>${t('csv_at_line', { line })}</small> <code>${valueText(cell)}</code> → <code>${valueText(value)}</code></li>`,
        )}
        ${first.size === MAX_CHANGES ? html`<li><small>${t('csv_changes_cut', { count: MAX_CHANGES })}</small></li>` : nothing}
      </ul>
    </details>`;
  return html`<section class="csv-changes" aria-labelledby="changes-title">
    <h3 id="changes-title">${t('csv_changes')}</h3>
    ${byKey(changed, ({ column }) => column, listView)}
    <button type="button" class="quiet small" @click=${save}>${t('csv_changes_save')}</button>
  </section>`;
}

/**
 * @param {string} path of the database
 * @param {import('../api/types.js').Table | undefined} table undefined creates one
 * @param {string[]} schemas in which one can be created
 * @param {(table: {schema: string, name: string}) => void} then
 */
export function askToImport(path, table, schemas, then) {
  const job = new ImportJob(path, table);
  job.redraw = ask({
    title: table ? t('csv_import_into', table) : t('csv_import_new'),
    action: t('csv_import'),
    wide: true,
    stoppable: true,
    view: () => jobView(job, schemas),
    work: async (form, cancelled) => {
      const { schema, name, summary } = await job.send(String(form.get('schema')), cancelled);
      say(summary);
      then({ schema, name });
    },
  });
}
