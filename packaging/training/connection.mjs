// Sends raw HTTP requests. The JavaScript client would use only some of the API's routes.

import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';

/** Failures that are part of the workload: a missing key, siblings, and a false condition. */
const EXPECTED_FAILURES = [404, 409, 412];
const TIMEOUT_MS = 60_000;

/** A persistent connection to one server. */
export class Connection {
  #url;
  #agent = new Agent({ keepAlive: true });

  /** @param {string} url */
  constructor(url) {
    this.#url = url;
  }

  /**
   * Sends a request to a path under `/v1/`, and rejects if it fails unexpectedly.
   * @param {string} method
   * @param {string} path
   * @param {string} [body]
   * @param {import('node:http').OutgoingHttpHeaders} [headers]
   */
  async send(method, path, body, headers) {
    const sent = request(`${this.#url}/v1/${path}`, { method, headers, agent: this.#agent, timeout: TIMEOUT_MS });
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${path} timed out`))).end(body);
    /** @type {import('node:http').IncomingMessage[]} */
    const [response] = await once(sent, 'response');
    const [status, content] = [Number(response.statusCode), await text(response)];
    if (status >= 400 && !EXPECTED_FAILURES.includes(status)) {
      throw new Error(`${method} ${path} answered ${status}: ${content}`);
    }
    return { headers: response.headers, content };
  }

  /**
   * @param {string} path
   * @param {object} json
   */
  post(path, json) {
    return this.send('POST', path, JSON.stringify(json), { 'content-type': 'application/json' });
  }
}
