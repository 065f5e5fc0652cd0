// A counter that all tabs share. Run `npx vite`, open two tabs, and edit this file.

import { Store } from 'ringlab/store';

const button = /** @type {HTMLElement} */ (document.getElementById('counter'));
const db = await Store.connect('example');
button.onclick = () => db.increment('clicks');

const clicks = db.watch('clicks');
(async () => {
  for await (const entry of clicks) button.textContent = `Clicks in all tabs: ${entry?.text() ?? 0}`;
})();

// The store needs no clean-up. Ending the watch only keeps the old code from drawing.
// @ts-expect-error Vite adds `hot`.
import.meta.hot?.dispose(() => clicks.return?.());
// @ts-expect-error Likewise.
import.meta.hot?.accept();
