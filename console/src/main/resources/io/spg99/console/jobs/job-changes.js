// Creates, edits, pauses, resumes and deletes scheduled jobs, with the functions of pg_cron.

import { html, nothing } from 'lit-html';
import { administer } from '../data/session.js';
import { ownStatement } from '../data/statements.js';
import { unlessLeft } from '../ui/confirming.js';
import { ask, Refusal, say } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** Only the extension's owner may change the jobs of other roles. */
const BECOME_OWNER = `SELECT set_config('role', pg_get_userbyid(extowner), true) FROM pg_extension WHERE extname = 'pg_cron' AND pg_has_role(extowner, 'SET')`;

const IS_TAKEN = 'SELECT jobid FROM cron.job WHERE jobname = $1::text AND username = current_user';

/** @param {string} query @param {(string | null)[]} [params] */
const statement = (query, params) => ({ query: ownStatement(query), params });

/** @param {string} path of the database @param {number} id @param {boolean} active */
export function setActive(path, id, active) {
  return administer(path, [statement(BECOME_OWNER), statement('SELECT cron.alter_job($1::bigint, active := $2::boolean)', [String(id), String(active)])]);
}

/** @param {string} path of the database @param {{id: number, name: string}} job */
export function askToUnschedule(path, job) {
  ask({
    title: t('job_delete_title', job),
    action: t('delete'),
    dangerous: true,
    view: () => html`<p>${t('job_delete_hint')}</p>`,
    work: async () => {
      await administer(path, [statement(BECOME_OWNER), statement('SELECT cron.unschedule($1::bigint)', [String(job.id)])]);
      say(t('job_deleted', job));
    },
  });
}

/** @param {string} zone @param {string} schedule @param {string} command @param {string} rights says with which the command runs */
function fieldsView(zone, schedule, command, rights) {
  return html`<label
      >${t('job_schedule')}<input name="schedule" required value=${schedule} autocomplete="off" spellcheck="false" />
      <small>${t('job_schedule_hint', { zone })}</small></label
    >
    <label>${t('job_command')}<textarea name="command" required spellcheck="false" .value=${command}></textarea><small>${rights}</small></label>`;
}

/** @param {string} path of the database @param {{id: number, name: string, role: string}} job @param {string} zone */
export async function askToEdit(path, job, zone) {
  const id = String(job.id);
  // The list may be old, or have only the beginning of a long command.
  const [row] = await unlessLeft(
    administer(path, [statement(BECOME_OWNER), statement('SELECT schedule, command FROM cron.job WHERE jobid = $1::bigint', [id])]),
  );
  if (!row) {
    throw new Refusal(t('job_deleted', job));
  }
  const [schedule, command] = row.map(String);
  ask({
    title: t('job_edit_title', job),
    action: t('save'),
    view: () => fieldsView(zone, schedule, command, t('job_runs_as', job)),
    work: async (form) => {
      // NULL keeps a value. A field turns every line end into a line feed.
      const changed = Object.entries({ schedule, command }).map(([field, before]) => {
        const typed = String(form.get(field));
        return typed === before.replace(/\r\n?/g, '\n') ? null : typed;
      });
      if (changed.some(Boolean)) {
        await administer(path, [statement(BECOME_OWNER), statement('SELECT cron.alter_job($1::bigint, $2::text, $3::text)', [id, ...changed])]);
        say(t('saved'));
      }
    },
  });
}

/** @param {string} path of the database @param {{installed: boolean, time_zone: string}} cron */
export function askToSchedule(path, { installed, time_zone: zone }) {
  ask({
    title: t('job_create'),
    action: t('create'),
    view: () => html`<label>${t('name')}<input name="name" required autofocus maxlength="63" autocomplete="off" spellcheck="false" /></label>
      ${fieldsView(zone, '0 3 * * *', '', t('job_command_hint'))}
      ${installed ? nothing : html`<p>${t('job_installs')}</p>`}`,
    work: async (form) => {
      const [name, schedule, command] = ['name', 'schedule', 'command'].map((field) => String(form.get(field)));
      // cron.schedule would replace a job of the same name.
      if (installed && (await administer(path, [statement(IS_TAKEN, [name])])).length > 0) {
        throw new Refusal(t('job_name_taken', { name }));
      }
      const install = installed ? [] : [statement('CREATE EXTENSION pg_cron')];
      await administer(path, [...install, statement('SELECT cron.schedule($1::text, $2::text, $3::text)', [name, schedule, command])]);
      say(t('job_created', { name }));
    },
  });
}
