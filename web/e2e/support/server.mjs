// Runs the binary of the release archive, and Valkey, on loopback and outside the checkout.

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { test as base, expect } from '@playwright/test';

import { Plan } from './plan.mjs';

export { expect };

export const test = base.extend({
  // The Live view gets 401 and 404 in normal use, so only other errors fail a test.
  ui: async ({ page }, use) => {
    const errors = [];
    page.on('pageerror', (error) => errors.push(error.message));
    page.on('console', (message) => {
      const isExpected = message.location().url.includes('/v1/');
      if (message.type() === 'error' && !isExpected) errors.push(message.text());
    });
    await use(new Plan(page));
    expect(errors).toEqual([]);
  },
  servers: async ({ ui }, use) => {
    const servers = new Servers();
    await use(servers);
    await ui.page.goto('about:blank');
    await servers.stop();
  },
});

class Servers {
  #folder = mkdtempSync(join(tmpdir(), 'ringlab-archive-'));
  #children = [];

  #spawn(program, args, stdout = 'ignore') {
    const child = spawn(program, args, { cwd: this.#folder, stdio: ['ignore', stdout, 'inherit'] });
    this.#children.push({ child, exit: once(child, 'exit') });
    return child;
  }

  #serve(options) {
    if (!existsSync(join(this.#folder, 'ringlab'))) {
      execFileSync('tar', ['-xzf', process.env.RINGLAB_ARCHIVE, '--strip-components=1', '-C', this.#folder]);
    }
    return this.#spawn('./ringlab', ['serve', '--listen=127.0.0.1:0', '--log=error', ...options], 'pipe');
  }

  /** Starts `ringlab serve` and returns its URL and process. */
  async ringlab(...options) {
    const child = this.#serve(options);
    for await (const line of createInterface(child.stdout)) return { url: line.replace('listening on ', ''), child };
    throw new Error('ringlab exited before it listened');
  }

  /** Starts a cluster of three processes. `kill` stops the last that still runs, and `addStandby` returns a standby's address. */
  async processes() {
    const founder = `127.0.0.1:${await freePort()}`;
    const { url } = await this.ringlab('--data=1', `--peer-listen=${founder}`);
    const states = async () => (await (await fetch(`${url}/v1/admin/status`)).json()).nodes.map(({ state }) => state);
    const joined = [];
    for (const count of [2, 3]) {
      joined.push(await this.ringlab(`--data=${count}`, `--join=${founder}`));
      await expect.poll(states).toEqual(Array(count).fill('live'));
    }
    const addStandby = async () => {
      const address = `127.0.0.1:${await freePort()}`;
      this.#serve(['--data=standby', `--peer-listen=${address}`, `--join=${founder}`, '--standby']);
      return address;
    };
    return { url, kill: () => joined.pop().child.kill('SIGKILL'), addStandby };
  }

  /** Starts three primaries and returns their addresses, and a function that counts one's keys. */
  async valkey() {
    const name = spawnSync('valkey-server', ['--version']).error ? 'redis' : 'valkey';
    const cli = (...args) => execFileSync(`${name}-cli`, args, { encoding: 'utf8', stdio: 'pipe' });
    const ask = (address, ...command) => cli('-u', `redis://${address}`, ...command);
    const addresses = [];
    for (let count = 0; count < 3; count += 1) {
      const [port, bus] = await Promise.all([freePort(), freePort()]);
      const options = `--bind 127.0.0.1 --port ${port} --cluster-port ${bus} --cluster-config-file ${port}.conf`;
      this.#spawn(`${name}-server`, [...options.split(' '), '--cluster-enabled', 'yes', '--save', '']);
      addresses.push(`127.0.0.1:${port}`);
      await expect(() => ask(addresses.at(-1), 'ping')).toPass();
    }
    cli('--cluster', 'create', ...addresses, '--cluster-yes');
    for (const address of addresses) await expect.poll(() => ask(address, 'cluster', 'info')).toContain('state:ok');
    return { addresses, keysOn: (address) => Number(ask(address, 'dbsize')) };
  }

  async stop() {
    for (const { child } of this.#children) child.kill('SIGKILL');
    await Promise.all(this.#children.map(({ exit }) => exit));
    rmSync(this.#folder, { recursive: true });
  }
}

async function freePort() {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  return port;
}
