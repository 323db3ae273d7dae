// The time line of a database's history: a slider over the window, with a row of marks for each kind of event.

import { html, nothing } from 'lit-html';
import { live as asTyped } from 'lit-html/directives/live.js';
import { DAY } from '../api/local-time.js';
import { count, moment } from '../ui/format.js';
import { byKey, valueOf as inputValue, update } from '../ui/ui.js';
import { language, t } from '../ui/words.js';
import { canZoomIn, clusters, rangeAround, share, ticks } from './marks.js';
import { momentAt, NOW } from './moments.js';

/** @typedef {import('./marks.js').Mark} Mark */
/** @typedef {import('./marks.js').Range} Range */
/** @typedef {import('./moments.js').Moment} Moment */

const KINDS = ['commit', 'restore', 'branch'];

/** The slider has this many positions after its first one. */
const STEPS = 500;

const ZOOM = 4;

export class Timeline {
  /** @param {(moment: Moment) => void} choose */
  constructor(choose) {
    this.choose = choose;
    /** The part of the window that is shown; undefined for all of it. @type {Range | undefined} */
    this.range = undefined;
    /** The slider keeps its position while it is used, although the window grows. @type {{step: number, at: string} | undefined} */
    this.slid = undefined;
  }

  /** Moves the shown part so that it contains a time. @param {Range} window @param {number} time */
  reveal(window, time) {
    if (this.range && (time < this.range.from || time > this.range.to)) {
      this.range = rangeAround(window, time, this.range.to - this.range.from);
    }
  }

  /**
   * @param {Range} window
   * @param {Mark[]} marks oldest first
   * @param {Moment | undefined} chosen
   */
  view(window, marks, chosen) {
    const range = this.range ?? window;
    const time = chosen === NOW ? window.to : chosen?.time;
    /** @param {number} centre @param {number} length */
    const zoom = (centre, length) => {
      this.range = rangeAround(window, centre, length);
      this.slid = undefined;
      update();
    };
    const length = range.to - range.from;
    const centre = time ?? range.from + length / 2;
    const index = marks.findIndex(({ at }) => at === chosen?.at);
    const earlier = index >= 0 ? marks[index - 1] : marks.findLast((mark) => mark.time < (time ?? Infinity));
    const later = index >= 0 ? marks.slice(index).find(({ at }) => at !== chosen?.at) : marks.find((mark) => mark.time > (time ?? Infinity));
    const width = Math.min(1100, innerWidth > 720 ? innerWidth - 450 : innerWidth - 70);
    // A disabled button would lose the keyboard's focus.
    /** @param {string} text @param {unknown} isPossible @param {() => void} action */
    const tool = (text, isPossible, action) =>
      html`<button class="quiet small repeats" aria-disabled=${!isPossible} @click=${() => isPossible && action()}>${text}</button>`;
    return html`<div class="timeline" role="group" aria-label=${t('timeline')}>
      <div class="row">
        <div class="chips">
          ${tool(t('earlier_event'), earlier, () => earlier && this.choose(earlier))} ${tool(t('later_event'), later, () => later && this.choose(later))}
        </div>
        <div class="chips">
          ${tool(t('zoom_in'), canZoomIn(range), () => zoom(centre, length / ZOOM))} ${tool(t('zoom_out'), this.range, () => zoom(centre, length * ZOOM))}
          ${tool(t('zoom_all'), this.range, () => zoom(centre, Infinity))}
        </div>
      </div>
      <div class="track">
        ${KINDS.map(
          (kind) => html`<div class="lane">
            <small>${t(`lane_${kind}`)}</small>
            ${byKey(
              clusters(
                marks.filter((mark) => mark.kind === kind),
                range,
                width / 30,
              ),
              ([first]) => `${first.time} ${first.text}`,
              (group) => this.markView(group, range, chosen, zoom),
            )}
          </div>`,
        )}
        ${time !== undefined && time >= range.from && time <= range.to ? html`<i class="cursor" .style=${leftAt(range, time)}></i>` : nothing}
        ${this.sliderView(range, chosen, time)} ${ticksView(range, Math.max(3, width / 130))}
      </div>
    </div>`;
  }

  /**
   * The keyboard reaches the marks through the buttons for the earlier and the later event.
   *
   * @param {Mark[]} group
   * @param {Range} range
   * @param {Moment | undefined} chosen
   * @param {(centre: number, length: number) => void} zoom
   */
  markView(group, range, chosen, zoom) {
    const [first, last] = [group[0], group[group.length - 1]];
    const text = `${group.length > 1 ? t('events_here', { count: count(group.length) }) : first.text} · ${moment(momentAt(first.time).at)}`;
    const onClick = () => {
      this.choose(first);
      if (group.length > 1) {
        zoom((first.time + last.time) / 2, (last.time - first.time) * 1.5);
      }
    };
    return html`<button
      class="mark ${first.kind}"
      tabindex="-1"
      .style=${leftAt(range, first.time)}
      title=${text}
      aria-label=${text}
      aria-pressed=${group.some(({ at }) => at === chosen?.at)}
      @click=${onClick}
    >${group.length > 99 ? '+' : group.length > 1 ? group.length : nothing}</button>`;
  }

  /**
   * @param {Range} range
   * @param {Moment | undefined} chosen
   * @param {number | undefined} time of the chosen moment
   */
  sliderView(range, chosen, time) {
    const onInput = (/** @type {Event} */ event) => {
      const step = Number(inputValue(event));
      const second = Math.round((range.from + ((range.to - range.from) * step) / STEPS) / 1000) * 1000;
      // The window begins at a time that has a finer fraction than a Date, so its first millisecond may be outside.
      const picked = step === STEPS && !this.range ? NOW : momentAt(Math.ceil(Math.max(range.from + 1, Math.min(second, range.to))));
      this.slid = { step, at: picked.at };
      this.choose(picked);
    };
    const step = this.slid && this.slid.at === chosen?.at ? this.slid.step : Math.round(share(range, time ?? range.to) * STEPS);
    return html`<input
      type="range"
      max=${STEPS}
      .value=${asTyped(String(Math.max(0, Math.min(STEPS, step))))}
      aria-label=${t('timeline')}
      aria-valuetext=${time === undefined ? t('moment') : moment(momentAt(time).at)}
      @input=${onInput}
      @blur=${() => (this.slid = undefined)}
    />`;
  }
}

/** The content security policy forbids the attribute `style`, but not the property. @param {Range} range @param {number} time */
function leftAt(range, time) {
  return `left: ${(share(range, time) * 100).toFixed(2)}%`;
}

/** @param {Range} range @param {number} most */
function ticksView(range, most) {
  const { step, times } = ticks(range, most);
  /** @param {Date} date */
  const text = (date) =>
    step >= DAY || date.getHours() + date.getMinutes() + date.getSeconds() === 0
      ? date.toLocaleDateString(language, { month: 'short', day: 'numeric' })
      : date.toLocaleTimeString(language, { timeStyle: step < 60_000 ? 'medium' : 'short', hourCycle: 'h23' });
  return html`<div class="ticks" aria-hidden="true">${times.map((time) => html`<small .style=${leftAt(range, time)}>${text(new Date(time))}</small>`)}</div>`;
}
