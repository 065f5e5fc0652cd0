// Opens a built dashboard in Chromium and saves its first screen into its index.html, so that a
// visitor sees the picture while the WebAssembly is still downloading.
// Usage: node prerender.mjs FOLDER. CHROME names the browser.

import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';

import { chromium } from '@playwright/test';

const TEMPLATE = /<template id="first-screen">.*<\/template>/s;
/** @type {Record<string, string>} */
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.wasm': 'application/wasm' };
const WIDE = { width: 1440, height: 900 };
const NARROW = { width: 390, height: 844 };
/** A busy machine compiles the WebAssembly slowly. */
const TIMEOUT_MS = 120_000;

/**
 * Runs in the page. Returns the picture as SVG that scales to its container.
 * @param {string} name The class that selects it for a screen size.
 */
function copyPicture(name) {
  const svg = /** @type {SVGSVGElement} */ (document.querySelector('.ownership-surface svg')?.cloneNode(true));
  svg.removeAttribute('style');
  svg.classList.add(name);
  return svg.outerHTML;
}

/**
 * Runs in the page. Returns the screen, marked as loading. loader/early-input.js stands in for its behaviour.
 * @param {string} pictures
 */
function copyScreen(pictures) {
  const screen = document.createElement('div');
  screen.innerHTML = document.getElementById('app')?.innerHTML ?? '';
  const part = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (screen.querySelector(selector));
  part('.ownership-surface').innerHTML = pictures;
  part('.summary-text').outerHTML =
    '<div class="summary-text neutral"><p class="headline">Loading the simulator…</p></div>';
  part('main').replaceWith(...part('main').children);
  // The app is laid out behind this copy, and ids must stay unique.
  for (const element of screen.querySelectorAll('[id]')) element.removeAttribute('id');
  // The values of inputs are properties, which the markup lacks.
  const inputs = document.querySelectorAll('input');
  screen.querySelectorAll('input').forEach((input, index) => input.setAttribute('value', inputs[index].value));
  return screen.outerHTML;
}

const folder = process.argv[2];
const index = join(folder, 'index.html');
const blank = readFileSync(index, 'utf8').replace(TEMPLATE, '<template id="first-screen"></template>');
if (!TEMPLATE.test(blank)) throw new Error(`${index} has no template for the first screen`);
writeFileSync(index, blank);

const server = createServer((request, response) => {
  const path = join(folder, new URL(request.url ?? '', 'http://127.0.0.1').pathname);
  if (!existsSync(path)) return void response.writeHead(404).end();
  response
    .writeHead(200, { 'content-type': TYPES[extname(path)] ?? 'application/octet-stream' })
    .end(readFileSync(path));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());

const browser = await chromium.launch({ executablePath: process.env.CHROME, args: ['--no-sandbox', '--disable-gpu'] });
try {
  const page = await browser.newPage({ viewport: NARROW, reducedMotion: 'reduce' });
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.goto(`http://127.0.0.1:${port}/index.html`);
  await page.locator('[data-layer=column-dots] path').first().waitFor({ state: 'attached' });
  const narrow = await page.evaluate(copyPicture, 'prerendered-narrow');
  await page.setViewportSize(WIDE);
  await page.waitForFunction(
    (width) => Number(document.querySelector('.ownership-surface svg')?.getAttribute('width')) > width,
    NARROW.width,
  );
  const wide = await page.evaluate(copyPicture, 'prerendered-wide');
  const screen = await page.evaluate(copyScreen, wide + narrow);
  writeFileSync(
    index,
    blank.replace(TEMPLATE, () => `<template id="first-screen">${screen}</template>`),
  );
} finally {
  await browser.close();
  server.close();
}
