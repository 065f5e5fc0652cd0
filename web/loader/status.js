// Shows the progress of the first download, or the reason why the page cannot start.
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
}
