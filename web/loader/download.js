// Downloads a file of the build, checks it against the manifest, and explains a failure.
/* global ringlabLoader */
{
  /** How long a server may send nothing. */
  const SILENCE_MS_MAX = 30_000;

  // All downloads share the timeout, because a server may send them one after another.
  let silence = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const restartTimeout = () => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      silence.abort();
      silence = new AbortController();
    }, SILENCE_MS_MAX);
  };

  /**
   * Rejects with an `Error` that gives the cause.
   * @param {string} url
   * @param {(bytes: number) => void} [onBytes]
   */
  const fetchBlob = async (url, onBytes) => {
    const { signal } = silence;
    restartTimeout();
    /** @type {Response | undefined} */
    let response;
    const chunks = [];
    try {
      // Revalidating keeps a cached error page or an earlier release from outliving a retry.
      response = await fetch(url, { cache: 'no-cache', signal });
      const reader = response.ok ? response.body?.getReader() : undefined;
      for (let chunk; (chunk = (await reader?.read())?.value);) {
        restartTimeout();
        chunks.push(chunk);
        onBytes?.(chunk.length);
      }
    } catch (cause) {
      const lost = response ? 'it was cut short' : 'the server could not be reached';
      throw new Error(signal.aborted ? 'the server stopped responding' : lost, { cause });
    }
    if (!response.ok) throw new Error(`the server answered with status ${response.status}`);
    return new Blob(chunks);
  };

  /**
   * @param {Blob} blob
   * @param {import('./loader.js').Manifest[string] | undefined} expected
   */
  const verify = async (blob, expected) => {
    if (/^\s*</.test(await blob.slice(0, 100).text())) throw new Error('the server sent a web page in its place');
    if (!expected) return;
    if (blob.size < expected.bytes) throw new Error('it was cut short');
    let isSame = blob.size === expected.bytes;
    // Browsers offer digests only over HTTPS and on the local machine.
    if (isSame && crypto.subtle) {
      const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', await blob.arrayBuffer()));
      isSame = Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('') === expected.sha256;
    }
    if (!isSame) throw new Error('it differs from the file that this page was built with');
  };

  /** Returns whether the server's page now has another manifest than this one. */
  const isOutdated = async () => {
    const html = await fetchBlob(location.href).then(
      (blob) => blob.text(),
      () => '',
    );
    const current = /<script id="manifest" type="application\/json">(\{.*?)<\/script>/.exec(html)?.[1];
    return current !== undefined && current !== JSON.stringify(ringlabLoader.manifest);
  };

  ringlabLoader.download = async (name, onBytes) => {
    try {
      const blob = await fetchBlob(`./${name}`, onBytes);
      await verify(blob, ringlabLoader.manifest[name]);
      return blob;
    } catch (error) {
      const { message, cause } = /** @type {Error} */ (error);
      // Only a server that has answered is asked for its page.
      if (!cause && (await isOutdated())) {
        throw {
          message: `the file ${name} is gone, because the server now has another release of Ringlab`,
          isOutdated: true,
        };
      }
      throw { message: `the file ${name} could not be downloaded: ${message}` };
    }
  };
}
