// Servers on loopback for the client's tests and benchmark: Ringlab, Valkey, nginx, relays and mocks.

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** @import { AddressInfo } from 'node:net' */
/** @import { IncomingMessage, ServerResponse } from 'node:http' */

export class Servers {
  #binary;
  #folder;
  /** @type {(() => unknown)[]} */
  #stops = [];
  /** @type {import('node:child_process').ChildProcess[]} */
  #children = [];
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

  /** Stops the processes gracefully, newest first, and rejects unless each exits successfully. */
  async shutDown() {
    for (const child of this.#children.splice(0).reverse()) {
      if (child.kill('SIGTERM')) await once(child, 'exit');
      if (child.exitCode !== 0) throw new Error(`${child.spawnfile} ended with ${child.signalCode ?? child.exitCode}`);
    }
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
    const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (name) => `${name}_temp_path ${name};`,
    );
    writeFileSync(
      join(folder, 'nginx.conf'),
      `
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
      }`,
    );
    await this.#start(
      'sh',
      ['-c', 'exec nginx -p "$0" -c nginx.conf -e stderr 2>&1', folder],
      /using the .* event method/,
    );
    return `http://${host}/store`;
  }

  /**
   * Starts Valkey, or else Redis, and gives its URL.
   * @param {string[]} options
   */
  async valkey(...options) {
    const { port } = new URL(await unusedUrl());
    await this.#start(
      valkeyProgram('server'),
      [
        '--bind',
        '127.0.0.1',
        '--port',
        port,
        '--save',
        '',
        '--appendonly',
        'yes',
        '--appendfsync',
        'always',
        ...options,
      ],
      /ready to accept connections/i,
    );
    return `redis://127.0.0.1:${port}`;
  }

  /** Starts a cluster of three primaries, and gives the URL of a gateway to it. */
  async clusterGateway() {
    /** @type {(url: string, ...args: (string | number)[]) => Promise<string>} */
    const cluster = async (url, ...args) =>
      (await promisify(execFile)(valkeyProgram('cli'), ['-u', url, 'cluster', ...args.map(String)])).stdout;
    /** @type {string[]} */
    const nodes = [];
    for (const slots of [
      [0, 5460],
      [5461, 10_922],
      [10_923, 16_383],
    ]) {
      const bus = new URL(await unusedUrl()).port;
      const node = await this.valkey('--cluster-enabled', 'yes', '--cluster-port', bus);
      await cluster(node, 'addslotsrange', ...slots);
      for (const peer of nodes) await cluster(peer, 'meet', '127.0.0.1', new URL(node).port, bus);
      nodes.push(node);
    }
    for (let waits = 0; waits < 600; waits += 1) {
      const states = await Promise.all(nodes.map((node) => cluster(node, 'info')));
      if (states.every((state) => state.includes('cluster_state:ok'))) return this.ringlab(`--backend=${nodes[0]}`);
      await sleep(100);
    }
    throw new Error('the Valkey cluster did not form');
  }

  /**
   * Starts a TCP relay for `url` that adds `ms` to each round trip. Once it is frozen, it loses all responses.
   * @param {string} url
   * @param {number} ms
   */
  async relay(url, ms) {
    const target = new URL(url);
    let isFrozen = false;
    const server = createTcpServer({ noDelay: true }, (near) => {
      const far = connect({ host: target.hostname, port: Number(target.port), noDelay: true });
      this.#stops.push(() => near.destroy());
      near
        .on('data', (data) => far.write(data))
        .on('close', () => far.destroy())
        .on('error', () => {});
      far.on('data', (data) => setTimeout(() => isFrozen || near.write(data), ms)).on('error', () => {});
      far.on('close', () => setTimeout(() => near.destroy(), ms));
    });
    this.#stops.push(() => server.close());
    const { host } = new URL(await listen(server));
    return {
      url: `${target.protocol}//${host}`,
      freeze: () => {
        isFrozen = true;
      },
    };
  }

  /**
   * Starts an HTTP server that any page may call, and gives its URL.
   * @param {(request: IncomingMessage, response: ServerResponse, body: Buffer) => void} handle
   */
  async mock(handle) {
    const server = createServer(async (request, response) => {
      for (const name of ['allow-origin', 'allow-methods', 'allow-headers', 'expose-headers'])
        response.setHeader(`access-control-${name}`, '*');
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
    const child = spawn(program, args, {
      cwd: mkdtempSync(join(this.#folder, 'run-')),
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.lastPid = child.pid;
    this.#children.push(child);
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

/** @param {'server' | 'cli'} name */
function valkeyProgram(name) {
  return spawnSync(`valkey-${name}`, ['--version']).error ? `redis-${name}` : `valkey-${name}`;
}

/** Gives the URL of a port that was free a moment ago. */
export async function unusedUrl() {
  const server = createServer();
  const url = await listen(server);
  await once(server.close(), 'close');
  return url;
}

/** @param {import('node:net').Server} server */
async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${/** @type {AddressInfo} */ (server.address()).port}`;
}
