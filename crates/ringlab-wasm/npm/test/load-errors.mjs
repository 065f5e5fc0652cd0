// Makes the loading of the WebAssembly fail in each way, and follows the remedy that the error gives.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { build } from 'esbuild';

import { atUrl } from './browser.mjs';
import { check } from './harness.mjs';
import { askWorker } from './workerd.mjs';
import { node, run } from './workspace.mjs';

const WASM = { 'content-type': 'application/wasm' };
const BUNDLERS = /Some bundlers/;
const SCRIPTS = "script-src 'self'";
const SCRIPTS_AND_WASM = `${SCRIPTS} 'wasm-unsafe-eval'`;

export function loadErrors(folder) {
  const dist = join(folder, 'node_modules/ringlab/dist');
  const wasm = readFileSync(join(dist, 'ring.wasm'));
  const half = wasm.subarray(0, wasm.length / 2);

  /** `site.policy` is the page's content security policy, and `site.answer` replaces the response for a .wasm file. */
  const inPage = (name, test) =>
    check(`loading in Chromium: ${name}`, async () => {
      const site = {};
      const server = createServer(({ url }, response) => {
        if (url.endsWith('.wasm') && site.answer) return site.answer(response);
        const headers = { 'cache-control': 'no-store', 'content-security-policy': site.policy ?? '' };
        if (!/\.(js|wasm)$/.test(url)) return response.writeHead(200, headers).end('<!doctype html>');
        const type = url.endsWith('.js') ? { 'content-type': 'text/javascript' } : WASM;
        response.writeHead(200, { ...headers, ...type }).end(site[url] ?? readFileSync(join(dist, url)));
      });
      await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
      site.port = server.address().port;
      await atUrl(`http://127.0.0.1:${site.port}/`, async (page) => {
        // The script is the site's own, because a policy does not apply to all that DevTools evaluates.
        const attempt = async (code) => {
          site['/main.js'] =
            `try { ${code}; window.outcome = 'ok'; } catch (error) { window.outcome = error.code + ': ' + error.message; }`;
          await page.reload();
          await page.addScriptTag({ url: '/main.js', type: 'module' });
          for (let outcome; ; await page.waitForTimeout(20)) {
            if ((outcome = await page.evaluate(() => window.outcome))) return outcome;
          }
        };
        const load = (file = 'ring.js', source = '') =>
          attempt(
            `const { HashRing, init } = await import('/${file}'); await init(${source}); new HashRing(['a']).primary('k')`,
          );
        await test({ site, load, attempt });
      }).finally(() => server.close());
    });

  const fails = (outcome, pattern, wrongAdvice) => {
    assert.match(outcome, /^LOAD_FAILED: /);
    assert.match(outcome, pattern);
    if (wrongAdvice) assert.doesNotMatch(outcome, wrongAdvice);
  };

  inPage('content security policies', async ({ site, load, attempt }) => {
    const allowWasm = /add 'wasm-unsafe-eval' to its script-src$/;
    const connect = "await (await (await import('/store.js')).Store.connect('shop')).put('a', 'x')";
    const inWorker = `await new Promise((resolve, reject) => {
      new Worker('/worker.js', { type: 'module' }).onmessage = ({ data }) => (data ? reject(data) : resolve());
    })`;
    site['/worker.js'] = `import { init } from '/ring.js';
      init().then(() => postMessage(null), ({ code, message }) => postMessage({ code, message }));`;

    site.policy = SCRIPTS;
    for (const file of ['ring.js', 'ring.inline.js']) fails(await load(file), allowWasm, /inline|altered/);
    fails(await attempt(inWorker), allowWasm);
    assert.match(await attempt(connect), /^unavailable: .*'wasm-unsafe-eval' to its script-src$/);

    site.policy = `${SCRIPTS}; connect-src 'none'`;
    fails(await load(), /allow it in connect-src.*add 'wasm-unsafe-eval'/, BUNDLERS);
    site.policy = `${SCRIPTS_AND_WASM}; connect-src 'none'`;
    const allowRequest = /allow it in connect-src, or import 'ringlab\/inline'/;
    for (const outcome of [await load(), await attempt(inWorker)]) fails(outcome, allowRequest, /unsafe-eval/);
    assert.equal(await load('ring.inline.js'), 'ok');

    site.policy = `${SCRIPTS_AND_WASM}; connect-src 'self'`;
    assert.deepEqual([await load(), await attempt(inWorker), await attempt(connect)], ['ok', 'ok', 'ok']);
  });

  inPage('what a server can answer', async ({ site, load }) => {
    const answer = (status, headers, body) => (response) => response.writeHead(status, headers).end(body);
    const cut = (headers) => (response) =>
      response.writeHead(200, { ...headers, 'content-length': wasm.length }).write(half, () => response.socket.end());
    for (const [respond, pattern] of [
      [answer(403, {}), /HTTP 403.*access for everyone/],
      [answer(503, {}), /HTTP 503.*try again later/],
      [answer(200, {}, gzipSync(wasm)), /it is compressed.*Content-Encoding: gzip/],
      [answer(200, WASM, half), /incomplete or altered/],
      [answer(200, {}, half), /incomplete or altered/],
      [answer(200, WASM, readFileSync(join(dist, 'store.wasm'))), /another entry or release. Use 'ringlab\/ring.wasm'/],
      [(response) => response.destroy(), /Check the connection, and try again$/],
      [cut(WASM), /cut short/],
      [cut({}), /cut short/],
    ]) {
      site.answer = respond;
      fails(await load(), pattern, BUNDLERS);
    }
    for (const respond of [answer(404, {}), answer(200, { 'content-type': 'text/html' }, '<!doctype html>')]) {
      site.answer = respond;
      fails(await load(), BUNDLERS);
      fails(await load('ring.js', "'/my.wasm'"), /a URL at which that file is served/, BUNDLERS);
    }
    assert.equal(await load('ring.inline.js'), 'ok');
    // A wrong content type is no error.
    for (const respond of [
      answer(200, { 'content-type': 'text/plain' }, wasm),
      answer(200, { ...WASM, 'content-encoding': 'gzip' }, gzipSync(wasm)),
    ]) {
      site.answer = respond;
      assert.equal(await load(), 'ok');
    }

    const elsewhere = `'http://localhost:${site.port}/ring.wasm'`;
    fails(await load('ring.js', elsewhere), /Access-Control-Allow-Origin/);
    site.answer = answer(200, { ...WASM, 'access-control-allow-origin': '*' }, wasm);
    assert.equal(await load('ring.js', elsewhere), 'ok');
  });

  inPage('arguments, bundles and a second attempt', async ({ site, load, attempt }) => {
    fails(await load('ring.js', "{ module_or_path: '/ring.wasm' }"), /it is an object.*Pass a URL/);
    fails(await load('ring.js', "fetch('/ring.wasm').then(async (it) => (await it.blob(), it))"), /has been read/);
    for (const source of ["new URL('/ring.wasm', location)", "fetch('/ring.wasm')", "{ toString: () => '/ring.wasm' }"])
      assert.equal(await load('ring.js', source), 'ok');

    const bundle = async (entry, source = '') => {
      const contents = `import { init } from '${entry}'; window.loading = init(${source});`;
      const options = { bundle: true, format: 'iife', write: false, logLevel: 'silent' };
      site['/bundle.js'] = (await build({ stdin: { contents, resolveDir: folder }, ...options })).outputFiles[0].text;
      return attempt("await import('/bundle.js'); await window.loading");
    };
    fails(await bundle('ringlab'), /has no import.meta.url/);
    assert.deepEqual([await bundle('ringlab/inline'), await bundle('ringlab', "'/ring.wasm'")], ['ok', 'ok']);

    const retry = `const { init } = await import('/ring.js');
      const cause = new TypeError('offline');
      if ((await init(Promise.reject(cause)).catch((error) => error)).cause !== cause) throw cause;
      await init()`;
    assert.equal(await attempt(retry), 'ok');
  });

  check('loading in Node: a file URL, no WebAssembly, and too little memory', async () => {
    const script = (code) => [
      '--eval',
      `(async () => ${code})().then(() => 'ok', (error) => error.code + ': ' + error.message).then(console.log)`,
    ];
    const init = (source = '') => script(`await (await import('./ring.js')).init(${source})`);
    fails(await node(dist, ...init()), /cannot fetch that address. Pass the file's bytes/, BUNDLERS);
    assert.equal(await node(dist, ...init("(await import('node:fs')).readFileSync('ring.wasm')")), 'ok');

    const load = script("require('ringlab')");
    fails(await node(folder, '--jitless', ...load), /WebAssembly is turned off/);
    fails(await node(folder, '--wasm-max-mem-pages=1', ...load), /ulimit -v/);
    assert.equal(await run(folder, 'sh', '-c', 'ulimit -v 4000000; exec "$@"', 'sh', process.execPath, ...load), 'ok');
  });

  check('loading in workerd: a bundle without its export condition', async () => {
    const outcome = async (conditions) => {
      const contents = `export default { fetch: () =>
        import('ringlab/inline').then(() => new Response('ok'), (error) => new Response(error.code + ': ' + error.message)) };`;
      const options = { bundle: true, format: 'esm', conditions, external: ['*.wasm'] };
      await build({ stdin: { contents, resolveDir: folder }, outfile: join(dist, 'worker.js'), ...options });
      return askWorker(dist, 'worker.js');
    };
    fails(await outcome([]), /export condition `workerd`/);
    assert.equal(await outcome(['workerd']), 'ok');
  });
}
