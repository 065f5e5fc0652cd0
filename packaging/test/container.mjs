// Builds the archive's Containerfile with buildah, and runs the server in the image.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createServer } from 'node:tls';

import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { checkWith } from './optional.mjs';
import { User, unpackArchive } from './user.mjs';

/** Someone with buildah and an empty image store, in the unpacked archive. */
class Operator extends User {
  storage = temporaryFolder();

  buildah(...args) {
    return ['buildah', `--root=${this.storage}/root`, `--runroot=${this.storage}/run`, '--storage-driver=vfs', ...args];
  }

  /** Builds the image and creates a container. Returns its name, the image's settings and the command that serves. */
  build(layers) {
    this.ok(this.buildah('build', `--layers=${layers}`, '--tag=ringlab', '--file=Containerfile', '.'));
    const { config } = JSON.parse(this.ok(this.buildah('inspect', '--type=image', 'ringlab'))).OCIv1;
    const name = this.ok(this.buildah('from', '--pull-never', 'ringlab'));
    // Chroot isolation needs no container runtime. It shares this machine's network, so the server gets loopback.
    return {
      name,
      config,
      serve: this.buildah(
        'run',
        '--isolation=chroot',
        name,
        ...config.Entrypoint,
        ...config.Cmd,
        '--listen=127.0.0.1:0',
      ),
    };
  }

  /** Writes `cert.pem` and `key.pem`, for 127.0.0.1. */
  createCertificate() {
    this.ok([
      'openssl',
      'req',
      '-x509',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-keyout',
      'key.pem',
      '-out',
      'cert.pem',
      '-subj',
      '/CN=localhost',
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-addext',
      'basicConstraints=critical,CA:FALSE',
    ]);
  }

  /** Returns the user and group that own `path` in a container. */
  owner(name, path) {
    // Without root, a container can be mounted only in a user namespace.
    const namespace = process.getuid() === 0 ? [] : ['buildah', 'unshare'];
    return this.ok([
      ...namespace,
      'sh',
      '-c',
      `stat --format=%u:%g "$("$@")${path}"`,
      'sh',
      ...this.buildah('mount', name),
    ]);
  }
}

/** @param {string} release */
export function container(release) {
  const checkImage = (name, trial) =>
    checkWith('buildah', `container: ${name}`, async () => {
      const operator = new Operator();
      operator.env.PATH = process.env.PATH;
      unpackArchive(release, operator.folder);
      try {
        await trial(operator);
      } finally {
        // Without root, only buildah can delete the files of the container's user.
        operator.run(operator.buildah('rmi', '--all', '--force'));
      }
    });

  for (const layers of [true, false]) {
    checkImage(
      `built ${layers ? 'with' : 'without'} layers, the server is not root, and keeps its data in a volume`,
      async (operator) => {
        const { name, config, serve } = operator.build(layers);
        assert.deepEqual([config.User, config.Volumes], ['65532:65532', { '/data': {} }]);
        assert.ok(config.Env.includes('RINGLAB_DATA=/data'));
        // buildah would create a missing directory for the user, but Docker gives a new volume the owner in the image.
        assert.equal(operator.owner(name, '/data'), config.User);

        const first = await operator.start(serve);
        operator.ok(['./ringlab', 'put', 'cart', 'tea', `--url=${first.url}`]);
        await first.stop('SIGTERM', first.pid);
        const second = await operator.start(serve);
        assert.equal(operator.ok(['./ringlab', 'get', 'cart', `--url=${second.url}`]), 'tea');
        await second.stop('SIGTERM', second.pid);
      },
    );
  }

  checkImage('the server needs TLS at its default address, and serves HTTPS with it', async (operator) => {
    const { name, config, serve } = operator.build(true);
    const refusal = operator.run([...serve.slice(0, -1), '--token=secret']);
    assert.ok(refusal.status === 1 && refusal.stderr.includes('--plain-http'), refusal.stderr);

    operator.createCertificate();
    operator.ok(operator.buildah('copy', `--chown=${config.User}`, name, 'cert.pem', 'key.pem', '/tls/'));
    const server = await operator.start([...serve, '--tls-cert=/tls/cert.pem', '--tls-key=/tls/key.pem']);
    assert.match(server.url, /^https:/);
    operator.ok(['./ringlab', 'status', `--url=${server.url}`, '--ca-cert=cert.pem']);
    await server.stop('SIGTERM', server.pid);
  });

  checkImage("the gateway checks a rediss:// backend against the image's certificates", async (operator) => {
    operator.createCertificate();
    const [key, cert] = ['key.pem', 'cert.pem'].map((name) => readFileSync(join(operator.folder, name)));
    const untrusted = await connectGateway(operator, { key, cert });
    assert.ok(!untrusted.sentCommand && /certificate/.test(untrusted.log), untrusted.log);
    appendFileSync(join(operator.folder, 'image/ca-certificates.crt'), cert);
    const trusted = await connectGateway(operator, { key, cert });
    assert.ok(trusted.sentCommand, trusted.log);
  });
}

/** Builds the image, and runs its gateway against a TLS server that hangs up at the first command. */
async function connectGateway(operator, identity) {
  const [program, ...args] = operator.build(true).serve;
  let sentCommand = false;
  const backend = createServer(identity, (socket) =>
    socket
      .on('error', () => {})
      .once('data', () => {
        sentCommand = true;
        socket.destroy();
      }),
  );
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  args.push(`--backend=rediss://127.0.0.1:${backend.address().port}`);
  const log = await new Promise((resolve) => {
    execFile(program, args, { env: operator.env, timeout: operator.timeoutMs }, (_error, _stdout, stderr) =>
      resolve(stderr),
    );
  });
  backend.close();
  return { sentCommand, log };
}
