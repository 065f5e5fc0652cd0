// Shows the progress of the first download, or the reason why the page cannot start or has crashed.
// This file and features.js must run in the browsers that they turn away, so they avoid recent syntax.
/* global ringlabLoader */
{
  const part = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
  const [progress, failure] = [part('#load-progress'), part('#load-failure')];
  const [bar, note] = [part('#load-progress progress'), part('#load-progress p')];
  const [reason, retry] = [part('#load-failure p'), part('#load-failure button')];
  // The address holds the run, so a reload loses nothing.
  retry.onclick = () => location.reload();

  ringlabLoader.showProgress = (fraction) => {
    progress.hidden = false;
    if (Number.isFinite(fraction)) bar.setAttribute('value', fraction.toFixed(3));
  };
  ringlabLoader.showNote = (text) => void (note.textContent = text);
  ringlabLoader.hideProgress = () => progress.remove();
  ringlabLoader.showFailure = (message, canRetry) => {
    if (!failure.hidden) return;
    progress.remove();
    for (const screen of document.querySelectorAll('#starting')) screen.remove();
    reason.textContent = `${message[0].toUpperCase()}${message.slice(1)}.`;
    retry.hidden = !canRetry;
    failure.hidden = false;
  };

  /** A trap runs no panic hook, and would leave a frozen page that looks alive. A panic has already replaced the page. */
  const reportTrap = (/** @type {Error | undefined} */ error) => {
    if (!error || error.name !== 'RuntimeError' || !failure.isConnected || !failure.hidden) return;
    part('#app').hidden = true;
    part('#load-failure strong').textContent = 'The page crashed.';
    retry.textContent = 'Reload';
    // WebKit appends the generated code that made the call.
    ringlabLoader.showFailure(`its WebAssembly failed: ${error.message.split(' (evaluating')[0]}`, true);
  };
  addEventListener('error', (event) => reportTrap(event.error));
  addEventListener('unhandledrejection', (event) => reportTrap(event.reason));
}
