// Keeps what the user does to the prerendered screen, and repeats it once the app is ready.
/* global ringlabLoader */
{
  const CONTROLS = 'a, button, input, select';
  const screen = document.getElementById('starting');
  /**
   * The controls that were used, each once, in the order of their last use.
   * @type {Set<HTMLElement>}
   */
  const used = new Set();

  const nameOf = (/** @type {Element} */ control) =>
    control.getAttribute('aria-label') ??
    (control.closest('label')?.querySelector('span') ?? control.closest('label') ?? control).textContent;
  const isField = (/** @type {Element} */ control) => control.matches('input[type=text]');

  const keep = (/** @type {HTMLElement} */ control) => {
    used.delete(control);
    used.add(control);
    if (isField(control)) return;
    control.dataset.kept = '';
    const names = [...used].filter((other) => !isField(other)).map((other) => `“${nameOf(other)}”`);
    ringlabLoader.showNote(`Loading the simulator. ${names.join(', ')} will take effect when it is ready.`);
  };

  screen?.addEventListener('input', (event) => keep(/** @type {HTMLElement} */ (event.target)));
  // Enter in a field arrives here too, as a click on its form's button.
  screen?.addEventListener('click', (event) => {
    const control = /** @type {Element} */ (event.target).closest('a, button');
    if (!(control instanceof HTMLElement)) return;
    event.preventDefault();
    keep(control);
  });

  /** Returns the app's control for one of the prerendered screen. */
  const counterpart = (/** @type {Element} */ control) => {
    const all = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(`#app :is(${CONTROLS})`)]);
    return all.find((other) => other.tagName === control.tagName && nameOf(other) === nameOf(control));
  };

  /**
   * @param {HTMLElement} control
   * @param {HTMLElement | undefined} target
   */
  const repeat = (control, target) => {
    const [from, to] = /** @type {HTMLInputElement[]} */ ([control, target]);
    if (!target) return;
    if (control.matches('a, button')) return target.click();
    if (from.type === 'checkbox') return from.checked === to.checked ? undefined : target.click();
    to.value = from.value;
    target.dispatchEvent(new InputEvent('input', { bubbles: true }));
    target.dispatchEvent(new Event('change', { bubbles: true }));
  };

  ringlabLoader.handOver = async () => {
    if (!screen?.isConnected) return;
    const focused = screen.contains(document.activeElement) ? document.activeElement : null;
    screen.remove();
    // The fields are filled at once, because the user may be in the middle of a word.
    for (const field of [...used].filter(isField)) repeat(field, counterpart(field));
    if (focused) counterpart(focused)?.focus({ preventScroll: true });
    for (const control of [...used].filter((other) => !isField(other))) {
      // The app renders the effect of one control before it gets the next.
      await new Promise((resolve) => setTimeout(resolve));
      repeat(control, counterpart(control));
    }
  };
}
