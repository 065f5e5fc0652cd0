// Turns the events of IndexedDB into promises.

/**
 * @template T
 * @param {IDBRequest<T>} request
 */
export async function resultOf(request) {
  await new Promise((resolve, reject) => {
    request.onsuccess = resolve;
    request.onerror = () => reject(request.error);
  });
  return request.result;
}

/**
 * Rejects if the browser closes the connection before `promise` settles. A transaction that begins just then gets no event
 * of its own in Chromium, and neither do its requests.
 * @template T
 * @param {IDBDatabase} connection
 * @param {Promise<T>} promise
 * @returns {Promise<T>}
 */
export function whileOpen(connection, promise) {
  return new Promise((resolve, reject) => {
    const onClose = () => reject(new DOMException('the browser has closed the connection', 'AbortError'));
    connection.addEventListener('close', onClose);
    promise.then(resolve, reject).then(() => connection.removeEventListener('close', onClose));
  });
}
