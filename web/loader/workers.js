// Starts a worker from checked files, and answers its requests for further ones. worker_loader.js is the other end.
/* global ringlabLoader */
{
  /** How long a worker may take to start once its files are here. */
  const START_MS_MAX = 60_000;

  /** Starts the planner, and returns a port through which another worker can talk to it. */
  const connectPlanner = async () => {
    const planner = await ringlabLoader.startWorker('planner', ringlabLoader.download);
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }) => planner.postMessage(data, [data.buffer]);
    planner.onmessage = ({ data }) => port1.postMessage(data, [data.buffer]);
    return port2;
  };

  /**
   * @param {MessagePort} port
   * @param {Promise<unknown>} result
   */
  const answer = (port, result) =>
    result.then(
      (value) => port.postMessage({ value }, value instanceof MessagePort ? [value] : []),
      (failure) => port.postMessage({ failure }),
    );

  ringlabLoader.startWorker = (name, download) => {
    /** @type {Worker | undefined} */
    let worker;
    /** @type {Promise<Worker>} */
    const started = new Promise((resolve, reject) => {
      const fail = (/** @type {unknown} */ cause) =>
        reject({ message: `the script ${name}.js could not be started: ${cause}` });
      const module = download(`${name}_bg.wasm`).then(async (blob) => WebAssembly.compile(await blob.arrayBuffer()));
      // The browser fetches the scripts again to run them, but would not say why that fails.
      const scripts = Promise.all([download('worker_loader.js'), download(`${name}.js`)]);
      const running = scripts.then(() => {
        const created = (worker = new Worker('./worker_loader.js', { type: 'module', name }));
        const { port1, port2 } = new MessageChannel();
        created.onerror = (event) => fail(event.message || 'the browser did not run worker_loader.js');
        created.postMessage(null, [port2]);
        port1.onmessage = (/** @type {MessageEvent<import('./loader.js').Question>} */ { data, ports: [port] }) => {
          // A worker that gets no module is terminated below.
          if (data.kind === 'module')
            module
              .then(
                (value) => port.postMessage({ value }),
                () => {},
              )
              .catch(fail);
          if (data.kind === 'file') answer(port, download(data.name));
          if (data.kind === 'planner') answer(port, connectPlanner());
          if (data.kind === 'ask-reader') answer(port, ringlabLoader.askReader(data.request));
          if (data.kind === 'stop-reader') ringlabLoader.stopReader('the reader was stopped');
          if (data.kind === 'started') resolve(created);
          if (data.kind === 'failed') fail(data.message);
        };
      });
      Promise.all([module, running]).then(
        () => setTimeout(fail, START_MS_MAX, 'it did not respond'),
        (error) => (error instanceof Error ? fail(error) : reject(error)),
      );
    });
    started.catch(() => worker?.terminate());
    return started;
  };
}
