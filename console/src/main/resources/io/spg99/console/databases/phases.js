// Shows a change of a database's profile, step by step.

import { html, nothing } from 'lit-html';
import { t } from '../ui/words.js';
import '../activity/words-activity.js';

/** The way from one profile to another, in order. */
const PHASES = ['PREPARING', 'FREEZING', 'DRAINING', 'STOPPING_OLD', 'STARTING_NEW', 'SWITCHING', 'COOLDOWN'];

/** @param {import('../api/types.js').Database} database */
export function phasesView(database) {
  if (database.scale_state === 'FAILED') {
    return html`<p class="problem">${t('p_FAILED')} ${database.scale_failure_reason}</p>`;
  }
  const now = PHASES.indexOf(database.scale_state);
  if (now < 0) {
    return nothing;
  }
  return html`<div class="phases">
    <p>
      ${
        database.current_profile === database.target_profile
          ? t('profile_is', { profile: database.target_profile })
          : t('changing_profile', { from: database.current_profile, to: database.target_profile })
      }
    </p>
    <ol>
      ${PHASES.map(
        (phase, i) =>
          html`<li class=${i < now || now === PHASES.length - 1 ? 'over' : i === now ? 'now' : ''} aria-current=${i === now ? 'step' : nothing}>
            ${t(`p_${phase}`)}
          </li>`,
      )}
    </ol>
  </div>`;
}
