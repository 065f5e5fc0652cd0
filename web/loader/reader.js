// Starts the reader of key files on first use, and passes the simulator's requests to it.
/* global ringlabLoader */
{
  /** @type {Promise<Worker> | undefined} */
  let reader;
  /** @type {Worker | undefined} */
  let running;
  /**
   * The requests that have no answer yet, oldest first.
   * @type {{ resolve(answer: unknown): void, reject(failure: import('./loader.js').Failure): void }[]}
   */
  const waiting = [];

  const start = async () => {
    try {
      const worker = await ringlabLoader.startWorker('reader', ringlabLoader.download);
      worker.onmessage = ({ data }) => waiting.shift()?.resolve(data);
      worker.onerror = (event) => {
        // The page itself has not crashed.
        event.preventDefault();
        ringlabLoader.stopReader(`the reader crashed, perhaps for lack of memory: ${event.message}`);
      };
      return (running = worker);
    } catch (failure) {
      reader = undefined;
      throw failure;
    }
  };

  ringlabLoader.askReader = async (request) => {
    const worker = await (reader ??= start());
    return new Promise((resolve, reject) => {
      waiting.push({ resolve, reject });
      worker.postMessage(request);
    });
  };

  ringlabLoader.stopReader = (message) => {
    if (!running) return;
    running.terminate();
    reader = running = undefined;
    for (const { reject } of waiting.splice(0)) reject({ message });
  };
}
