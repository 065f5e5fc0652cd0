// Makes a double click act once in the whole page. Its first click can put another control under the pointer.
// A control that only moves through time or over the ring has `data-repeats`, and takes every click.
addEventListener(
  'click',
  (event) => {
    const control = /** @type {Element} */ (event.target).closest('button, summary, .button, .switch, [type=checkbox]');
    if (event.detail > 1 && control && !control.hasAttribute('data-repeats')) {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
  },
  true,
);
