// Finds what keeps somebody from using a page of the Console. EveryConsolePageIT runs this in the browser.

const CONTROLS = 'a[href], button, input, select, textarea, summary, [tabindex]';

const named = (element) => `<${element.localName} class="${element.className}">${element.textContent.trim().slice(0, 40)}`;

const isShown = (element) => element.checkVisibility({ visibilityProperty: true });

/** An open dialog makes the rest of the page inert. */
const shownElements = (css) => [...([...document.querySelectorAll('dialog[open]')].at(-1) ?? document).querySelectorAll(css)].filter(isShown);

/** Arrow keys reach the other buttons of a radio group. */
const tabStops = () =>
  shownElements(CONTROLS).filter((one) => one.tabIndex >= 0 && !one.matches(':disabled, [type=radio]:not(:checked)') && !one.closest('[inert]'));

const listensToClicks = new WeakSet();
const { addEventListener } = EventTarget.prototype;
EventTarget.prototype.addEventListener = function (type, ...rest) {
  if (type === 'click' || type === 'dblclick') {
    listensToClicks.add(this ?? window);
  }
  return addEventListener.call(this, type, ...rest);
};

/** For each element that has had the focus, whether the user could see that. */
const reached = new Map();
let expected = [];

document.addEventListener('keyup', () => {
  const element = document.activeElement;
  const { outlineStyle, boxShadow } = getComputedStyle(element);
  const hasCaret = element.matches('textarea, input[type=search]');
  // After the last control, the window loses the focus for a moment, and no element has its style.
  if (element.matches(':focus')) {
    reached.set(element, hasCaret || outlineStyle !== 'none' || boxShadow !== 'none');
  }
});

/** Resolves when the page has drawn its latest change. */
const drawn = () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));

/** A select cuts its text without a scroll width, so a copy measures the chosen option. */
function missingWidth(select) {
  const copy = select.cloneNode();
  copy.append(new Option(select.selectedOptions[0]?.label));
  Object.assign(copy.style, { position: 'fixed', width: 'auto', minWidth: 0, maxWidth: 'none' });
  select.after(copy);
  const width = copy.offsetWidth;
  copy.remove();
  return width - select.offsetWidth;
}

const waiting = () => expected.filter((one) => one.isConnected && isShown(one) && !one.disabled && !reached.has(one));

window.pageChecks = {
  /** Runs these rules of axe-core, or all that are on by default. */
  async axe(rules) {
    await drawn();
    const { violations } = await axe.run(document, { resultTypes: ['violations'], ...(rules.length > 0 ? { runOnly: rules } : {}) });
    return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.replace(/<!--.*?-->/g, '').slice(0, 150)).join(' | ')}`);
  },

  async overflow() {
    await drawn();
    return [
      ...[document.documentElement, ...document.querySelectorAll('dialog[open]')]
        .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
        .map(({ localName, scrollWidth, clientWidth }) => `${localName} is ${scrollWidth - clientWidth} pixels too wide`),
      ...shownElements('select')
        .filter((select) => missingWidth(select) > 1)
        .map((select) => `the select ${select.name} is ${missingWidth(select)} pixels too narrow for ${select.selectedOptions[0]?.label}`),
    ];
  },

  expectAllControls() {
    reached.clear();
    expected = tabStops();
  },

  controlsLeft: () => waiting().length,

  keyboardFaults() {
    // A list box has the focus for its options, and uPlot's cursor only repeats the table below its chart.
    const mouseOnly = shownElements('*').filter(
      (one) => listensToClicks.has(one) && !one.matches(`${CONTROLS}, [role=option], [aria-hidden=true] *`) && !one.querySelector(CONTROLS),
    );
    return [
      ...waiting().map((one) => `Tab does not reach ${named(one)}`),
      ...expected.filter((one) => reached.get(one) === false).map((one) => `the focus is invisible on ${named(one)}`),
      ...mouseOnly.map((one) => `only a mouse can use ${named(one)}`),
    ];
  },
};
