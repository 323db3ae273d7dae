// The damaged objects on the Cluster page. Health names a database only by its ID, so this list needs a key.

import { html, nothing } from 'lit-html';
import { listView } from '../ui/ui.js';
import { t } from '../ui/words.js';

/** @typedef {{object: string, problem: string, effect: string, relations: string[]}} Damage */
/** @typedef {{tenant: string | null, database: string | null, damage: Damage[]}} Integrity */

/** @param {Integrity[]} reports */
export function damageView(reports) {
  const rows = reports.flatMap(({ tenant, database, damage }) =>
    damage.map(({ object, problem, effect, relations }) => [
      tenant ? `${tenant}/${database}` : t('system_database'),
      html`<code>${object}</code>`,
      html`<span lang="en">${problem}</span>`,
      [t(`effect_${effect}`), ...relations].join('; '),
    ]),
  );
  if (rows.length === 0) {
    return nothing;
  }
  return html`<h2>${t('damaged_objects')}</h2>
    <div class="damage">${listView(['damaged_database', 'damaged_object', 'damage_problem', 'damage_effect'], rows)}</div>`;
}
