// Checks that the browser has the features without which the page cannot work, and names those it lacks.
/* global ringlabLoader */
{
  /** A module that declares a function type with an `externref` parameter. */
  const REFERENCE_TYPES = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 1, 5, 1, 0x60, 1, 0x6f, 0];

  const hasModuleWorkers = () => {
    let isRead = false;
    const options = {
      /** @returns {WorkerType} */
      get type() {
        isRead = true;
        throw new Error('no worker should start');
      },
    };
    try {
      new Worker('./worker_loader.js', options).terminate();
    } catch (error) {
      void error;
    }
    return isRead;
  };

  const hasWasm = typeof WebAssembly === 'object';
  const isLive = document.querySelector('meta[name=ringlab-live]') !== null;
  const features = {
    WebAssembly: hasWasm,
    'WebAssembly reference types': !hasWasm || WebAssembly.validate(new Uint8Array(REFERENCE_TYPES)),
    'module workers': hasModuleWorkers(),
    ResizeObserver: 'ResizeObserver' in window,
    'the dialog element': 'HTMLDialogElement' in window,
    'AbortSignal.timeout': !isLive || ('AbortSignal' in window && 'timeout' in AbortSignal),
  };
  const missing = Object.entries(features)
    .filter((feature) => !feature[1])
    .map((feature) => feature[0]);
  ringlabLoader.isSupported = missing.length === 0;
  if (missing.length > 0) {
    const remedy = 'Check its settings, or use a recent version of Chrome, Edge, Firefox or Safari';
    ringlabLoader.showFailure(`this browser lacks, or has turned off: ${missing.join(', ')}. ${remedy}`, false);
  }
}
