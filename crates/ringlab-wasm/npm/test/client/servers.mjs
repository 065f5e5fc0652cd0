// Servers on loopback for the client's tests and benchmark: Ringlab, Valkey, nginx and mocks.

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';

/** @import { AddressInfo } from 'node:net' */
/** @import { IncomingMessage, ServerResponse } from 'node:http' */

export class Servers {
  #binary;
  #folder;
  /** @type {(() => unknown)[]} */
  #stops = [];
  /** @type {number | undefined} The process that was started last. */
  lastPid;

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

  /**
   * Runs a client subcommand of `ringlab`, and gives its output.
   * @param {string} url
   * @param {string[]} args
   */
  async command(url, ...args) {
    return (await promisify(execFile)(this.#binary, [...args, `--url=${url}`])).stdout;
  }

  /**
   * Starts nginx in front of `url`, with a path prefix, compression and reused connections, and gives its URL.
   * @param {string} url
   */
  async nginx(url) {
    const { host } = new URL(await unusedUrl());
    const folder = mkdtempSync(join(this.#folder, 'nginx-'));
    const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
    writeFileSync(join(folder, 'nginx.conf'), `
      daemon off; master_process off; pid nginx.pid; error_log stderr notice;
      events {}
      http {
        access_log off; ${temporaryPaths.join(' ')}
        gzip on; gzip_types *; gzip_min_length 1;
        upstream ringlab { server ${new URL(url).host}; keepalive 16; }
        server {
          listen ${host};
          location /store/ {
            proxy_pass http://ringlab/;
            proxy_http_version 1.1;
            proxy_set_header Connection "";
            proxy_set_header Host $host;
          }
        }
      }`);
    await this.#start('sh', ['-c', 'exec nginx -p "$0" -c nginx.conf -e stderr 2>&1', folder], /using the .* event method/);
    return `http://${host}/store`;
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
   * Starts a proxy for `url` that closes the connection instead of passing on the first response to a write.
   * @param {string} url
   */
  losingFirstWriteResponse(url) {
    let writes = 0;
    return this.mock((request, response, body) => {
      const { method, headers } = request;
      forward(url + request.url, { method, headers, agent: false }, (reply) => {
        if (method !== 'GET' && (writes += 1) === 1) request.socket.destroy();
        else response.writeHead(Number(reply.statusCode), { ...reply.headers, connection: 'keep-alive' });
        reply.pipe(response);
      }).end(body);
    });
  }

  /**
   * @param {string} program
   * @param {string[]} args
   * @param {RegExp} ready Matches the line that the program prints once it listens.
   * @returns {Promise<RegExpExecArray>}
   */
  #start(program, args, ready) {
    const child = spawn(program, args, { cwd: mkdtempSync(join(this.#folder, 'run-')), stdio: ['ignore', 'pipe', 'inherit'] });
    this.lastPid = child.pid;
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
