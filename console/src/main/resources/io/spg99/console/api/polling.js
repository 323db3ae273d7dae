// Loads a page's data again at intervals.

/**
 * Calls `load` now, and again some time after each call has ended. A hidden tab makes no calls, and catches up when it
 * is shown.
 *
 * @param {() => Promise<void>} load must not fail
 * @param {number} millis
 * @returns {() => void} stops the calls
 */
export function poll(load, millis) {
  const stopped = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const run = async () => {
    await load();
    if (!stopped.signal.aborted) {
      timer = setTimeout(runWhenShown, millis);
    }
  };
  const runWhenShown = () => (document.hidden ? document.addEventListener('visibilitychange', runWhenShown, { once: true, signal: stopped.signal }) : run());
  run();
  return () => {
    stopped.abort();
    clearTimeout(timer);
  };
}
