// Holds the workers' long jobs, so that a test can act on one however fast the machine is.

/** Makes every job report its progress and stop at its first checkpoint. Gives the function that lets them go on. */
export async function holdJobs(page) {
  const inWorkers = (script) => Promise.all(page.workers().map((worker) => worker.evaluate(script)));
  await inWorkers(() => {
    const [{ setTimeout }, held] = [self, []];
    let now = performance.now();
    performance.now = () => (now += 1_000);
    self.setTimeout = (resume) => held.push(resume);
    self.releaseJobs = () => {
      delete performance.now;
      self.setTimeout = setTimeout;
      for (const resume of held) resume();
    };
  });
  return () => inWorkers(() => self.releaseJobs?.());
}
