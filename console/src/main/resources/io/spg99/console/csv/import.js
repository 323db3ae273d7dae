// The dialog that imports a CSV file into a table, or into a new one.

import { html, nothing } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { count, size } from '../ui/format.js';
import { load } from '../ui/later.js';
import { ask, attempt, byKey, say, valueOf as typedValue } from '../ui/ui.js';
import { t } from '../ui/words.js';
import { FIRST_YEAR } from './dates.js';
import { saveFile } from './export.js';
import { ImportJob, MAX_FILE_BYTES, SKIP, TYPES } from './import-job.js';
import { misfitsView } from './misfits-view.js';
import { DELIMITERS } from './spreadsheet.js';
import { listChanges, MAX_CHANGES } from './upload.js';

/** @typedef {import('./upload.js').Survey} Survey */

await load('script', { src: '/console/lib/papaparse/papaparse.min.js' });

const ENCODINGS = ['utf-8', 'windows-1252', 'windows-1251', 'utf-16le', 'utf-16be'];

/** The conventions for each category of types. @type {Record<string, string[]>} */
const CONVENTIONS = { N: ['point', 'comma'], D: ['dmy', 'mdy', 'ymd'] };

/** A list of changed values is open if it is this short. */
const FEW_CHANGES = 5;

/** Quotes show the spaces around a value, and an empty one. @param {string | null} value */
function valueText(value) {
  const text = value !== null && value.length > 80 ? `${value.slice(0, 80)}…` : value;
  return text === null ? 'NULL' : /^$|^\s|\s$/.test(text) ? `"${text}"` : text;
}

/** @param {ImportJob} job @param {string[]} schemas */
function jobView(job, schemas) {
  const choose = (/** @type {Event} */ event) => job.open(/** @type {HTMLInputElement} */ (event.target).files?.[0]);
  const question = job.found && job.question(job.found);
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
    ${job.sheet.encoding ? optionsView(job, schemas) : nothing} ${misfits}
    ${job.problem ? html`<p class="problem" role="alert">${job.problem}</p>` : nothing}
    ${question ? html`<p class="csv-question" role="status">${question}</p>` : nothing}
    ${job.found ? html`${columnsView(job, job.found)} ${changesView(job, job.found)}` : job.isReading ? html`<p role="status">${t('csv_reading')}</p>` : nothing}`;
}

/** An empty value is a question, which the user must answer before the form is sent. @param {string} value @param {string[][]} options values with their texts */
function choicesView(value, options) {
  const all = value ? options : [['', t('csv_choose')], ...options];
  return all.map(([option, text]) => html`<option value=${option} .selected=${live(option === value)}>${text}</option>`);
}

/** @param {string} name @param {string} label @param {string} value @param {string[][]} options @param {(value: string) => void} set */
function selectView(name, label, value, options, set) {
  const onInput = (/** @type {Event} */ event) => set(typedValue(event));
  return html`<label>${label}<select name=${name} required @input=${onInput}>${choicesView(value, options)}</select></label>`;
}

/** @param {string} name @param {string[]} values */
const withTexts = (name, values) => values.map((value) => [value, t(`csv_${name}_${value.replace('-', '_')}`)]);

/** The choices that only some files need. @param {ImportJob} job @param {Survey} found */
function rareOptionsView(job, found) {
  const { firstYear, apostrophes, blank } = job.options(found);
  const hasShortYears = job.targets(found).some((target, i) => target?.category === 'D' && found.columns[i].hasShortYears);
  const centuries = [new Date().getFullYear() - 99, FIRST_YEAR, 2000].map((first) => [String(first), `${first}–${first + 99}`]);
  const blankLabel = t('csv_blank', { count: count(found.blank.count), line: found.blank.firstLine });
  const removals = withTexts('apostrophes', ['remove', 'keep']);
  return [
    hasShortYears && selectView('years', t('csv_years'), String(firstYear), centuries, (one) => job.choose({ firstYear: Number(one) })),
    found.hasApostrophes && selectView('apostrophes', t('csv_apostrophes'), apostrophes, removals, (one) => job.choose({ apostrophes: one })),
    found.blank.count > 0 && selectView('blank', blankLabel, blank, withTexts('blank', ['keep', 'leave']), (one) => job.choose({ blank: one })),
  ].map((view) => view || nothing);
}

/** @param {ImportJob} job @param {string[]} schemas */
function optionsView(job, schemas) {
  const { encoding, delimiter, first, headerLine, doubt } = job.sheet;
  const delimiters = [...new Set([...DELIMITERS, delimiter])].map((one) => [one, one.replace('\t', t('csv_tab'))]);
  const headers = [['0', t('csv_no_header')], ...first.map(({ line, cells }) => [String(line), `${line}: ${valueText(cells.join(delimiter))}`])];
  const setName = (/** @type {Event} */ event) => Object.assign(job, { tableName: typedValue(event) });
  const newTable = () =>
    html`<label>${t('schema')}<select name="schema">${schemas.map((one) => html`<option value=${one} ?selected=${one === 'public'}>${one}</option>`)}</select></label>
      <label>${t('csv_new_table')}<input name="table" required autocomplete="off" spellcheck="false" .value=${job.tableName} @input=${setName} /></label>`;
  return html`<div class="options">
    ${selectView('encoding', t('csv_encoding'), encoding, withTexts('encoding', ENCODINGS), (one) => job.read(() => job.sheetWith({ encoding: one, delimiter: '' })))}
    ${selectView('delimiter', t('csv_delimiter'), doubt === 'delimiter' ? '' : delimiter, delimiters, (one) => job.read(() => job.sheetWith({ delimiter: one })))}
    ${first.length > 0 ? selectView('header', t('csv_header'), doubt === 'header' ? '' : String(headerLine), headers, (one) => job.setHeaderLine(Number(one))) : nothing}
    ${job.found ? rareOptionsView(job, job.found) : nothing} ${job.table ? nothing : newTable()}
  </div>`;
}

/** @param {ImportJob} job @param {import('./column-survey.js').ColumnSurvey} column @param {number} i @param {import('./values.js').Target} target */
function conventionView(job, column, i, { category, convention }) {
  const { unclear } = column.formAs(category);
  // A year of two digits may also come first.
  if (!unclear && !(category === 'D' && column.hasShortYears)) {
    return nothing;
  }
  const label = t(category === 'N' ? 'csv_number' : 'csv_date', { value: valueText(unclear?.value ?? column.example) });
  const options = withTexts('form', CONVENTIONS[category]);
  return selectView(`form-${i}`, label, convention || (unclear ? '' : 'dmy'), options, (one) => job.conventions.set(`${i}${category}`, one) && job.repair());
}

/** @param {ImportJob} job @param {Survey} found */
function columnsView(job, found) {
  const [choices, targets, names] = [job.choices(found), job.targets(found), job.table ? [] : job.newNames(found)];
  const { all, leftOut } = job.counts(found);
  const counts = t(leftOut > 0 ? 'csv_rows_without' : 'csv_rows', { count: count(all), leftOut: count(leftOut) });
  const own = job.table?.columns.flatMap((column, i) => (column.isGenerated ? [] : [[String(i), `${column.name} (${column.type})`]]));
  const options = [...(own ?? Object.keys(TYPES).map((type) => [type, type])), [SKIP, t('csv_skip')]];
  const headings = [t('csv_column'), t('csv_example'), t('csv_target'), ...(own ? [] : [t('type')])];
  /** @param {number} i */
  const nameView = (i) =>
    html`<td><input name="name-${i}" aria-label="${t('csv_target')}: ${job.nameOf(i)}" required autocomplete="off" spellcheck="false" .value=${live(names[i])}
      ?disabled=${choices[i] === SKIP} @input=${(/** @type {Event} */ event) => job.renamed.set(i, typedValue(event))} /></td>`;
  /** @param {import('./column-survey.js').ColumnSurvey} column @param {number} i */
  const rowView = (column, i) => {
    const change = job.prepared?.changes[i].first.get(column.example);
    const note = change ? t('csv_read_as', { value: valueText(change.value) }) : column.isInDoubt && choices[i] === 'text' ? t('csv_doubt') : '';
    const warning = choices[i] === 'bigint' ? html`<small>${t('csv_whole')}</small>` : nothing;
    const pick = (/** @type {Event} */ event) => job.pick(i, typedValue(event));
    return html`<tr>
      <th scope="row">${job.nameOf(i).slice(0, 200)}</th>
      <td><code>${column.example.slice(0, 80)}</code>${note ? html`<small>${note}</small>` : nothing}${targets[i] ? conventionView(job, column, i, targets[i]) : nothing}</td>
      ${own ? nothing : nameView(i)}
      <td><select required aria-label="${headings.at(-1)}: ${job.nameOf(i)}" @input=${pick}>${choicesView(choices[i], options)}</select>${warning}</td>
    </tr>`;
  };
  return html`<table class="mapping">
    <caption><span role="status">${job.isReading ? t('csv_reading') : counts}</span></caption>
    <thead><tr>${headings.map((heading) => html`<th scope="col">${heading}</th>`)}</tr></thead>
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
