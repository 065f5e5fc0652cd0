// Starts Firefox and WebKitGTK under WebDriver. Playwright drives only its own builds of them.
// `cargo xtask test e2e-release` installs the programs and provides a display.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';

import { Builder } from 'selenium-webdriver';

import { freePort } from './host.mjs';
import { expect } from './test.mjs';

const FIREFOX_PREFERENCES = {
  'app.normandy.enabled': false,
  'app.update.disabledForTesting': true,
  'datareporting.policy.dataSubmissionEnabled': false,
  'extensions.update.enabled': false,
  'network.dns.disabled': true,
  'toolkit.telemetry.enabled': false,
};

/**
 * Makes WebKit interpret WebAssembly. After compiling a function, WebKitGTK 2.50 sends a signal to each thread that runs
 * WebAssembly, and on x86-64 the signal's frame sometimes overwrites the locals of compiled code.
 *
 * To check a newer release, call a function that keeps 150 locals across calls, while other functions become hot.
 */
const WEBKIT_OPTIONS = ['JSC_useBBQJIT=0', 'JSC_useOMGJIT=0'];

/**
 * Makes Mesa's software renderer, llvmpipe, draw on the calling thread. In Mesa 22.3, WebKit's compositor thread can read
 * a frame's list of textures while a drawing thread frees it, which crashes the page.
 */
const MESA_OPTIONS = ['LP_NUM_THREADS=0'];

/** Each starts its programs with `listen`, and returns the driver's port and the session's capabilities. */
export const BROWSERS = {
  async Firefox(listen) {
    const socket = await freePort();
    const port = await listen((port) => [
      process.env.GECKODRIVER,
      '--host=127.0.0.1',
      `--port=${port}`,
      `--websocket-port=${socket}`,
    ]);
    const options = { binary: process.env.FIREFOX, prefs: FIREFOX_PREFERENCES };
    return { port, capabilities: { browserName: 'firefox', 'moz:firefoxOptions': options } };
  },
  async WebKit(listen) {
    const target = await listen((port) => [
      ...['env', ...WEBKIT_OPTIONS, ...MESA_OPTIONS, `WEBKIT_INSPECTOR_SERVER=127.0.0.1:${port}`],
      ...['dbus-run-session', process.env.MINIBROWSER, '--automation'],
    ]);
    const port = await listen((port) => [
      'WebKitWebDriver',
      '--host=127.0.0.1',
      `--port=${port}`,
      `--target=127.0.0.1:${target}`,
    ]);
    return { port, capabilities: { browserName: 'MiniBrowser' } };
  },
};

/** Calls `use` with a WebDriver session of a browser, and then stops its programs. */
export async function withBrowser(name, use) {
  const children = [];
  const listen = async (command) => {
    const port = await freePort();
    const [program, ...args] = command(port);
    // In a process group of its own, so that its helpers stop with it.
    const child = spawn(program, args, { detached: true, stdio: 'ignore' });
    await once(child, 'spawn');
    children.push(child);
    await expect(
      async () => {
        const socket = connect(port, '127.0.0.1');
        await once(socket, 'connect');
        socket.destroy();
      },
      `${program} ${args.join(' ')} listens`,
    ).toPass({ timeout: 60_000 });
    return port;
  };
  let driver;
  try {
    const { port, capabilities } = await BROWSERS[name](listen);
    driver = await new Builder()
      .disableEnvironmentOverrides()
      .usingServer(`http://127.0.0.1:${port}`)
      .withCapabilities(capabilities)
      .build();
    await use(driver);
  } finally {
    await driver?.quit().catch(() => {});
    for (const child of children.filter(({ exitCode, signalCode }) => exitCode === null && !signalCode))
      process.kill(-child.pid, 'SIGKILL');
  }
}
