// Lines over time. The library comes with the first chart: other pages load without it.

import { milliseconds, size } from '../ui/format.js';
import { localText } from '../api/local-time.js';
import { language, t } from '../ui/words.js';
import './words-charts.js';

/** @typedef {import('uplot')} Plot */
/** @typedef {import('uplot').Options} PlotOptions */

/**
 * @typedef {object} Line
 * @property {string} label
 * @property {(number | null)[]} values  null where nothing is known
 * @property {string} colour             name of one of the page's colours
 * @property {boolean} [limit]           what the others are measured against
 */

/**
 * @typedef {object} Drawing
 * @property {number[]} times        beginnings of the steps, in seconds
 * @property {number} step           in seconds
 * @property {Line[]} lines
 * @property {number[]} background   0 where it slept, else the number of its profile
 * @property {(value: number) => string} format
 */

const HEIGHT = 170;

/** Only these steps give round labels in binary units. */
const BYTE_STEPS = Array.from({ length: 51 }, (_, power) => 2 ** power);

/** With fewer values than that each is shown as a point: a line needs two. */
const FEW = 60;

/** @type {Promise<typeof import('uplot')> | undefined} */
let library;

function load() {
  library ??= new Promise((resolve, reject) => {
    const style = document.createElement('link');
    style.rel = 'stylesheet';
    style.href = '/console/lib/uplot/dist/uPlot.min.css';
    style.onload = () => import('uplot').then((module) => resolve(module.default), reject);
    style.onerror = reject;
    document.head.append(style);
  });
  library.catch(() => (library = undefined)); // the next chart tries again
  return library;
}

/**
 * @param {string} name
 * @returns {string} as a canvas takes it: light or dark is decided already
 */
function colour(name) {
  const probe = document.createElement('i');
  probe.style.color = `var(--${name})`;
  document.body.append(probe);
  const found = getComputedStyle(probe).color;
  probe.remove();
  return found;
}

/** An element of its own, which stays while what stands around it is drawn anew. */
export class Chart {
  constructor() {
    this.element = document.createElement('div');
    this.element.className = 'plot';
    /** @type {Plot | undefined} */
    this.plot = undefined;
    /** @type {Drawing | undefined} */
    this.drawing = undefined;
    this.looks = '';
    this.resized = new ResizeObserver(() => {
      const width = this.element.clientWidth;
      if (this.plot && width > 0 && width !== this.plot.width) {
        this.plot.setSize({ width, height: HEIGHT });
      }
    });
    this.resized.observe(this.element);
  }

  close() {
    this.resized.disconnect();
    this.plot?.destroy();
    this.plot = undefined;
  }

  /** @param {Drawing} drawing */
  async show(drawing) {
    this.drawing = drawing;
    const uPlot = await load();
    if (this.drawing !== drawing || !this.element.isConnected) {
      return; // there is something newer, or nobody looks any more
    }
    const looks = [language, colour('text'), colour('card'), drawing.step, ...drawing.lines.map(({ label }) => label)].join();
    /** @type {import('uplot').AlignedData} */
    const data = [drawing.times, ...drawing.lines.map(({ values }) => values)];
    if (this.plot && this.looks === looks) {
      this.plot.setData(data);
      return;
    }
    this.plot?.destroy();
    this.looks = looks;
    this.plot = new uPlot(this.options(drawing), data, this.element);
  }

  /**
   * @param {Drawing} first
   * @returns {PlotOptions}
   */
  options(first) {
    const soft = colour('soft');
    const grid = { stroke: colour('line'), width: 1 };
    const axis = { stroke: soft, grid, ticks: { show: false }, font: '11px system-ui, sans-serif' };
    const day = 86400;
    const now = () => this.drawing ?? first;
    /** Where nobody points, the newest that is known is told. @param {number | null} at */
    const shown = (at) => at ?? now().times.findLastIndex((_, i) => now().lines.some(({ values }) => values[i] !== null));
    return {
      width: Math.max(200, this.element.clientWidth),
      height: HEIGHT,
      padding: [8, 14, 0, 0],
      cursor: { sync: { key: 'spg99' }, y: false, drag: { x: false, y: false } },
      scales: {
        x: { range: () => [now().times[0], now().times[now().times.length - 1] + now().step] },
        y: { range: (plot, min, max) => [0, max > 0 ? max * 1.08 : 1] },
      },
      axes: [
        {
          ...axis,
          size: 28,
          space: 70,
          values: (plot, splits) =>
            splits.map((at) =>
              now().times.length * now().step > day
                ? new Date(at * 1000).toLocaleDateString(language, { day: 'numeric', month: 'short' })
                : localText(at * 1000).slice(11, 16),
            ),
        },
        { ...axis, size: 64, space: 34, ...(first.format === bytes ? { incrs: BYTE_STEPS } : {}), values: (plot, splits) => splits.map((value) => now().format(value)) },
      ],
      series: [
        {
          label: t('when'),
          value: (plot, value, series, at) => {
            const seconds = now().times[shown(at)];
            return seconds === undefined ? '' : localText(seconds * 1000);
          },
        },
        ...first.lines.map(({ label, colour: name, limit, values }, i) => ({
          label,
          stroke: colour(name),
          width: limit ? 1 : 1.6,
          dash: limit ? [4, 4] : undefined,
          points: { show: !limit && values.filter((value) => value !== null).length < FEW, size: 4 },
          value: (/** @type {Plot} */ plot, /** @type {number} */ _, /** @type {number} */ series, /** @type {number | null} */ at) => {
            const value = now().lines[i].values[shown(at)] ?? null;
            return value === null ? '–' : now().format(value);
          },
        })),
      ],
      hooks: { drawClear: [(plot) => paintAwake(plot, now())] },
    };
  }
}

/** The time in which it was awake is tinted, the more the larger its profile was. @param {Plot} plot @param {Drawing} drawing */
function paintAwake(plot, { times, step, background }) {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.fillStyle = colour('accent');
  times.forEach((at, i) => {
    if (background[i] > 0) {
      const left = plot.valToPos(at, 'x', true);
      ctx.globalAlpha = 0.04 + 0.04 * background[i];
      ctx.fillRect(left, bbox.top, plot.valToPos(at + step, 'x', true) - left, bbox.height);
    }
  });
  ctx.restore();
}

/** @param {number} value */
export function plain(value) {
  return new Intl.NumberFormat(language, { maximumSignificantDigits: 3 }).format(value);
}

/** @param {number} value */
export function percent(value) {
  return new Intl.NumberFormat(language, { style: 'percent', maximumFractionDigits: 1 }).format(value);
}

/** @param {number} value */
export function bytes(value) {
  return value > 0 ? size(value) : '0';
}

/** @param {number} value seconds */
export function millis(value) {
  return milliseconds(value * 1000);
}
