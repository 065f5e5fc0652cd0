// Keeps what the user does to the prerendered screen, and repeats it in order once the app is ready.
/* global ringlabLoader */
{
  const CONTROLS = 'a, button, input, select, [data-node]';
  const FIELDS = 'input[type=text]';
  const screen = document.getElementById('starting');
  /**
   * @typedef {object} Use One use of a control.
   * @property {Element} control
   * @property {string} value The control's value at the time.
   * @property {[Element, string][]} fields What the fields of its form held.
   */
  /** @type {Use[]} */
  const uses = [];
  /** @type {Set<HTMLInputElement>} */
  const edited = new Set();

  const nameOf = (/** @type {Element} */ control) =>
    control.getAttribute('aria-label') ??
    control.getAttribute('data-node') ??
    (control.closest('label')?.querySelector('span') ?? control.closest('label') ?? control).textContent;

  const keep = (/** @type {Element} */ control) => {
    const fields = [...(control.closest('form')?.querySelectorAll('input') ?? [])].filter((it) => it.matches(FIELDS));
    const { value } = /** @type {HTMLInputElement} */ (control);
    uses.push({ control, value, fields: fields.map((field) => [field, field.value]) });
    if (!screen?.isConnected) return;
    control.setAttribute('data-kept', '');
    const names = uses.map((use) => `“${nameOf(use.control)}”`);
    ringlabLoader.showNote(`Loading the simulator. ${names.join(', ')} will take effect when it is ready.`);
  };

  /** Returns the badge of the node that was clicked in the prerendered picture, whose shapes get no events. */
  const badgeAt = (/** @type {MouseEvent} */ { clientX: x, clientY: y }) => {
    const shape = [...(screen?.querySelectorAll('[data-node], [data-marker]') ?? [])].find((it) => {
      const { left, right, top, bottom } = it.getBoundingClientRect();
      return x > left && x < right && y > top && y < bottom;
    });
    const name = shape?.getAttribute('data-marker');
    return name ? screen?.querySelector(`[data-node="${name}"]`) : shape;
  };

  // Enter in a field arrives here too, as a click on its form's button.
  const keepClick = (/** @type {MouseEvent} */ event) => {
    const control = /** @type {Element} */ (event.target).closest('a, button') ?? badgeAt(event);
    if (!control) return;
    event.preventDefault();
    event.stopPropagation();
    keep(control);
  };

  screen?.addEventListener('click', keepClick);
  screen?.addEventListener('input', ({ target }) => {
    if (target instanceof HTMLInputElement && target.matches(FIELDS)) edited.add(target);
  });
  screen?.addEventListener('change', ({ target }) => {
    if (target instanceof Element && !target.matches(FIELDS)) keep(target);
  });

  /** Returns the app's control for one of the prerendered screen. Pause changes its name when it is pressed. */
  const counterpart = (/** @type {Element} */ control) => {
    const all = /** @type {HTMLInputElement[]} */ ([...document.querySelectorAll(`#app :is(${CONTROLS})`)]);
    const isSame = (/** @type {Element} */ other) =>
      control.matches('.play') ? other.matches('.play') : nameOf(other) === nameOf(control);
    return (
      all.find((other) => other === control) ?? all.find((other) => other.tagName === control.tagName && isSame(other))
    );
  };

  /**
   * @param {HTMLInputElement | undefined} target
   * @param {string} value
   */
  const enter = (target, value) => {
    if (!target) return;
    target.value = value;
    target.dispatchEvent(new InputEvent('input', { bubbles: true }));
    target.dispatchEvent(new Event('change', { bubbles: true }));
  };

  const select = (/** @type {Element} */ badge) => {
    const { x, y, width } = badge.getBoundingClientRect();
    for (const type of ['pointerdown', 'pointerup'])
      badge.dispatchEvent(new PointerEvent(type, { bubbles: true, clientX: x + width / 2, clientY: y + 10 }));
  };

  /** Exchanges the saved contents of fields with those in the app. */
  const swap = (/** @type {Use['fields']} */ fields) => {
    for (const saved of fields) {
      const field = counterpart(saved[0]);
      if (field) [field.value, saved[1]] = [saved[1], field.value];
    }
  };

  const repeat = (/** @type {Use} */ { control, value, fields }) => {
    const target = counterpart(control);
    if (target?.matches('[data-node]')) return select(target);
    if (!control.matches('a, button, [type=checkbox]')) return enter(target, value);
    swap(fields);
    target?.click();
    swap(fields);
  };

  /**
   * Waits until the app shows the effect of the last control, on which the next may depend.
   * @param {string | null} [endedRun] A run that must have been replaced by then.
   */
  const shown = async (endedRun) => {
    const busy = `main:is([data-busy=true], [data-run="${endedRun}"])`;
    for (let idle = 0; idle < 3; idle = document.querySelector(busy) ? 0 : idle + 1)
      await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  };

  ringlabLoader.handOver = async () => {
    if (!screen?.isConnected) return;
    const focused = screen.contains(document.activeElement) ? document.activeElement : null;
    screen.remove();
    // The fields are filled at once, because the user may be in the middle of a word.
    for (const field of edited) enter(counterpart(field), field.value);
    if (focused) counterpart(focused)?.focus({ preventScroll: true });
    if (uses.length === 0) return;

    // Further clicks wait their turn.
    const queue = (/** @type {MouseEvent} */ event) => event.isTrusted && keepClick(event);
    document.addEventListener('click', queue, true);
    await shown();
    for (const use of uses) {
      const run = document.querySelector('main')?.getAttribute('data-run');
      const startsOver = counterpart(use.control)?.matches('.start-over');
      repeat(use);
      // A run that fails to open must not keep the page from its clicks.
      await Promise.race([shown(startsOver ? run : null), new Promise((resolve) => setTimeout(resolve, 10_000))]);
    }
    document.removeEventListener('click', queue, true);
  };
}
