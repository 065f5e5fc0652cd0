// Servers on loopback for the client's tests and benchmark: Ringlab, Valkey and mocks.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';

/** @import { AddressInfo } from 'node:net' */
/** @import { IncomingMessage, ServerResponse } from 'node:http' */

export class Servers {
  #binary;
  #folder;
  /** @type {(() => unknown)[]} */
  #stops = [];

  /**
   * Calls `use`, and then stops the servers that it started.
   * @template T
   * @param {string} binary The path of `ringlab`.
   * @param {(servers: Servers) => Promise<T>} use
   */
  static async with(binary, use) {
    const servers = new Servers(binary);
    const stop = () => Promise.all(servers.#stops.map((stopOne) => stopOne()));
    process.on('exit', stop);
    try {
      return await use(servers);
    } finally {
      process.off('exit', stop);
      await stop();
      rmSync(servers.#folder, { recursive: true });
    }
  }

  /** @param {string} binary */
  constructor(binary) {
    this.#binary = binary;
    this.#folder = mkdtempSync(join(tmpdir(), 'ringlab-client-'));
  }

  /**
   * Starts `ringlab serve`, and gives its URL.
   * @param {string[]} options
   */
  async ringlab(...options) {
    const args = ['serve', '--listen=127.0.0.1:0', '--log=error', '--client-timeout=120', ...options];
    return (await this.#start(this.#binary, args, /^listening on (.*)/))[1];
  }

  /** Starts Valkey, or else Redis, and gives its URL. */
  async valkey() {
    const program = spawnSync('valkey-server', ['--version']).error ? 'redis-server' : 'valkey-server';
    const { port } = new URL(await unusedUrl());
    await this.#start(program, ['--bind', '127.0.0.1', '--port', port, '--save', ''], /ready to accept connections/i);
    return `redis://127.0.0.1:${port}`;
  }

  /**
   * Starts an HTTP server that any page may call, and gives its URL.
   * @param {(request: IncomingMessage, response: ServerResponse, body: Buffer) => void} handle
   */
  async mock(handle) {
    const server = createServer(async (request, response) => {
      for (const name of ['allow-origin', 'allow-methods', 'allow-headers', 'expose-headers']) response.setHeader(`access-control-${name}`, '*');
      const body = await buffer(request).catch(() => undefined);
      if (request.method === 'OPTIONS' || !body) response.end();
      else handle(request, response, body);
    });
    // Closing an idle connection could race with the next request.
    server.keepAliveTimeout = 0;
    this.#stops.push(() => server.close().closeAllConnections());
    return listen(server);
  }

  /**
   * @param {string} program
   * @param {string[]} args
   * @param {RegExp} ready Matches the line that the program prints once it listens.
   * @returns {Promise<RegExpExecArray>}
   */
  #start(program, args, ready) {
    const child = spawn(program, args, { cwd: mkdtempSync(join(this.#folder, 'run-')), stdio: ['ignore', 'pipe', 'inherit'] });
    const closed = new Promise((resolve) => child.on('close', resolve));
    this.#stops.push(() => child.kill('SIGKILL') && closed);
    return new Promise((resolve, reject) => {
      child.on('error', reject).on('exit', () => reject(new Error(`${program} exited before it listened`)));
      createInterface(child.stdout).on('line', (line) => {
        const match = ready.exec(line);
        if (match) resolve(match);
      });
    });
  }
}

/** Gives the URL of a port that was free a moment ago. */
export async function unusedUrl() {
  const server = createServer();
  const url = await listen(server);
  await once(server.close(), 'close');
  return url;
}

/** @param {import('node:http').Server} server */
async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${/** @type {AddressInfo} */ (server.address()).port}`;
}
