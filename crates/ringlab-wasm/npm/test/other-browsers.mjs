// Tests the saved store in Chromium, WebKit and, in the release check, Firefox. xtask provides the browsers and a display.

import { addRustPage } from '../../../ringlab-browser/tests/tab/install.mjs';
import { report } from './harness.mjs';
import { randomTabs } from './tabs-random.mjs';
import { packed } from './workspace.mjs';

const { install } = await packed();
randomTabs(addRustPage(await install('saved', 'consumers/saved')));
process.exit((await report()) ? 0 : 1);
