// Downloads the app, its worker and the first keys at once, and starts them.
/* global ringlabLoader */

ringlabLoader.start = async (script, wasm) => {
  if (!ringlabLoader.isSupported) return;
  const FIRST_KEYS = 'keys/npm-downloads-5k.csv';
  const names = [wasm, 'worker_bg.wasm', script, 'worker.js', 'worker_loader.js', FIRST_KEYS];
  const total = names.reduce((sum, name) => sum + ringlabLoader.manifest[name]?.bytes, 0);
  let received = 0;
  const count = (/** @type {number} */ bytes) => ringlabLoader.showProgress((received += bytes) / total);
  count(0);
  const preloaded = new Map(names.map((name) => [name, ringlabLoader.download(name, count)]));
  const downloaded = Promise.allSettled(preloaded.values());
  /** Uses each preloaded file once, so that a retry downloads it again. */
  const download = (/** @type {string} */ name) => {
    const file = preloaded.get(name) ?? ringlabLoader.download(name);
    preloaded.delete(name);
    return file;
  };

  const startApp = async () => {
    const [{ default: init }, bytes] = await Promise.all([
      download(script).then(() => import(`./${script}`)),
      download(wasm).then((blob) => blob.arrayBuffer()),
    ]);
    await init({ module_or_path: bytes });
    document.querySelector('#starting:not([data-prerendered])')?.remove();
  };

  // The app does not wait for the worker, which the Live view can do without.
  ringlabLoader.worker = ringlabLoader.startWorker('worker', download);
  try {
    await Promise.all([ringlabLoader.worker, startApp(), downloaded]);
    ringlabLoader.hideProgress();
  } catch (error) {
    ringlabLoader.showFailure(/** @type {import('./loader.js').Failure} */ (error).message.replace(/\.$/, ''), true);
  }
};
