// Downloads and starts the views that a first visit does without: Plan, Compare, Live and the Test tab.
/* global ringlabLoader */

ringlabLoader.views = new MessageChannel();

ringlabLoader.startViews = async () => {
  const SCRIPT = 'views.js';
  // The browser fetches the script again to run it, but would not say why that fails.
  const [wasm] = await Promise.all([ringlabLoader.download('views_bg.wasm'), ringlabLoader.download(SCRIPT)]);
  try {
    const { default: init } = await import(`./${SCRIPT}`);
    await init({ module_or_path: await wasm.arrayBuffer() });
  } catch (error) {
    throw { message: `the script ${SCRIPT} could not be started: ${error}` };
  }
};
