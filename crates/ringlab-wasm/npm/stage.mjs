// Assembles the folders that are packed: the library, and the platform package with the binary.

import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { buildPackage } from './build.mjs';
import { here, made, root, staged, testProfile } from './paths.mjs';

/** The platforms that have a published binary, as Node's `process.platform` and `process.arch`. */
const PLATFORMS = ['linux-x64'];
const LICENCES = ['LICENSE-MIT', 'LICENSE-APACHE'];
const NOTICES = 'THIRD-PARTY-NOTICES.txt';

export const version = /^version = "(.+)"$/m.exec(readFileSync(join(root, 'Cargo.toml'), 'utf8'))?.[1];
const manifest = JSON.parse(readFileSync(join(here, 'package.json'), 'utf8'));

/**
 * Builds the library and returns its folder.
 * @param {string} [notices] The file with the third-party notices of the wasm modules.
 */
export async function stageLibrary(notices) {
  const optionalDependencies = Object.fromEntries(PLATFORMS.map((platform) => [`@ringlab/${platform}`, version]));
  startPackage(staged, { ...manifest, devDependencies: undefined, optionalDependencies });
  await buildPackage({ dist: join(staged, 'dist') });
  cpSync(join(here, 'bin'), join(staged, 'bin'), { recursive: true });
  if (notices) cpSync(notices, join(staged, NOTICES));
  copyManual();
  return staged;
}

/**
 * Returns the folder of this machine's platform package.
 * @param {string} archive The folder of the release archive, which has the binary.
 */
export function stageBinary(archive) {
  const { platform, arch } = process;
  const folder = join(made, 'platform-package');
  const name = `@ringlab/${platform}-${arch}`;
  const description = `The ringlab command for ${platform} on ${arch}.`;
  // The static Linux binary contains glibc.
  const license = platform === 'linux' ? `(${manifest.license}) AND LGPL-2.1-or-later` : manifest.license;
  // `preferUnplugged` makes Yarn keep the binary out of its zip files, so that it can be run.
  startPackage(folder, { name, description, license, os: [platform], cpu: [arch], preferUnplugged: true });
  writeFileSync(join(folder, 'README.md'), `# ${name}\n\n${description} Install the package \`ringlab\`, which runs it.\n`);
  cpSync(join(archive, 'ringlab'), join(folder, 'bin/ringlab'));
  if (!testProfile) cpSync(join(archive, NOTICES), join(folder, NOTICES));
  return folder;
}

/**
 * Packs a staged folder and returns the path of the tarball.
 * @param {string} folder
 * @param {string} destination
 */
export function pack(folder, destination) {
  mkdirSync(destination, { recursive: true });
  const npm = process.platform === 'win32' ? 'npm.cmd' : 'npm';
  const report = execFileSync(npm, ['pack', '--json', '--pack-destination', destination], { cwd: folder, encoding: 'utf8' });
  return join(destination, JSON.parse(report)[0].filename);
}

/**
 * Replaces `folder` with one that has only a manifest and the licences.
 * @param {string} folder
 * @param {{ name: string } & Record<string, unknown>} fields
 */
function startPackage(folder, { name, ...fields }) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  // npm refuses to publish a private package, so a test build cannot be released by mistake.
  const published = { name, version, ...fields, private: testProfile ? true : undefined };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
  for (const licence of LICENCES) cpSync(join(root, licence), join(folder, licence));
}

/** Copies the README and the manual's text. A link to a file that the package lacks becomes plain text. */
function copyManual() {
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md')).map((name) => join('docs', name));
  for (const page of pages) cpSync(join(root, page), join(staged, page));
  cpSync(join(here, 'README.md'), join(staged, 'README.md'));
  for (const page of ['README.md', ...pages]) {
    const path = join(staged, page);
    const text = readFileSync(path, 'utf8')
      .replaceAll('](../../../docs/', '](docs/')
      .replaceAll('](../crates/ringlab-wasm/npm/README.md', '](../README.md')
      .replace(/!?\[([^[\]]*)\]\(([\w./-]+)(#[^)]*)?\)/g, (link, label, file) => (existsSync(join(dirname(path), file)) ? link : label));
    writeFileSync(path, text);
  }
}
