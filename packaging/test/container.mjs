// Builds the archive's Containerfile with buildah, and runs the server in the image.

import assert from 'node:assert/strict';

import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { checkWith } from './optional.mjs';
import { User, unpackArchive } from './user.mjs';

/** @param {string} release */
export function container(release) {
  checkWith('buildah', 'container: the server runs as a user other than root, and keeps its data in a volume', async () => {
    const user = new User();
    user.env.PATH = process.env.PATH;
    unpackArchive(release, user.folder);
    const storage = temporaryFolder();
    const buildah = (...args) => ['buildah', `--root=${storage}/root`, `--runroot=${storage}/run`, '--storage-driver=vfs', ...args];
    try {
      user.ok(buildah('build', '--tag=ringlab', '--file=Containerfile', '.'));
      const { config } = JSON.parse(user.ok(buildah('inspect', 'ringlab'))).OCIv1;
      assert.deepEqual([config.User, config.Volumes], ['65532:65532', { '/data': {} }]);
      assert.ok(config.Env.includes('RINGLAB_DATA=/data'));

      // Chroot isolation needs no container runtime. It shares this machine's network, so the server gets loopback.
      const name = user.ok(buildah('from', '--pull-never', 'ringlab'));
      const serve = () => user.start(buildah('run', '--isolation=chroot', name, ...config.Entrypoint, ...config.Cmd, '--listen=127.0.0.1:0'));
      const first = await serve();
      user.ok(['./ringlab', 'put', 'cart', 'tea', `--url=${first.url}`]);
      await first.stop('SIGTERM', first.pid);
      const second = await serve();
      assert.equal(user.ok(['./ringlab', 'get', 'cart', `--url=${second.url}`]), 'tea');
      await second.stop('SIGTERM', second.pid);
    } finally {
      // Without root, only buildah can delete the files of the container's user.
      user.run(buildah('rmi', '--all', '--force'));
    }
  });
}
