// Installs the npm tarballs with each package manager, and then installs that project from its lock file elsewhere.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { User, filesOf } from './user.mjs';

const here = (path) => fileURLToPath(new URL(path, import.meta.url));

const NPM = {
  name: 'npm',
  add: 'npm install',
  restore: 'npm ci',
  command: 'npx ringlab',
  node: 'node',
  settings: (url) => ({ npm_config_registry: url, npm_config_audit: 'false' }),
};
const OTHERS = [
  {
    name: 'Yarn 1',
    add: 'yarn add',
    restore: 'yarn install --frozen-lockfile',
    command: 'yarn --silent ringlab',
    node: 'node',
    script: 'yarn/bin/yarn.js',
    // For root, Yarn 1 ignores HOME. Its cache would then supply an earlier tarball of the same name.
    settings: (url) => ({
      YARN_REGISTRY: url,
      YARN_CACHE_FOLDER: temporaryFolder(),
      YARN_DISABLE_SELF_UPDATE_CHECK: 'true',
    }),
  },
  {
    name: 'Yarn 4',
    add: 'yarn add',
    restore: 'yarn install --immutable',
    command: 'yarn ringlab',
    node: 'yarn node',
    script: '@yarnpkg/cli-dist/bin/yarn.js',
    settings: (url) => ({
      YARN_NPM_REGISTRY_SERVER: url,
      YARN_UNSAFE_HTTP_WHITELIST: '127.0.0.1',
      YARN_ENABLE_TELEMETRY: '0',
    }),
  },
  {
    name: 'pnpm',
    add: 'pnpm add',
    restore: 'pnpm install --frozen-lockfile',
    command: 'pnpm exec ringlab',
    node: 'node',
    binary: `@pnpm/exe.${process.platform}-${process.arch}/pnpm`,
    // pnpm is a native program, so it does not see the platform that Node is made to report.
    macOptions: ['--os=darwin', '--cpu=arm64'],
    settings: (url) => ({ pnpm_config_registry: url }),
  },
];
const COMMITTED = /^(package\.json|package-lock\.json|yarn\.lock|pnpm-lock\.yaml|ring\.mjs|.*\.tgz)$/;
const RING = "import { HashRing } from 'ringlab'; console.log(new HashRing({ nodes: ['amber'] }).primary('key'));";

/** A JavaScript project on a machine of its own, with empty caches. */
class Project extends User {
  constructor(manager, registry) {
    super();
    Object.assign(this, { manager, registry });
    Object.assign(
      this.env,
      { HOME: temporaryFolder(), TMPDIR: temporaryFolder(), npm_config_offline: 'false' },
      manager.settings(registry),
    );
    const [program] = manager.add.split(' ');
    if (manager.script) this.addProgram(program, `exec node '${here(`node_modules/${manager.script}`)}' "$@"`);
    if (manager.binary) this.addProgram(program, `exec '${here(`node_modules/${manager.binary}`)}' "$@"`);
    writeFileSync(join(this.folder, 'package.json'), '{ "name": "app", "private": true }\n');
    writeFileSync(join(this.folder, 'ring.mjs'), RING);
  }

  add(...packages) {
    this.ok([...this.manager.add.split(' '), ...packages]);
  }

  /** Installs a copy of the project from its lock file, as a colleague would. */
  share({ toMac = false } = {}) {
    const copy = new Project(this.manager, this.registry);
    copy.download(
      readdirSync(this.folder)
        .filter((name) => COMMITTED.test(name))
        .map((name) => join(this.folder, name)),
    );
    if (toMac) copy.env.NODE_OPTIONS = `--require ${JSON.stringify(here('as-mac.cjs'))}`;
    copy.ok([...this.manager.restore.split(' '), ...((toMac && this.manager.macOptions) || [])]);
    return copy;
  }

  assertLibraryWorks() {
    assert.equal(this.ok([...this.manager.node.split(' '), 'ring.mjs']), 'amber');
  }

  assertCommandWorks() {
    assert.equal(this.ok([...this.manager.command.split(' '), '--version']), `ringlab ${version}`);
  }

  /** Returns the error of the command, which must fail. */
  commandError() {
    const { status, stdout, stderr } = this.run([...this.manager.command.split(' '), '--version']);
    assert.equal(status, 1, stdout + stderr);
    return stderr;
  }
}

/** Runs `trial` on a project whose registry has only `tarballs`. Returns the paths with "ringlab" that were requested. */
async function withRegistry(manager, tarballs, trial) {
  const registry = await new User().start(['node', here('registry.mjs'), ...tarballs]);
  try {
    trial(new Project(manager, registry.url));
  } finally {
    await registry.stop();
  }
  return registry
    .log()
    .split('\n')
    .filter((path) => path.includes('ringlab'));
}

/** @param {string} release */
export function managers(release) {
  const published = join(release, 'registry');
  for (const manager of testProfile ? [NPM] : [NPM, ...OTHERS]) {
    downloaded(manager, release);
    if (existsSync(published)) fromRegistry(manager, filesOf(published, '.tgz'));
  }
}

function downloaded(manager, release) {
  const checkOffline = (name, trial) =>
    check(`${manager.name}: ${name}, and no registry is asked for Ringlab`, async () => {
      assert.deepEqual(await withRegistry(manager, [], trial), []);
    });

  checkOffline(
    'the library installs alone and from a lock file, and the command says how to get its binary',
    (project) => {
      project.add(...project.download([join(release, `ringlab-${version}.tgz`)]));
      const copy = project.share();
      copy.assertLibraryWorks();
      const error = copy.commandError();
      const [, tarball, advice] = /Copy (\S+) from the release .* run `(.+)`/.exec(error) ?? assert.fail(error);
      copy.download([join(release, tarball)]);
      copy.ok(advice.split(' '));
      copy.assertCommandWorks();
    },
  );

  checkOffline('a project with both tarballs installs on a Mac', (project) => {
    project.add(...project.download(filesOf(release, '.tgz')));
    project.assertCommandWorks();
    if (!testProfile) project.share().assertCommandWorks();
    const mac = project.share({ toMac: true });
    mac.assertLibraryWorks();
    assert.match(mac.commandError(), /no binary for darwin-arm64.*cargo xtask dist/);
  });
}

function fromRegistry(manager, tarballs) {
  check(
    `${manager.name}: from a registry, the library brings the binary, and its project installs on a Mac`,
    async () => {
      const requested = await withRegistry(manager, tarballs, (project) => {
        project.add('ringlab');
        project.assertCommandWorks();
        project.share({ toMac: true }).assertLibraryWorks();
        if (manager !== NPM) return;
        const manifest = (name) =>
          JSON.parse(readFileSync(join(project.folder, 'node_modules', name, 'package.json'), 'utf8'));
        const [library, binary] = ['ringlab', `@ringlab/${process.platform}-${process.arch}`].map(manifest);
        assert.deepEqual(
          [library.private, binary.private, binary.os, binary.cpu],
          [undefined, undefined, [process.platform], [process.arch]],
        );
      });
      assert.ok(requested.includes(`/@ringlab/${process.platform}-${process.arch}`), requested.join('\n'));
    },
  );
}
