// Holds the workers' long jobs, so that a test can act on one however fast the machine is.

/** Makes every job report its progress and stop at its first checkpoint. Gives the function that lets them go on. */
export async function holdJobs(page) {
  const inWorkers = (script) => Promise.all(page.workers().map((worker) => worker.evaluate(script)));
  await inWorkers(() => {
    const [{ postMessage }, held] = [MessagePort.prototype, []];
    let now = performance.now();
    performance.now = () => (now += 1_000);
    // A job yields by posting null to itself.
    MessagePort.prototype.postMessage = function (...message) {
      const post = () => postMessage.apply(this, message);
      return message[0] === null ? held.push(post) : post();
    };
    self.releaseJobs = () => {
      delete performance.now;
      MessagePort.prototype.postMessage = postMessage;
      for (const resume of held) resume();
    };
  });
  return () => inWorkers(() => self.releaseJobs?.());
}
