// The script of every worker. It runs the module that the worker is named after, which the page downloads.

self.onmessage = async ({ ports: [page] }) => {
  self.onmessage = null;
  /**
   * @param {import('./loader.js').Question} question
   * @returns {Promise<unknown>}
   */
  const ask = (question) =>
    new Promise((resolve, reject) => {
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = (/** @type {MessageEvent<import('./loader.js').Answer>} */ { data }) =>
        'failure' in data ? reject(data.failure) : resolve(data.value);
      page.postMessage(question, [port2]);
    });
  self.ringlabDownload = (name) => ask({ kind: 'file', name });
  self.ringlabStartPlanner = () => ask({ kind: 'planner' });
  self.ringlabAskReader = (request) => ask({ kind: 'ask-reader', request });
  self.ringlabStopReader = () => page.postMessage({ kind: 'stop-reader' });
  try {
    const [script, module] = await Promise.all([import(`./${self.name}.js`), ask({ kind: 'module' })]);
    await script.default({ module_or_path: module });
    page.postMessage({ kind: 'started' });
  } catch (error) {
    page.postMessage({ kind: 'failed', message: String(error) });
  }
};
